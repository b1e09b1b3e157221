package io.matriarch.core.resource;

import io.matriarch.core.model.Call;
import io.matriarch.core.model.ReplicationSource;
import java.util.Optional;

/**
 * A resource with copies that follow each other: lag-aware failover. Eight methods have to be
 * written; the others have defaults for a resource that can do no better.
 */
public interface ReplicatedResource extends ManagedResource {

  /**
   * Compares the local copy's history with the source's. A lane of its own; blocks until the
   * deadline at most; idempotent; an unreachable source is {@link Divergence#UNKNOWN}, never an
   * exception. Where divergence cannot be excluded cheaply (a primary that crashed on an older
   * branch of history) the answer is {@link Divergence#DIVERGED}: realigning finds out.
   *
   * @param source whose history
   * @param call until when
   * @return whether the local copy can follow it as it is
   */
  Divergence compare(ReplicationSource source, Call call);

  /**
   * Makes a running replica follow the source; idempotent. Task lane. By default it is stopped and
   * started again.
   *
   * @param request whom
   * @param task where to report, and whether to go on
   * @throws ResourceException it does not follow the source
   * @throws TaskCancelled it was given up on request; has to be looked at
   */
  default void follow(FollowRequest request, TaskContext task)
      throws ResourceException, TaskCancelled {
    stop(StopMode.FAST, task);
    task.checkCancelled();
    start(
        new StartRequest(Optional.empty(), Optional.of(request.source()), request.clusterConfig()),
        task);
  }

  /**
   * Makes a running replica follow nobody; idempotent. Task lane. On return its former source can
   * get no further confirmation from it, and its reports name no source. Asked for in synchronous
   * replication after a fast failover, since the former primary's machine may only have been
   * frozen; of an {@link EpochResource} before each synchronous election. By default the replica is
   * stopped and started again.
   *
   * @param clusterConfig dynamic configuration, JSON text
   * @param task where to report, and whether to go on
   * @throws ResourceException it may still confirm
   * @throws TaskCancelled it was given up on request; has to be looked at
   */
  default void stopFollowing(String clusterConfig, TaskContext task)
      throws ResourceException, TaskCancelled {
    stop(StopMode.FAST, task);
    task.checkCancelled();
    start(new StartRequest(Optional.empty(), Optional.empty(), clusterConfig), task);
  }

  /**
   * Undoes what the local copy has and the source has not, keeping the rest. Task lane; leaves the
   * resource stopped, ready to be started as replica. Asked for only while {@link
   * ResourceReport#realignPossible} says so; by default the copy is rebuilt.
   *
   * <p>If it fails and the copy is unusable, the report says {@link ResourceReport#spoiled} until
   * it is rebuilt, in later processes, too. If it cannot work with this copy, the report does not
   * say that realigning is possible any more. Either way a rebuild is next; else it is tried again.
   *
   * @param request with whom
   * @param task where to report, and whether to go on
   * @throws ResourceException the copy is not as the source's
   * @throws TaskCancelled it was given up on request; has to be looked at
   */
  default void realign(FollowRequest request, TaskContext task)
      throws ResourceException, TaskCancelled {
    rebuild(request, task);
  }

  /**
   * Replaces the local copy by a fresh one. Task lane; leaves the resource stopped. Whatever was
   * there is kept under another name until the new copy is complete, unless there is no room and
   * the operator allows its deletion: see {@link TaskContext#mayDeleteFirst}.
   *
   * @param request from whom
   * @param task where to report, and whether to go on
   * @throws ResourceException there is no new copy
   * @throws TaskCancelled it was given up on request; there is no new copy
   */
  void rebuild(FollowRequest request, TaskContext task) throws ResourceException, TaskCancelled;

  /**
   * Makes a copy though nobody is there to copy from, as from a backup. Task lane; leaves the
   * resource stopped, ready to be started as replica. Asked for only while {@link
   * ResourceReport#restorable} says so; by default it cannot be done.
   *
   * @param clusterConfig dynamic configuration, JSON text
   * @param task where to report, and whether to go on
   * @throws ResourceException there is no copy
   * @throws TaskCancelled it was given up on request; there is no copy
   */
  default void restore(String clusterConfig, TaskContext task)
      throws ResourceException, TaskCancelled {
    throw new ResourceException("a copy needs somebody to copy from", null, true);
  }

  /**
   * Keeps what each follower still needs, and lets go of what nobody needs any more. Also called in
   * failsafe mode. Maintenance lane; blocks until the deadline at most; idempotent; failing is not
   * fatal and is repeated. By default nothing is done, for a resource that keeps all of its
   * history.
   *
   * @param retention the followers, and the slots of consumers outside of the cluster
   * @param call until when
   * @throws ResourceException not, or not for all of them; it will be asked for again
   */
  default void retainFor(Retention retention, Call call) throws ResourceException {}

  /**
   * Removes what holds up this replica's replay, if a promotion would remove it anyway. The node
   * calls it repeatedly while a switchover waits for this replica and its report has {@link
   * ResourceReport#REPLAY_STUCK}. Maintenance lane; blocks until the deadline at most; the next
   * report shows whether it has worked. By default nothing is done.
   *
   * @param call until when
   */
  default void unblockReplay(Call call) {}
}
