package io.matriarch.core.resource;

import io.matriarch.core.model.Lsn;
import io.matriarch.core.model.SyncStandbys;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A resource whose copies can be converted to another major version, which gives them a new system
 * identifier.
 *
 * <p>Every method of {@link Steps} blocks, ends when its thread is interrupted, and may be called
 * again after a crash at any point. The resource keeps an {@link UpgradeMark} on disk, and has it
 * in every report. Until the mark is {@code ACTIVATING}, reports have the old system identifier or
 * none. They never show the servers that a conversion starts for itself.
 */
public interface UpgradableResource extends ReplicatedResource {

  /** {@return the work of an upgrade} Any thread; does not block. */
  Steps upgradeSteps();

  /**
   * Which upgrade a step belongs to.
   *
   * @param run the run's number; a later run has a higher one
   * @param version the new major version
   * @param clusterConfig the dynamic configuration, a JSON object
   */
  record Order(long run, int version, String clusterConfig) {}

  /**
   * What one member has found, a line each.
   *
   * @param refusals why the upgrade must not begin
   * @param notes what the operator should know, such as what will not survive
   */
  record Review(List<String> refusals, List<String> notes) {
    /** Keeps copies. */
    public Review {
      refusals = List.copyOf(refusals);
      notes = List.copyOf(notes);
    }
  }

  /**
   * {@link #review}, {@link #rehearse}, {@link #prepare}, {@link #send} and {@link #afterwards} run
   * beside the node's tasks, as does the {@link #undo} of a run that was never stored. The others
   * are tasks, so only one runs at a time; a long one reports {@link TaskStage#advanced}.
   */
  interface Steps {

    /**
     * On every running member: what it lacks. On the {@code HELD} spare: why it must not lead
     * again. Changes nothing.
     *
     * @param order which upgrade
     * @param task for progress and cancellation
     * @return its refusals and notes
     * @throws ResourceException the step failed
     * @throws TaskCancelled it was cancelled or interrupted
     */
    Review review(Order order, TaskContext task) throws ResourceException, TaskCancelled;

    /**
     * On the running primary: converts a copy of the schema, and returns how long that took.
     *
     * @param order which upgrade
     * @param task for progress and cancellation
     * @return the time of the conversion alone
     * @throws ResourceException the step failed
     * @throws TaskCancelled it was cancelled or interrupted
     */
    Duration rehearse(Order order, TaskContext task) throws ResourceException, TaskCancelled;

    /**
     * On the running primary: does what need not wait for the stop. Leaves {@code PREPARED}.
     *
     * @param order which upgrade
     * @param task for progress and cancellation
     * @throws ResourceException the step failed
     * @throws TaskCancelled it was cancelled or interrupted
     */
    void prepare(Order order, TaskContext task) throws ResourceException, TaskCancelled;

    /**
     * On a replica: replays up to the position that the cleanly stopped primary reported, stops,
     * and proves that its data ends exactly there. Only then it leaves {@code HELD}.
     *
     * @param order which upgrade
     * @param end where the primary stopped
     * @param task for progress and cancellation
     * @throws ResourceException the step failed
     * @throws TaskCancelled it was cancelled or interrupted
     */
    void stopAt(Order order, Lsn end, TaskContext task) throws ResourceException, TaskCancelled;

    /**
     * On the primary, which must have stopped cleanly at {@code end}: makes the new copy beside the
     * old one. Writes {@code HELD} first, and {@code CONVERTED} once the new copy is durable.
     *
     * @param order which upgrade
     * @param end where the primary stopped
     * @param task for progress and cancellation
     * @throws ResourceException the step failed
     * @throws TaskCancelled it was cancelled or interrupted
     */
    void convert(Order order, Lsn end, TaskContext task) throws ResourceException, TaskCancelled;

    /**
     * On the primary, only while it is {@code CONVERTED} in this run: writes what a replica needs
     * for its new copy. Several calls may run at once. The way may be neither private nor
     * authenticated.
     *
     * @param order which upgrade
     * @param to the way to the replica
     * @param task for progress and cancellation
     * @throws ResourceException the step failed
     * @throws TaskCancelled it was cancelled or interrupted
     */
    void send(Order order, OutputStream to, TaskContext task)
        throws ResourceException, TaskCancelled;

    /**
     * On a {@code HELD} replica: makes the new copy from what {@link #send} wrote, and fails if
     * that was cut short. Leaves {@code CONVERTED} once the copy is durable. It must be able to
     * start and be promoted without ever seeing the primary.
     *
     * @param order which upgrade
     * @param from what the primary sent
     * @param task for progress and cancellation
     * @throws ResourceException the step failed
     * @throws TaskCancelled it was cancelled or interrupted
     */
    void receive(Order order, InputStream from, TaskContext task)
        throws ResourceException, TaskCancelled;

    /**
     * After the commit: puts the new copy in the place of the old one, in the same role, with no
     * epochs, and starts nothing. Writes {@code ACTIVATING} first and {@code ACTIVE} last.
     *
     * @param order which upgrade
     * @param standbys whom commits wait for from the next start on, also after a restart of the
     *     agent; empty on a replica, and without synchronous replication
     * @param task for progress and cancellation
     * @throws ResourceException the step failed
     * @throws TaskCancelled it was cancelled or interrupted
     */
    void activate(Order order, Optional<SyncStandbys> standbys, TaskContext task)
        throws ResourceException, TaskCancelled;

    /**
     * Before {@code ACTIVATING}: ends the programs that a conversion has left running, removes the
     * new copy, makes the old one usable, and removes the mark last. It neither starts nor stops
     * the resource, which may be running.
     *
     * @param task for progress and cancellation
     * @throws ResourceException the step failed
     * @throws TaskCancelled it was cancelled or interrupted
     */
    void undo(TaskContext task) throws ResourceException, TaskCancelled;

    /**
     * Replaces {@link #undo} on a {@code HELD} copy after a committed upgrade was taken back.
     * Clients may have seen the new version's writes, which this copy lacks.
     *
     * @param order which upgrade
     * @param task for progress and cancellation
     * @throws ResourceException the step failed
     * @throws TaskCancelled it was cancelled or interrupted
     */
    default void goBack(Order order, TaskContext task) throws ResourceException, TaskCancelled {
      undo(task);
    }

    /**
     * On the running new primary: makes statistics, and returns what is left to the operator.
     *
     * @param order which upgrade
     * @param task for progress and cancellation
     * @return a line for each thing
     * @throws ResourceException the step failed
     * @throws TaskCancelled it was cancelled or interrupted
     */
    List<String> afterwards(Order order, TaskContext task) throws ResourceException, TaskCancelled;

    /**
     * When {@code ACTIVE}: removes the old copy, then the mark. The resource may be running.
     *
     * @param task for progress and cancellation
     * @throws ResourceException the step failed
     * @throws TaskCancelled it was cancelled or interrupted
     */
    void finish(TaskContext task) throws ResourceException, TaskCancelled;
  }
}
