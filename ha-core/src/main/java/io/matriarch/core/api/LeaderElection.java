package io.matriarch.core.api;

import io.matriarch.core.store.StoreConnection;
import io.matriarch.core.store.StoreException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * One participant of an election: at most one of all participants of the same name leads at a time.
 *
 * <pre>{@code
 * try (StoreConnection store = Stores.connect("zookeeper", Map.of("hosts", "zk1:2181"));
 *     LeaderElection election = LeaderElection.on(store).of("nightly-report").start()) {
 *   LeadershipPermit permit = election.awaitLeadership(Duration.ofMinutes(10)).orElseThrow();
 *   …
 * }
 * }</pre>
 *
 * <p>Any number of elections may share a connection, and they then share its threads. All methods
 * may be called from any thread, those of the listener included. None blocks, except {@link
 * #awaitLeadership}, {@link #notes} and {@link #close}.
 */
public interface LeaderElection extends AutoCloseable {

  /**
   * Begins to describe a participant.
   *
   * @param store where the election is held; it is not closed with the election. To be closed after
   *     it: without its connection a leader leads until its lease runs out, and others wait
   * @return the description, to be completed and started
   */
  static LeaderElectionBuilder on(StoreConnection store) {
    return new LeaderElectionBuilder(store);
  }

  /** {@return the permit, while this participant leads} */
  Optional<LeadershipPermit> permit();

  /**
   * Blocks until this participant leads, and returns at once if it does. Any number of threads may
   * wait. The end of the leadership interrupts none of them: ask the permit before each step, or
   * work in a {@link LeadershipListener}.
   *
   * @param timeout how long to wait at most
   * @return the permit, which was valid a moment ago. Empty if the time is up: {@link #why} has the
   *     reason, and this participant stays a candidate until it is closed
   * @throws InterruptedException the thread was interrupted
   * @throws IllegalStateException this participant has ended; the message says why
   */
  Optional<LeadershipPermit> awaitLeadership(Duration timeout) throws InterruptedException;

  /** {@return the name of this participant, as {@link ElectionStatus#leader} would show it} */
  String participant();

  /**
   * Reads from the store what the leaders have {@linkplain LeadershipPermit#note(String, String)
   * noted}, whether this participant leads or not. Its deadline is a third of the ttl, from 1 s to
   * 10 s.
   *
   * @return the notes by key; empty if there are none
   * @throws StoreException the store did not answer
   */
  Map<String, String> notes() throws StoreException;

  /** {@return what is known now} Cheap. */
  ElectionStatus status();

  /** {@return why this participant leads, waits, or does neither} Cheap. */
  Explanation why();

  /** {@return what this participant decided and did last, the oldest first} Bounded. */
  List<JournalEntry> journal();

  /**
   * Gives leadership up: first {@link LeadershipListener#revoked}, then the lease. The others get a
   * chance before this participant claims again: it waits for up to a ttl, or until one of them has
   * been elected; about a second if it is alone. The stage completes when that is done, within
   * three ttl in any case, and never fails.
   *
   * @return what became of it
   */
  CompletionStage<StepDownOutcome> stepDown();

  /**
   * Completes when this participant has ended, by {@link #close} or because it cannot go on, for
   * instance where the name belongs to something that is no election; never fails.
   *
   * @return how it ended
   */
  CompletionStage<ExitReason> ended();

  /**
   * Ends this participant: {@link LeadershipListener#revoked} if it leads, then the lease is
   * released. The last participant also removes the election's keys, except on Kubernetes and where
   * an operator has written a configuration. Notes stay. Waits for that within bounded time: two
   * ttl and ten seconds at the very longest, milliseconds if the listener and the store answer.
   * Idempotent. If called by the listener it does not wait. An interrupt does not shorten the wait;
   * the flag is kept.
   */
  @Override
  void close();
}
