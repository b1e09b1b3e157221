package io.matriarch.examples.postgres.demo;

import io.matriarch.agent.client.ClusterClient;
import io.matriarch.agent.client.ClusterException;
import io.matriarch.agent.client.Member;
import io.matriarch.agent.client.Outcome;
import io.matriarch.core.config.SynchronousReplication;
import java.io.IOException;
import java.io.PrintStream;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** The steps of the demonstration. A step throws if the cluster does not keep its promise. */
final class Story {
  private static final Duration LONGEST_WAIT = Duration.ofMinutes(2);
  private static final long LAG_LIMIT = 100_000;
  private static final int BULK_ROWS = 3_000;
  private static final int COMMITS = 20;

  private final List<Launcher> members;
  private final ClusterClient cluster;
  private final PrintStream out;
  private final AtomicLong lastId = new AtomicLong();

  /** The ids of all rows whose commit a server has acknowledged. */
  private final Set<Long> acknowledged = new HashSet<>();

  Story(List<Launcher> members, ClusterClient cluster, PrintStream out) {
    this.members = members;
    this.cluster = cluster;
    this.out = out;
  }

  void run() throws Exception {
    out.println("1. Three members start at once, and elect a primary");
    for (Launcher member : members) {
      member.start();
    }
    Launcher primary = awaitWholeCluster();
    await("the majority rule to begin", () -> cluster.read().config().fewestConfirmations() > 0);
    cluster.awaitSynchronousReplication(cluster.synchronousReplication(), LONGEST_WAIT);
    sql(primary, "CREATE TABLE orders (id bigint PRIMARY KEY)");
    say("%s is the primary; its commits wait for one of the two replicas", primary.name());

    out.println("2. The primary's JVM is killed with SIGKILL while clients write");
    primary = killUnderWrites(primary, false);

    out.println("3. In asynchronous mode, a replica beyond the lag limit is not promoted");
    changeMode(SynchronousReplication.OFF);
    require(cluster.setMaximumLag(LAG_LIMIT));
    primary = failOverWithLaggingReplica(primary);

    out.println("4. After a switch to synchronous mode, a failover loses no commit");
    changeMode(SynchronousReplication.quorum(1));
    killUnderWrites(primary, true);
  }

  /** With {@code withholdWal}, an asynchronous primary would lose its last commits. */
  private Launcher killUnderWrites(Launcher victim, boolean withholdWal) throws Exception {
    Clients clients = new Clients(members, lastId);
    Launcher successor;
    try (clients) {
      await("commits on " + victim.name(), () -> clients.commitsOn(victim) >= COMMITS);
      // Ask before the kill, because the leash suspends the server about a second after it.
      List<Long> walSenders = sql(victim, "SELECT pid FROM pg_stat_replication");
      victim.kill();
      long killed = System.nanoTime();
      say("%s's JVM is dead; its PostgreSQL runs on until the leash stops it", victim.name());
      if (withholdWal) {
        freeze(walSenders);
        say("its WAL senders are frozen too, so no further commit reaches a replica");
      }
      successor = awaitPrimary(others(victim));
      say(
          "%s is the primary after %.1f s (ttl: %d s)",
          successor.name(), (System.nanoTime() - killed) / 1e9, Launcher.TTL_SECONDS);
      await("commits on " + successor.name(), () -> clients.commitsOn(successor) >= COMMITS);
    }
    if (clients.splitBrain().isPresent()) {
      throw new IllegalStateException("two primaries: " + clients.splitBrain().get());
    }
    say("no two servers were primaries at the same time");
    acknowledged.addAll(clients.acknowledgedIds());
    victim.start();
    return compareRows();
  }

  private static void freeze(List<Long> walSenders) throws Exception {
    for (long pid : walSenders) {
      Process signal = new ProcessBuilder("sh", "-c", "kill -STOP " + pid).inheritIO().start();
      boolean frozen = signal.waitFor(1, TimeUnit.MINUTES) && signal.exitValue() == 0;
      if (!frozen && ProcessHandle.of(pid).isPresent()) {
        throw new IOException("cannot freeze the WAL sender " + pid);
      }
    }
  }

  private Launcher failOverWithLaggingReplica(Launcher primary) throws Exception {
    Launcher lagging = others(primary).get(0);
    Launcher current = others(primary).get(1);
    lagging.stop();
    long first = lastId.getAndAdd(BULK_ROWS) + 1;
    acknowledged.addAll(
        sql(
            primary,
            "INSERT INTO orders SELECT generate_series(%d, %d) RETURNING id"
                .formatted(first, lastId.get())));
    long written = sql(primary, "SELECT pg_current_wal_lsn() - '0/0'").get(0);
    await("the rows on " + current.name(), () -> rows(current).containsAll(acknowledged));
    await(
        "the primary to publish its LSN",
        () -> cluster.read().view().orElseThrow().status().position() >= written);
    say(
        "%s was down and missed %d rows; the limit is %d bytes",
        lagging.name(), BULK_ROWS, LAG_LIMIT);

    current.stop();
    primary.kill();
    await("the leash to stop " + primary.name(), () -> !isPrimary(primary));
    lagging.start();
    say("the primary is killed, and only %s runs", lagging.name());
    await(
        lagging.name() + " to judge its lag",
        () -> isPrimary(lagging) || lagVerdict(lagging).isPresent());
    if (isPrimary(lagging)) {
      throw new IllegalStateException(lagging.name() + " was promoted in spite of its lag");
    }
    say("%s stays a replica: %s", lagging.name(), lagVerdict(lagging).orElseThrow());

    current.start();
    say(
        "%s returns with every row, and %s is promoted",
        current.name(), awaitPrimary(others(primary)).name());
    primary.start();
    return compareRows();
  }

  private Optional<String> lagVerdict(Launcher replica) throws ClusterException {
    Optional<Member> member = cluster.read().member(replica.name());
    return member.isEmpty()
        ? Optional.empty()
        : cluster.why(member.get()).stream()
            .flatMap(why -> why.verdict().stream())
            .filter(line -> line.contains("exceeds maximum replication lag"))
            .findFirst();
  }

  private void changeMode(SynchronousReplication mode) throws Exception {
    require(cluster.setSynchronousReplication(mode));
    cluster.awaitSynchronousReplication(mode, LONGEST_WAIT);
    say("synchronous_mode is now %s", mode.mode().name().toLowerCase(Locale.ROOT));
  }

  /** Waits until all three members hold the same rows, and returns the primary. */
  private Launcher compareRows() throws Exception {
    Launcher primary = awaitWholeCluster();
    Set<Long> rows = rows(primary);
    long lost = acknowledged.stream().filter(id -> !rows.contains(id)).count();
    if (lost > 0) {
      throw new IllegalStateException("lost acknowledged commits: " + lost);
    }
    for (Launcher replica : others(primary)) {
      await("the primary's rows on " + replica.name(), () -> rows(replica).equals(rows));
    }
    say("all three members run again, and hold the same %d rows; lost rows: %d", rows.size(), lost);
    return primary;
  }

  private Launcher awaitWholeCluster() throws Exception {
    Launcher primary = awaitPrimary(members);
    String streaming = "SELECT pid FROM pg_stat_replication WHERE state = 'streaming'";
    await("two streaming replicas", () -> sql(primary, streaming).size() == 2);
    return primary;
  }

  private Launcher awaitPrimary(List<Launcher> among) throws Exception {
    await("a primary", () -> among.stream().anyMatch(Story::isPrimary));
    return among.stream().filter(Story::isPrimary).findFirst().orElseThrow();
  }

  /** Polls, because PostgreSQL announces none of these conditions. */
  private void await(String what, Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + LONGEST_WAIT.toNanos();
    String lastFailure = "";
    do {
      for (Launcher member : members) {
        member.requireNoExit();
      }
      try {
        if (condition.call()) {
          return;
        }
      } catch (SQLException | ClusterException notYet) {
        lastFailure = ": " + notYet.getMessage();
      }
      TimeUnit.MILLISECONDS.sleep(200);
    } while (System.nanoTime() - deadline < 0);
    throw new IllegalStateException(
        "waited %d s for %s%s".formatted(LONGEST_WAIT.toSeconds(), what, lastFailure));
  }

  private List<Launcher> others(Launcher member) {
    return members.stream().filter(other -> !other.equals(member)).toList();
  }

  private static boolean isPrimary(Launcher member) {
    try (Session session = member.session()) {
      return session.isPrimary();
    }
  }

  private static Set<Long> rows(Launcher member) throws SQLException {
    return new HashSet<>(sql(member, "SELECT id FROM orders"));
  }

  private static List<Long> sql(Launcher member, String statement) throws SQLException {
    try (Session session = member.session()) {
      return session.run(statement);
    }
  }

  private static void require(Outcome outcome) {
    if (!outcome.isDone()) {
      throw new IllegalStateException(outcome.toString());
    }
  }

  @SuppressWarnings("AnnotateFormatMethod") // The example does not depend on those annotations.
  private void say(String format, Object... values) {
    out.println("   " + String.format(Locale.ROOT, format, values));
  }
}
