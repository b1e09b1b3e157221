package io.matriarch.core.api;

import java.util.List;
import java.util.Objects;

/**
 * How a command ended.
 *
 * @param outcome what the caller knows now
 * @param text one line for people, or the document asked for; never a secret
 * @param notes warnings about a change of the configuration, one line each
 * @param cause why it is not done. Programs decide by this, since the text may change
 * @param reasons the obstacles with which the text ends, such as each unfit candidate; may be empty
 */
public record CommandResult(
    Outcome outcome, String text, List<String> notes, Cause cause, List<String> reasons) {

  /** Keeps copies. */
  public CommandResult {
    notes = List.copyOf(notes);
    reasons = List.copyOf(reasons);
  }

  /**
   * A result without warnings.
   *
   * @param outcome what the caller knows now
   * @param text one line for people, or the document asked for
   */
  public CommandResult(Outcome outcome, String text) {
    this(
        outcome,
        text,
        List.of(),
        outcome == Outcome.UNKNOWN ? Cause.UNFINISHED : Cause.NONE,
        List.of());
  }

  /** What the caller knows now; every one but {@link #UNKNOWN} is definite. */
  public enum Outcome {
    /** Done. */
    DONE,
    /** Taken up, and carried out later. */
    ACCEPTED,
    /** Makes no sense as it was asked. */
    INVALID,
    /** A value in it cannot be carried out, e.g. a time in the past. */
    UNPROCESSABLE,
    /** The cluster is not as the request says, or cannot do it now; nothing was changed. */
    PRECONDITION_FAILED,
    /** Not while the cluster is paused; nothing was changed. */
    PAUSED,
    /** Somebody else changed the same thing meanwhile; nothing was changed. */
    CONFLICT,
    /** What is to be changed does not exist. */
    NOT_FOUND,
    /** It was tried, or could not be begun, and did not come about. */
    FAILED,
    /** It may still come about. */
    UNKNOWN
  }

  /** Why a command is not done. A minor release may add causes. */
  public enum Cause {
    /** The command is done, or no cause is told. */
    NONE,
    /** The member has not begun, for a cause that has no name of its own. */
    NOT_BEGUN,
    /** The member has not begun, because another task runs. */
    BUSY,
    /** The member has not begun, because the conditions of the restart do not hold. */
    NOT_NEEDED,
    /** The member's REST API does not admit the caller. */
    NOT_ALLOWED,
    /** No candidate can take over, so the leader stays. */
    NO_CANDIDATE,
    /**
     * The server was stopped, and did not start with its settings. It may run with earlier ones.
     */
    START_FAILED,
    /** The restart, switchover or failover was begun, and has ended without success. */
    ABORTED,
    /** The member has stopped waiting for the end, which may still come. */
    UNFINISHED
  }

  /**
   * {@return this result with a cause, and with the reasons appended to its text}
   *
   * @param why the cause
   * @param obstacles one line each; may be empty
   */
  public CommandResult because(Cause why, List<String> obstacles) {
    return new CommandResult(outcome, summary() + ending(obstacles), notes, why, obstacles);
  }

  /** {@return the text without the reasons} */
  public String summary() {
    String ending = ending(reasons);
    return text.endsWith(ending) ? text.substring(0, text.length() - ending.length()) : text;
  }

  /**
   * Compares outcome, text and notes, so that a result equals one that was made without a cause.
   */
  @Override
  public boolean equals(Object other) {
    return other instanceof CommandResult that
        && outcome == that.outcome
        && text.equals(that.text)
        && notes.equals(that.notes);
  }

  @Override
  public int hashCode() {
    return Objects.hash(outcome, text, notes);
  }

  private static String ending(List<String> reasons) {
    return reasons.isEmpty() ? "" : ": " + String.join("; ", reasons);
  }

  /**
   * {@return the result of what is {@link Outcome#DONE}}
   *
   * @param text one line for people, or the document asked for
   */
  public static CommandResult done(String text) {
    return new CommandResult(Outcome.DONE, text);
  }

  /**
   * {@return the result of what is {@link Outcome#ACCEPTED}}
   *
   * @param text one line for people
   */
  public static CommandResult accepted(String text) {
    return new CommandResult(Outcome.ACCEPTED, text);
  }

  /**
   * {@return the result of what has {@link Outcome#FAILED}}
   *
   * @param text one line for people: the cause
   */
  public static CommandResult failed(String text) {
    return new CommandResult(Outcome.FAILED, text);
  }

  /**
   * {@return the result of a command that has {@link Outcome#FAILED} for a known cause}
   *
   * @param cause for programs
   * @param text one line for people
   */
  public static CommandResult failed(Cause cause, String text) {
    return failed(text).because(cause, List.of());
  }

  /**
   * {@return the result of a command that has {@link Outcome#FAILED} without any effect}
   *
   * @param text one line for people
   */
  public static CommandResult notBegun(String text) {
    return failed(Cause.NOT_BEGUN, text);
  }
}
