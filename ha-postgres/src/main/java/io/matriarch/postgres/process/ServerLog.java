package io.matriarch.postgres.process;

import io.matriarch.postgres.control.DataDirectory;
import io.matriarch.postgres.control.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file that receives the server's standard output and error. It stands beside the data
 * directory, so that no copy of another node's directory brings another node's messages.
 */
final class ServerLog {
  private static final Logger LOG = LoggerFactory.getLogger(ServerLog.class);
  private static final long ROTATE_AT = 16L << 20;
  private static final int MOST_COUNTED_BYTES = 1 << 20;
  private static final Pattern CANCELLED =
      Pattern.compile("WARNING: .{0,9}canceling (the )?wait for synchronous replication");
  private static final int TAIL = 8 * 1024;
  private static final Pattern PREFIX =
      Pattern.compile("^.*?(?:LOG:  |(?=(?:FATAL|PANIC|ERROR|HINT|DETAIL|WARNING):  ))");
  private static final Pattern FAILURE = Pattern.compile("^(FATAL|PANIC|ERROR):");

  private final Path file;
  private final Path old;
  private final Path dataDir;
  private final FileAttribute<?> ownerOnly =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
  private final AtomicBoolean shortening = new AtomicBoolean();
  private long mark;
  private Optional<Path> counted = Optional.empty();
  private long countedBytes;
  private long cancelledWaits;

  ServerLog(Path file, Path dataDir) {
    this.file = file;
    this.old = file.resolveSibling(file.getFileName() + ".1");
    this.dataDir = dataDir;
  }

  /** Makes the file ready for another start; a long one is put aside, one generation is kept. */
  synchronized Path open(OsUser user) throws IOException {
    if (isLong()) {
      Files.move(file, old, StandardCopyOption.REPLACE_EXISTING);
    }
    if (!Files.exists(file)) {
      Files.createDirectories(file.getParent());
      Files.createFile(file, ownerOnly);
      user.own(file);
    }
    mark = Files.size(file);
    return file;
  }

  /** What a link leads to, such as that of standard output, may be somebody else's. */
  private boolean isLong() throws IOException {
    return Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS) && Files.size(file) > ROTATE_AT;
  }

  /**
   * Puts aside the end of a long one of a server that runs, which goes on writing to the same file;
   * what it writes meanwhile may be lost. Returns at once.
   */
  void shorten(OsUser user) {
    try {
      if (isLong() && shortening.compareAndSet(false, true)) {
        Thread thread = new Thread(() -> cut(user), "postgres-log");
        thread.setDaemon(true);
        thread.start();
      }
    } catch (IOException e) {
      LOG.debug("{}: {}", file, e.getMessage());
    }
  }

  private synchronized void cut(OsUser user) {
    try (FileChannel log =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      try {
        Files.deleteIfExists(old);
        Files.createFile(old, ownerOnly);
        user.own(old);
        try (FileChannel kept = FileChannel.open(old, StandardOpenOption.WRITE)) {
          log.transferTo(log.size() - ROTATE_AT, ROTATE_AT, kept);
        }
      } finally {
        // Also where there is no room for what should be kept: above all it must not grow on.
        log.truncate(0);
        mark = 0;
      }
    } catch (IOException e) {
      LOG.warn("cannot shorten the server's log {}: {}", file, Disk.reason(e));
    } finally {
      shortening.set(false);
    }
  }

  /**
   * What the server complained about since the last start, on one line: the last failure with the
   * line before it, which often says more.
   */
  synchronized String complaint() {
    List<String> lines =
        (tail(file, mark) + collected().map(path -> "\n" + tail(path, 0)).orElse(""))
            .lines()
            .map(line -> PREFIX.matcher(line).replaceFirst("").strip())
            .filter(line -> !line.isEmpty())
            .toList();
    int failure = lines.size() - 1;
    for (int i = 0; i < lines.size(); i++) {
      if (FAILURE.matcher(lines.get(i)).find()) {
        failure = i;
      }
    }
    return failure < 0
        ? ""
        : String.join(" | ", lines.subList(Math.max(0, failure - 1), failure + 1));
  }

  /**
   * Counts the cancelled waits for a synchronous standby since the first call. The server tells of
   * them only here. A lower bound: of a log that grows fast only the end is read.
   */
  synchronized long cancelledWaits() {
    Path path = collected().orElse(file);
    try (FileChannel log =
        FileChannel.open(path, StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS)) {
      long size = log.size();
      if (!counted.equals(Optional.of(path)) || size < countedBytes) {
        countedBytes = counted.isEmpty() ? size : 0;
        counted = Optional.of(path);
      }
      long from = Math.max(countedBytes, size - MOST_COUNTED_BYTES);
      ByteBuffer buffer = ByteBuffer.allocate((int) (size - from));
      log.read(buffer, from);
      String text = new String(buffer.array(), StandardCharsets.ISO_8859_1);
      int wholeLines = text.lastIndexOf('\n') + 1;
      cancelledWaits += CANCELLED.matcher(text).region(0, wholeLines).results().count();
      countedBytes = from + wholeLines;
    } catch (IOException e) {
      LOG.debug("{}: {}", path, e.getMessage());
    }
    return cancelledWaits;
  }

  /** With {@code logging_collector} the server goes on in a file of its own. */
  private Optional<Path> collected() {
    try {
      for (String line : DataDirectory.lines(dataDir.resolve("current_logfiles"))) {
        if (line.startsWith("stderr ")) {
          return Optional.of(dataDir.resolve(line.substring(7).strip()));
        }
      }
    } catch (IOException notCollected) {
      return Optional.empty();
    }
    return Optional.empty();
  }

  private static String tail(Path path, long from) {
    try (FileChannel channel =
        FileChannel.open(path, StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS)) {
      long start = Math.max(from, channel.size() - TAIL);
      ByteBuffer buffer = ByteBuffer.allocate(TAIL);
      channel.read(buffer, start);
      return new String(buffer.array(), 0, buffer.position(), StandardCharsets.UTF_8);
    } catch (IOException notThere) {
      return "";
    }
  }
}
