package io.matriarch.postgres.internal.resource;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.resource.Confirmations;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.postgres.internal.instance.Instance;
import io.matriarch.postgres.internal.parameters.StandbyNames;
import io.matriarch.postgres.internal.process.CommitWait;
import io.matriarch.postgres.internal.process.CommitWait.Setting;
import io.matriarch.postgres.internal.sql.ServerStatus;
import io.matriarch.postgres.internal.sql.StatusQuery;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queries the server's status, together with the synchronous standbys for which commits were
 * already waiting before the query. Because of this order, the LSN in the status covers every
 * commit that was acknowledged without these standbys. Used by one thread at a time.
 */
final class WaitsInForce {
  private static final Logger LOG = LoggerFactory.getLogger(WaitsInForce.class);
  private static final Duration FIRST_PATIENCE = Duration.ofSeconds(1);
  private static final Duration LATER_PATIENCE = Duration.ofMillis(30);
  private static final long LOOK_AGAIN_MILLIS = 500;
  private static final long MOST_UNCONFIRMED_BYTES = 1 << 20;

  private final Instance instance;
  private Optional<Setting> overdue = Optional.empty();

  /** The earliest status in which the synchronous standbys had confirmed their current LSNs. */
  private Optional<ServerStatus> lastConfirmation = Optional.empty();

  private CompletableFuture<Void> nextLook = CompletableFuture.completedFuture(null);

  WaitsInForce(Instance instance) {
    this.instance = instance;
  }

  /**
   * The server's status, and what its synchronous standbys have confirmed.
   *
   * @param confirmations empty while it is unknown whether commits use the former or the new {@code
   *     synchronous_standby_names}
   */
  record Answer(ServerStatus status, Optional<Confirmations> confirmations) {}

  Answer ask(MonoTime deadline) throws SQLException, InterruptedException {
    Answer answer = once(deadline);
    if (isFinal(answer)) {
      return answer;
    }
    Optional<Setting> setting = Optional.of(Setting.of(answer.status()));
    Duration patience = overdue.equals(setting) ? LATER_PATIENCE : FIRST_PATIENCE;
    MonoTime limit = MonoTime.earlier(instance.in(patience), deadline.minus(FIRST_PATIENCE));
    try {
      if (instance.commitWait().await(limit, deadline)) {
        answer = once(deadline);
      }
    } catch (ResourceException e) {
      LOG.warn("{}", e.getMessage());
    }
    overdue = isFinal(answer) ? Optional.empty() : setting;
    if (overdue.isPresent() && nextLook.isDone()) {
      nextLook =
          CompletableFuture.runAsync(
              instance.hint(),
              CompletableFuture.delayedExecutor(
                  LOOK_AGAIN_MILLIS, TimeUnit.MILLISECONDS, Runnable::run));
    }
    return answer;
  }

  private static boolean isFinal(Answer answer) {
    return answer
        .confirmations()
        .filter(
            seen ->
                answer.status().standbyNames().isEmpty()
                    || !seen.standbys().equals(Optional.of(SyncStandbys.NONE)))
        .isPresent();
  }

  private Answer once(MonoTime deadline) throws SQLException {
    CommitWait commitWait = instance.commitWait();
    Optional<Setting> proven = commitWait.proven();
    ServerStatus status = instance.admin().call(deadline, StatusQuery::ask);
    commitWait.seen(status);
    boolean needed = needsStandbys(status);
    Optional<SyncStandbys> standbys;
    if (!isOrdered(status)) {
      standbys = Optional.empty();
    } else if (proven.equals(Optional.of(Setting.of(status)))) {
      standbys = StandbyNames.parse(status.standbyNames());
    } else if (status.standbyNames().isEmpty() || commitWait.isOff()) {
      standbys = Optional.of(SyncStandbys.NONE);
    } else {
      return new Answer(status, Optional.empty());
    }
    return new Answer(
        status,
        Optional.of(
            new Confirmations(
                standbys,
                status.confirmed(),
                status.reached(),
                status.catchingUp(),
                status.confirmsPromptly(),
                needed)));
  }

  /**
   * Whether the primary currently needs confirmations from its standbys. Transactions with {@code
   * synchronous_commit = local} never wait, but a large amount of them also counts: otherwise a
   * standby could stay in the synchronous set and be promoted without days of such commits. A small
   * amount does not count, because autovacuum commits in the same way.
   */
  private boolean needsStandbys(ServerStatus status) {
    ServerStatus since =
        lastConfirmation.filter(before -> awaited(before).equals(awaited(status))).orElse(status);
    lastConfirmation = Optional.of(since);
    return status.waiting()
        || !status.commitsWait()
        || (!since.ended().equals(status.ended())
            && status.flushLsn().bytes() - since.flushLsn().bytes() > MOST_UNCONFIRMED_BYTES);
  }

  /**
   * Returns the LSN that each standby in {@code synchronous_standby_names} has confirmed, or -1 for
   * a standby that does not stream.
   */
  private static Map<String, Long> awaited(ServerStatus status) {
    Map<String, Long> confirmed = status.confirmed();
    return StandbyNames.parse(status.standbyNames()).orElse(SyncStandbys.NONE).names().stream()
        .collect(Collectors.toMap(name -> name, name -> confirmed.getOrDefault(name, -1L)));
  }

  /**
   * Whether {@code synchronous_standby_names} was set by this member's agent instead of by the
   * operator. A value that Patroni has left behind does not have this agent's marker yet, and also
   * counts.
   */
  private boolean isOrdered(ServerStatus status) {
    try {
      return status.standbyNamesOf().equals(instance.files().self())
          || !status.standbyNames().isEmpty()
              && instance.files().standbyNames(instance.settings()).isPresent();
    } catch (ResourceException notReadable) {
      return false;
    }
  }
}
