package io.matriarch.core.resource;

import io.matriarch.core.model.Call;
import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.Permit;
import io.matriarch.core.model.Position;

/**
 * A resource whose copies remember {@link Epochs}, and can get history from each other. An
 * acknowledged commit then survives a failover even if the former primary goes on running.
 *
 * <p>Every report of a present copy has {@link ResourceReport#epochs}, read before the position.
 * The report of a running replica has its {@link ResourceReport#history}. A copy that was rebuilt,
 * realigned or restored from a backup is a new one, and reports {@link Epochs#NONE}, but for the
 * epoch that the copy before it had closed.
 *
 * <p>The node calls {@link #stopFollowing} before each synchronous election, so that method should
 * be quick.
 */
public interface EpochResource extends SynchronousResource {
  /**
   * Replaces what the copy remembers by {@link Epochs#and} of that and the argument. A copy without
   * a name gets a random one. Maintenance lane or task lane, also both at once; blocks until the
   * deadline at most; idempotent. On return the result survives a power cut.
   *
   * @param epochs what to remember
   * @param call until when
   * @throws ResourceException it may not have been written; the next report tells
   */
  void remember(Epochs epochs, Call call) throws ResourceException;

  /**
   * Promotes as {@link #promote(Permit, TaskContext)} does, and keeps the stamp with the new branch
   * of history before that has any data. Each copy that gets the branch reports the stamp in its
   * {@link ResourceReport#history}. By default the stamp is dropped. The node then notes the branch
   * in the store after the promotion, and a leader that falls in between may have to be named in a
   * failover.
   *
   * @param permit as there
   * @param stamp one line of text
   * @param task as there
   * @throws ResourceException as there
   * @throws TaskCancelled as there
   */
  default void promote(Permit permit, String stamp, TaskContext task)
      throws ResourceException, TaskCancelled {
    promote(permit, task);
  }

  /**
   * Gets the history that another replica has and this one lacks. Task lane; asked of a running
   * replica that follows nobody. It confirms no commit meanwhile, even if the source has become a
   * primary, and its reports name no source. It follows nobody afterwards.
   *
   * <p>Progress is told as {@link TaskStage#advanced}. The method gives up after a few seconds
   * without any.
   *
   * @param request from whom
   * @param upTo the position that the source has told; it may be behind either copy, and within a
   *     record. Records that begin after it must not count as a difference
   * @param task where to report, and whether to go on
   * @return {@link Divergence#IN_LINE} if this copy now contains the source's history up to there;
   *     {@link Divergence#DIVERGED} if each has something that the other lacks, and this copy is as
   *     it was
   * @throws ResourceException the source cannot be asked, or sends nothing more
   * @throws TaskCancelled it was given up on request
   */
  Divergence fetch(FollowRequest request, Position upTo, TaskContext task)
      throws ResourceException, TaskCancelled;

  /**
   * Tells a replica that it may soon be promoted, because a switchover is asked for or its leader
   * is down. It can begin slow work that the promotion would wait for, and use the result if {@link
   * TaskContext#expectedSince} allows. Maintenance lane; must return at once. By default nothing is
   * done.
   */
  default void expectPromotion() {}
}
