package io.matriarch.core.resource;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Permit;
import java.util.List;
import java.util.Optional;

/** A running task's only connection to the node. Used by the task's own threads. */
public interface TaskContext {

  /**
   * Reports progress. Never blocks.
   *
   * @param stage how far it is
   */
  void stage(TaskStage stage);

  /**
   * Ends the task if it was cancelled; cancellation also interrupts the task's thread.
   *
   * @throws TaskCancelled it was
   */
  void checkCancelled() throws TaskCancelled;

  /**
   * To be called immediately before the step that makes the resource writable.
   *
   * @param permit the right to take that step
   * @throws TaskCancelled the task was cancelled, the permit has expired, or its lease is lost
   */
  void passPointOfNoReturn(Permit permit) throws TaskCancelled;

  /**
   * {@return when the task should be over; it is cancelled some time after that} {@link
   * TaskStage#advanced} moves it.
   */
  MonoTime deadline();

  /**
   * {@return the replica that is to take over after this stop, if a switchover names one} Never
   * blocks.
   */
  default Optional<NodeName> candidate() {
    return Optional.empty();
  }

  /**
   * {@return the members that may take over after this stop; empty if it is not a planned one} One
   * of them must get everything. Never blocks.
   */
  default List<NodeName> successors() {
    return List.of();
  }

  /**
   * {@return whether the node has given leadership up during this stop} A replica has everything
   * then, so the stop need not wait for the others. Never blocks.
   */
  default boolean handedOver() {
    return false;
  }

  /**
   * {@return whether a stop must cut its preparations short} The required watchdog of this primary
   * has failed, so the node fences it unless it soon reports {@link ResourceReport#STOPPING}. Never
   * blocks.
   */
  default boolean urgent() {
    return false;
  }

  /**
   * {@return since when this promotion has been {@linkplain EpochResource#expectPromotion
   * expected}} No other member was promoted after the one whose history this copy is on, so what
   * was learned since then still holds. Empty if that is not known. Never blocks.
   */
  default Optional<MonoTime> expectedSince() {
    return Optional.empty();
  }

  /**
   * {@return whether a rebuild may delete the present copy first, if two do not fit} An operator
   * has ordered it, or a major upgrade has made the copy obsolete. Never blocks.
   */
  default boolean mayDeleteFirst() {
    return false;
  }
}
