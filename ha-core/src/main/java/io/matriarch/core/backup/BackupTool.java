package io.matriarch.core.backup;

import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.TaskCancelled;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * One member's work with the repository. Thread safe. Every method blocks for as long as it makes
 * progress, and ends when its thread is interrupted. A failure's message is one line for the
 * operator.
 */
public interface BackupTool {
  /** What a backup is restored for. */
  enum Use {
    DRILL,
    BESIDE,
    IN_PLACE
  }

  /** Throws if this member cannot use the repository, and returns warnings about its settings. */
  List<String> check() throws ResourceException, TaskCancelled;

  /**
   * On the primary: makes the repository ready for this cluster.
   *
   * @param wasOurs tells the system identifiers that the cluster had in another major version
   */
  void prepare(Predicate<String> wasOurs) throws ResourceException, TaskCancelled;

  /**
   * Reads the repository.
   *
   * @param archived WAL before this LSN should be there; 0 if that is not known
   */
  Catalog catalog(long timeline, long archived) throws ResourceException, TaskCancelled;

  /** On the primary. */
  void backUp(boolean full, Consumer<String> progress) throws ResourceException, TaskCancelled;

  /**
   * On the primary: commits, and returns the LSN up to which WAL is archived once that commit is.
   * Replay knows that it has reached a time only by a later commit.
   */
  long seal() throws ResourceException, TaskCancelled;

  /** Throws if this member could not restore the point. Changes nothing. */
  void review(RestorePoint point, Use use) throws ResourceException, TaskCancelled;

  /** Restores a copy, checks it, removes it, and returns a sentence about that. */
  String drill(RestorePoint point, Consumer<String> progress)
      throws ResourceException, TaskCancelled;

  /** Restores a read-only copy that outlives the agent, in the place of the last one. */
  void restoreBeside(RestorePoint point, Consumer<String> progress)
      throws ResourceException, TaskCancelled;

  /** The options with which a client on this machine reaches a copy; empty unless it runs. */
  Optional<String> address(Use use);

  /** Ends a copy and deletes it, also one that a former agent has left. */
  void remove(Use use) throws ResourceException, TaskCancelled;

  /** The text that this member has last kept with {@link #keep}; empty if there is none. */
  String kept();

  /** Keeps a text for the next agent. A failure is only logged. */
  void keep(String text);
}
