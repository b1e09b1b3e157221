package io.matriarch.agent.client;

import io.matriarch.agent.peers.Causes;
import io.matriarch.core.api.CommandResult.Cause;
import io.matriarch.core.store.OutcomeUnknownException;
import io.matriarch.core.store.StoreException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;

/** The end of a command: done, refused or unknown. Immutable. */
public final class Outcome {

  /** The caller's knowledge of the command's effect. */
  public enum Kind {
    /** The command was carried out, or stored for the time that it names. */
    DONE,
    /** The command has had no effect and will have none. It is safe to send it again. */
    REFUSED,
    /**
     * The command may have taken effect, in whole or in part, or may still do so. The answer was
     * lost, or the member began and did not succeed. Read the cluster before sending it again.
     */
    UNKNOWN
  }

  private final Kind kind;
  private final Cause cause;
  private final String message;
  private final List<String> reasons;
  private final OptionalInt status;
  private final boolean unanswered;
  private final List<String> notes;

  private Outcome(
      Kind kind, String message, List<String> reasons, OptionalInt status, boolean unanswered) {
    this(kind, Cause.NONE, message, reasons, status, unanswered);
  }

  private Outcome(
      Kind kind,
      Cause cause,
      String message,
      List<String> reasons,
      OptionalInt status,
      boolean unanswered) {
    this.kind = kind;
    this.cause = cause;
    this.message = message;
    this.reasons = List.copyOf(reasons);
    this.status = status;
    this.unanswered = unanswered;
    this.notes = List.of();
  }

  private Outcome(Outcome plain, List<String> notes) {
    this.kind = plain.kind;
    this.cause = plain.cause;
    this.message = plain.message;
    this.reasons = plain.reasons;
    this.status = plain.status;
    this.unanswered = plain.unanswered;
    this.notes = List.copyOf(notes);
  }

  /** The same with these warnings, unless it has some. */
  Outcome noting(List<String> lines) {
    return notes.isEmpty() ? new Outcome(this, lines) : this;
  }

  static Outcome done(String message) {
    return new Outcome(Kind.DONE, message, List.of(), OptionalInt.empty(), false);
  }

  static Outcome refused(String reason) {
    return refused(List.of(reason));
  }

  static Outcome refused(List<String> reasons) {
    return new Outcome(
        Kind.REFUSED, String.join("; ", reasons), reasons, OptionalInt.empty(), false);
  }

  static Outcome unknown(String reason) {
    return new Outcome(Kind.UNKNOWN, reason, List.of(reason), OptionalInt.empty(), false);
  }

  static Outcome unanswered(Kind kind, List<String> reasons) {
    return new Outcome(kind, String.join("; ", reasons), reasons, OptionalInt.empty(), true);
  }

  static Outcome of(StoreException failure) {
    if (failure instanceof OutcomeUnknownException) {
      return unknown(failure.getMessage() + "; it may or may not have been done");
    }
    return refused(failure.getMessage());
  }

  static Outcome of(int status, String body, Function<String, Optional<String>> headers) {
    Cause cause = Causes.of(status, body, headers.apply(Causes.HEADER));
    Kind kind =
        status < 300 ? Kind.DONE : hadNoEffect(status, body, cause) ? Kind.REFUSED : Kind.UNKNOWN;
    List<String> lines =
        headers.apply(Causes.REASONS).map(Causes::decode).orElseGet(() -> body.lines().toList());
    return new Outcome(
        kind, cause, body, kind == Kind.DONE ? List.of() : lines, OptionalInt.of(status), false);
  }

  /** Members answer 5xx before and after they act, so the cause counts before the status code. */
  private static boolean hadNoEffect(int status, String body, Cause cause) {
    return switch (cause) {
      case NOT_BEGUN, BUSY, NOT_NEEDED, NOT_ALLOWED, NO_CANDIDATE -> true;
      case START_FAILED, ABORTED, UNFINISHED -> false;
      // Patroni answers a write that timed out with the page of a conflict.
      case NONE -> status == 409 ? !isPage(body) : status < 500 || status == 501;
    };
  }

  private static boolean isPage(String body) {
    return body.startsWith("<");
  }

  /** {@return done, refused or unknown} */
  public Kind kind() {
    return kind;
  }

  /**
   * {@return why the member has not done it} Decide by this, not by the message. It is {@link
   * Cause#NONE} if no member has answered, or the answer tells no cause.
   */
  public Cause cause() {
    return cause;
  }

  /** {@return whether the kind is {@link Kind#DONE}} */
  public boolean isDone() {
    return kind == Kind.DONE;
  }

  /**
   * {@return the member's answer, or the client's own sentence} The text is for people and may
   * change. A member answers a change of the configuration with the whole document.
   */
  public String message() {
    return message;
  }

  /** {@return one line for each obstacle, such as each unfit candidate; none if it is done} */
  public List<String> reasons() {
    return reasons;
  }

  /**
   * {@return the warnings about a change of the configuration} A line names a key without effect,
   * or a member that was not asked.
   */
  public List<String> notes() {
    return notes;
  }

  /** {@return the status code, if a member answered} */
  public OptionalInt httpStatus() {
    return status;
  }

  /**
   * {@return whether members were called and none answered} If the command is refused, none of them
   * received it.
   */
  public boolean isUnanswered() {
    return unanswered;
  }

  /** True if no member has received the command, so that another one may be called. */
  boolean isUndelivered() {
    return unanswered && kind == Kind.REFUSED;
  }

  /** Leaves out an answer that is a document: the configuration may hold passwords. */
  @Override
  public String toString() {
    if (isDone()) {
      return message.startsWith("{") ? "DONE" : "DONE: " + message;
    }
    return kind
        + ": "
        + (status.isPresent() && (reasons.isEmpty() || isPage(message))
            ? "status code " + status.getAsInt()
            : String.join("; ", reasons))
        + (status.orElse(0) == 401
            ? "; give the client the credentials that the members have under restapi.authentication"
            : "");
  }
}
