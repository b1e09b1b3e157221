package io.matriarch.postgres.hang;

import io.matriarch.postgres.control.Disk;
import io.matriarch.postgres.instance.Instance;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Finds a server that refuses connections because of its disk or its files. Full connections,
 * {@code pg_hba.conf} and a dropped database may keep only the agent out, and never count.
 */
final class Refusals {
  private static final Duration CONNECT = Duration.ofSeconds(1);
  private static final String FULL = "the disk is full";

  /** SQL states that a failed access to a file can have, and that have other causes too. */
  private static final Pattern MAYBE_FILES = Pattern.compile("58...|XX...|3D000|55000|42501");

  private final Instance instance;
  private volatile boolean suspect;

  Refusals(Instance instance) {
    this.instance = instance;
  }

  /** Looks at the files, so it belongs on a thread that may hang on the disk. */
  void look() {
    suspect = damage().isPresent();
  }

  /** Tries a new connection if the last look gave a reason: an open one would go on working. */
  Optional<Standstill> probe() {
    try {
      if (suspect) {
        instance.connections().local("matriarch", CONNECT).close();
      }
      return Optional.empty();
    } catch (SQLException e) {
      return of(e);
    }
  }

  /** The standstill that this failure proves, if any. */
  Optional<Standstill> of(SQLException failure) {
    String state = String.valueOf(failure.getSQLState());
    Optional<String> cause =
        switch (state) {
          case "53100" -> Optional.of(FULL);
          case "58030" -> Optional.of("the disk reports errors");
          default -> MAYBE_FILES.matcher(state).matches() ? damage() : Optional.empty();
        };
    return cause.map(text -> new Standstill("the server refuses connections: " + text, ""));
  }

  private Optional<String> damage() {
    Path data = instance.data().path();
    String[] databases = data.resolve("base").toFile().list();
    if (databases == null
        || databases.length == 0
        || !Files.exists(data.resolve("global/pg_filenode.map"))) {
      return Optional.of("its files are gone");
    }
    return Disk.isFull(data) ? Optional.of(FULL) : Optional.empty();
  }
}
