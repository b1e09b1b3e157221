package io.matriarch.testkit.host;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.stream.Stream;

/** Keeps the logs of a test's servers, whose folder is about to be removed. */
public final class ServerLogs {
  private ServerLogs() {}

  /**
   * Copies the folder's {@code *.log} files to the folder that {@code MATRIARCH_LOGS} names, below
   * the test's name. Does nothing without that variable. Any thread may call it once the servers
   * have ended; it blocks while it copies.
   *
   * @throws IOException if a log cannot be copied
   */
  public static void keep(Path folder, String test) throws IOException {
    String kept = System.getenv("MATRIARCH_LOGS");
    if (kept == null) {
      return;
    }
    try (Stream<Path> logs =
        Files.find(
            folder, 4, (file, is) -> is.isRegularFile() && file.toString().endsWith(".log"))) {
      for (Path log : logs.toList()) {
        Path copy = Path.of(kept, test).resolve(folder.getParent().relativize(log));
        Files.createDirectories(copy.getParent());
        Files.copy(log, copy, StandardCopyOption.REPLACE_EXISTING);
      }
    }
  }
}
