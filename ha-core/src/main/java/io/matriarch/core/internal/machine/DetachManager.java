package io.matriarch.core.internal.machine;

import io.matriarch.core.api.CommandResult;
import io.matriarch.core.api.ExitReason;
import io.matriarch.core.internal.election.Detachment;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.event.CommandEvent;
import io.matriarch.core.internal.state.DetachNote;
import io.matriarch.core.internal.state.DetachRequest;
import io.matriarch.core.internal.state.DetachRequest.Stage;
import io.matriarch.core.internal.state.FailsafeState;
import io.matriarch.core.internal.state.LeaseState;
import io.matriarch.core.internal.state.LeaseTimes;
import io.matriarch.core.internal.state.SeenDetachment;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.LeaderRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Role;
import java.time.Duration;
import java.util.Optional;

/**
 * Handles a detach request, which ends the node but leaves its PostgreSQL server running. A leader
 * takes the following steps, and the cluster stays safe if the leader dies after any of them:
 *
 * <ol>
 *   <li>The leader ends its peer lease, publishes a {@link DetachNote}, and reads the note back.
 *   <li>It releases the lock, and writes the note again in the same operation. Only the holder of
 *       the lock can write the status, so no delayed renewal can remove the note afterwards.
 *   <li>When a read shows the note and no lock, the leader extends the leash's deadline to the
 *       note's time limit.
 *   <li>When the leash has confirmed that deadline, the node ends.
 * </ol>
 */
final class DetachManager {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /**
   * How often the store is polled during a detach, because a change of the status key triggers no
   * notification.
   */
  private static final Duration READ_AGAIN = Duration.ofMillis(50);

  private DetachManager() {}

  static void asked(Draft draft, CommandEvent.Detach event) {
    if (draft.requests.detach().isPresent()) {
      draft.reply(event.replyId(), CommandResult.failed("the member is already detaching"));
      return;
    }
    set(
        draft,
        new DetachRequest(
            event.replyId(),
            draft.newId(),
            event.limit(),
            event.leashed(),
            draft.now.plus(TIMEOUT),
            Stage.WAITING,
            Optional.empty(),
            Optional.empty()));
    draft.storeDirty();
    draft.resourceDirty();
  }

  /**
   * Updates the state after a read of the store: whether a leader is detached, and which members
   * are known to wait for a detached leader.
   */
  static void seen(Draft draft, ClusterView view) {
    if (draft.election.isPresent()) {
      return;
    }
    draft.leadership =
        draft
            .leadership
            .with()
            .detachment(
                SeenDetachment.after(
                    draft.leadership.detachment(),
                    view.status(),
                    draft.situation().leader().map(LeaderRecord::holder),
                    draft.now))
            .heedingDetachment(DetachRefusals.heeding(draft.leadership.heedingDetachment(), view))
            .build();
  }

  /**
   * Restarts the leaderless timer when a detached leader's time limit has passed. The election's
   * delays, such as the head start of the synchronous standbys, then count from that moment.
   */
  static void beginElection(Draft draft) {
    MonoTime end = draft.leadership.detachment().map(SeenDetachment::endsAt).orElse(null);
    if (end != null
        && draft.reached(end)
        && draft.leadership.leaderlessSince().filter(end::isAfter).isPresent()) {
      draft.leadership = draft.leadership.withLeaderlessSince(Optional.empty());
      draft.storeDirty();
    }
  }

  static void progress(Draft draft, LeaseManager leases) {
    DetachRequest request = draft.requests.detach().orElse(null);
    if (request == null || draft.lease instanceof LeaseState.Releasing && request.hasReleased()) {
      return;
    }
    MonoTime askedAt = request.deadline().minus(TIMEOUT);
    if (!request.hasReleased()
        && draft.viewSince(askedAt).isEmpty()
        && !draft.storeFailedSince(askedAt)
        && !draft.reached(request.deadline())) {
      return; // Wait for a fresh read: a member may have been upgraded since.
    }
    Situation s = draft.situation();
    Optional<String> lasting = DetachRefusals.lasting(s, request);
    Optional<String> passing = DetachRefusals.passing(s, request);
    if (lasting.isPresent() || passing.isPresent() && request.hasReleased()) {
      refuse(draft, request, lasting.or(() -> passing).orElseThrow());
      return;
    }
    Optional<String> awaited;
    if (passing.isPresent()) {
      set(draft, request.at(Stage.WAITING));
      awaited = passing;
    } else if (request.hasReleased()) {
      awaited = extend(draft, request);
    } else if (s.running(Role.PRIMARY)) {
      awaited = announce(draft, request, leases);
    } else {
      awaited = leave(draft, request);
    }
    if (awaited.isPresent() && draft.reached(request.deadline())) {
      refuse(draft, request, awaited.get());
    } else if (awaited.isPresent()) {
      readAgain(draft, passing.isPresent() ? READ_AGAIN.multipliedBy(10) : READ_AGAIN);
    }
  }

  /**
   * Detaches a replica. Its server goes on confirming commits, so it stays in the synchronous set.
   */
  private static Optional<String> leave(Draft draft, DetachRequest request) {
    boolean current = draft.store.dirtySince().isEmpty() && draft.resource.dirtySince().isEmpty();
    if (current || draft.reached(request.deadline())) {
      end(draft, request, "detached: the replica keeps running");
    }
    return Optional.empty();
  }

  private static Optional<String> announce(
      Draft draft, DetachRequest request, LeaseManager leases) {
    set(draft, request.at(Stage.ANNOUNCING));
    Situation s = draft.situation();
    LeaseState.Held held = s.lease().orElseThrow();
    ClusterView view = s.view().orElseThrow();
    Optional<DetachNote> note = Detachment.requested(s);
    if (draft.suspension.bound()) {
      return Optional.of("the peer lease of fast failover could not be ended");
    } else if (!Detachment.leashEndsWithLease(s)) {
      return Optional.of("the leash has not confirmed its deadline");
    } else if (held.renewal().isPresent() || !shows(view, note, draft)) {
      return Optional.of("the store has not recorded the detachment");
    }
    LeaseTimes times = held.times();
    leases.releaseToDetach(draft, held);
    draft.failsafe = FailsafeState.NONE;
    draft.leadership = draft.leadership.withAdoptedUntil(times.fenceAt());
    // Wait for only half of the remaining lease, so that there is time to reacquire the lock if the
    // detach fails.
    MonoTime deadline = draft.now.plus(LeaseTimes.share(times.fenceAt().since(draft.now), 2));
    set(draft, request.released(note.orElseThrow(), times, deadline));
    return Optional.empty();
  }

  private static Optional<String> extend(Draft draft, DetachRequest request) {
    if (request.stage() == Stage.RELEASED) {
      Situation s = draft.situation();
      if (s.leader().isPresent()) {
        return Optional.of("the store has not released the leader lock");
      }
      if (!shows(s.view().orElseThrow(), request.note(), draft)) {
        refuse(draft, request, "the store has not recorded the detachment");
        return Optional.empty();
      }
      DetachRequest extending = request.extending();
      set(draft, extending);
      draft.leadership =
          draft.leadership.withAdoptedUntil(extending.right().orElseThrow().fenceAt());
    }
    LeaseTimes right = GuardPlan.right(draft).orElseThrow();
    if (!draft.watchdog.confirmed().killAt().equals(right.validUntil())) {
      return Optional.of("the leash has not confirmed its deadline");
    }
    end(
        draft,
        request,
        "detached: the primary keeps running, and the leash stops it unless this member returns within %d s"
            .formatted(right.fenceAt().since(draft.now).toSeconds()));
    return Optional.empty();
  }

  private static boolean shows(ClusterView view, Optional<DetachNote> note, Draft draft) {
    return DetachNote.in(view.status()).equals(note)
        && view.detachedPrimary().equals(Optional.of(draft.settings.name().value()));
  }

  private static void readAgain(Draft draft, Duration pause) {
    if (draft.store.reading().isEmpty()
        && draft.store.readAt().isFinite()
        && draft.reached(draft.store.readAt().plus(pause))) {
      draft.store = draft.store.old();
    }
  }

  private static void set(Draft draft, DetachRequest request) {
    if (!draft.requests.detach().equals(Optional.of(request))) {
      draft.requests = draft.requests.withDetach(Optional.of(request));
    }
  }

  /**
   * Fails the request. A leader that has already released its lock then reacquires it, like any
   * node whose primary runs without the lock.
   */
  private static void refuse(Draft draft, DetachRequest request, String reason) {
    draft.requests = draft.requests.withDetach(Optional.empty());
    if (request.hasReleased()) {
      draft.lease = LeaseState.NONE;
      draft.storeDirty();
    }
    draft.reply(request.replyId(), CommandResult.failed(reason));
  }

  private static void end(Draft draft, DetachRequest request, String message) {
    draft.reply(request.replyId(), CommandResult.done(message));
    PlanExecutor.exit(draft, new ExitReason(0, message));
  }
}
