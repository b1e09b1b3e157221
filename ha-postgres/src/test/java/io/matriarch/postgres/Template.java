package io.matriarch.postgres;

import io.matriarch.core.resource.StopMode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.postgresql.util.PasswordUtil;

/** One stopped new cluster per test run, of which tests take copies: initdb takes its time. */
final class Template {
  private static Path directory;

  private Template() {}

  static synchronized void copyTo(Path dataDir) throws Exception {
    if (directory == null) {
      directory = create();
    }
    Process copy =
        new ProcessBuilder("cp", "-a", directory.toString(), dataDir.toString())
            .inheritIO()
            .start();
    if (copy.waitFor() != 0) {
      throw new IllegalStateException("cannot copy " + directory);
    }
  }

  private static Path create() throws Exception {
    Path folder = PostgresHarness.newFolder();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> remove(folder), "remove-template"));
    TestNode node = new TestNode("template", folder.resolve("node"), PostgresHarness.freePort());
    try {
      node.bootstrap();
      quickenLogin(node, "postgres", "super-secret");
      quickenLogin(node, "replicator", "repl-secret");
      quickenLogin(node, "rewinder", "rewind-secret");
      node.stop(StopMode.FAST);
    } finally {
      node.end();
    }
    return node.dataDir;
  }

  /** SCRAM with one round: the usual 4096 would take most of the tests' processor time. */
  private static void quickenLogin(TestNode node, String role, String password) throws Exception {
    String secret = PasswordUtil.encodeScramSha256(password.toCharArray(), 1, new byte[16]);
    node.sql("ALTER ROLE " + role + " PASSWORD '" + secret + "'");
  }

  /** A leash that is ending deletes its own files meanwhile. */
  static void remove(Path folder) {
    try {
      if (Files.isDirectory(folder, LinkOption.NOFOLLOW_LINKS)) {
        try (Stream<Path> entries = Files.list(folder)) {
          entries.toList().forEach(Template::remove);
        }
      }
      Files.deleteIfExists(folder);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
