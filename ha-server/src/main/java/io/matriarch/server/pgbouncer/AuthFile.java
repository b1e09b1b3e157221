package io.matriarch.server.pgbouncer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.matriarch.agent.config.HostPort;
import io.matriarch.postgres.sql.Dsn;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps PgBouncer's {@code auth_file} equal to the SCRAM verifiers that the primary hands out. An
 * {@code auth_query} would need its function and the right to connect in every database, which
 * PgBouncer 1.18 cannot avoid. PostgreSQL has no event for a changed role, so this asks.
 */
final class AuthFile implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AuthFile.class);
  private static final Duration EVERY = Duration.ofMillis(500);
  private static final Duration REFUSED_EVERY = Duration.ofSeconds(5);
  private static final Duration ANSWER_WITHIN = Duration.ofSeconds(3);
  private static final String UNKNOWN_LOGIN = "28P01";
  private static final Pattern LINE = Pattern.compile("(?m)^\"(.+)\" \"([^\"]+)\"$");
  private static final Pattern NAME = Pattern.compile("\\P{Cntrl}+");
  private static final Pattern VERIFIER = Pattern.compile("SCRAM-SHA-256\\$[\\w+/=:$]+");
  private static final String HEADER = ";; Written by Matriarch, which overwrites any change.\n";

  private final Path path;
  private final String unmatchable;
  private final CountDownLatch closed = new CountDownLatch(1);

  // Only one thread uses these.
  private final Map<String, String> written = new TreeMap<>();
  private boolean known;

  AuthFile(Path path) {
    this.path = path;
    byte[] random = new byte[32];
    new SecureRandom().nextBytes(random);
    String key = Base64.getEncoder().encodeToString(random);
    this.unmatchable = "SCRAM-SHA-256$4096:AAAAAAAAAAAAAAAAAAAAAA==$" + key + ":" + key;
  }

  /** Begins to ask on a thread of its own, and calls {@code changed} after each new file. */
  void follow(
      Supplier<Optional<HostPort>> primary, PgBouncerSettings.Login login, Runnable changed) {
    Follower.thread("pgbouncer-roles", () -> run(primary, login, changed)).start();
  }

  private void run(
      Supplier<Optional<HostPort>> primary, PgBouncerSettings.Login login, Runnable changed) {
    String reported = "";
    Duration wait;
    try {
      do {
        wait = EVERY;
        Optional<HostPort> server = primary.get();
        if (server.isEmpty()) {
          continue;
        }
        Dsn dsn = new Dsn(server.get().host(), server.get().port(), login.database(), login.role());
        try (Connection connection =
            dsn.connect(ANSWER_WITHIN, Map.of("ApplicationName", "matriarch pgbouncer roles"))) {
          do {
            if (write(ask(connection))) {
              changed.run();
            }
            reported = "";
          } while (rest(EVERY) && primary.get().equals(server));
        } catch (SQLException | IOException | RuntimeException e) {
          String state = e instanceof SQLException sql ? String.valueOf(sql.getSQLState()) : "";
          String text = String.valueOf(e.getMessage()).replaceAll("\\s+", " ");
          // The follower reports a server that is away.
          if (!state.matches("(08|57).*") && !text.equals(reported)) {
            LOG.warn("PgBouncer does not learn of changed roles: {}{}", text, remedy(state));
            reported = text;
          }
          // Each refusal is a line in the server's log.
          wait = state.equals(UNKNOWN_LOGIN) ? REFUSED_EVERY : EVERY;
        }
      } while (rest(wait));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** A revocation, or a restore to a time before the invitation, has taken the role away. */
  private static String remedy(String state) {
    return state.equals(UNKNOWN_LOGIN)
        ? "; run matriarch invite NAME on a node, and its line here"
        : "";
  }

  private boolean rest(Duration wait) throws InterruptedException {
    return !closed.await(wait.toMillis(), TimeUnit.MILLISECONDS);
  }

  private static Map<String, String> ask(Connection connection) throws SQLException {
    Map<String, String> verifiers = new TreeMap<>();
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery("SELECT * FROM matriarch_connect.verifiers()")) {
      while (row.next()) {
        verifiers.put(row.getString(1), row.getString(2));
      }
    }
    return verifiers;
  }

  /**
   * Returns whether the file has changed. A role that is gone stays, with a verifier that no
   * password fits: PgBouncer would remember it with an empty password, and with its connections.
   */
  boolean write(Map<String, String> verifiers) throws IOException {
    if (!known && Files.exists(path)) {
      String text = new String(Files.readAllBytes(path), UTF_8).replace("\0", "");
      if (!text.isBlank() && !text.startsWith(HEADER)) {
        throw new IOException(
            "pgbouncer.auth_file: '%s' has other content; name a new or empty file and restart"
                .formatted(path));
      }
      LINE.matcher(text)
          .results()
          .forEach(line -> written.put(line.group(1).replace("\"\"", "\""), line.group(2)));
    }
    known = true;
    Map<String, String> next = new TreeMap<>(written);
    next.replaceAll((role, former) -> unmatchable);
    verifiers.forEach(
        (role, verifier) -> {
          if (NAME.matcher(role).matches() && VERIFIER.matcher(verifier).matches()) {
            next.put(role, verifier);
          }
        });
    if (next.equals(written)) {
      return false;
    }
    StringBuilder text = new StringBuilder(HEADER);
    next.forEach(
        (role, verifier) ->
            text.append("\"%s\" \"%s\"\n".formatted(role.replace("\"", "\"\""), verifier)));
    IncludeFile.replace(path, text.toString(), "rw-------");
    written.putAll(next);
    return true;
  }

  /** Does not block. */
  @Override
  public void close() {
    closed.countDown();
  }
}
