package io.matriarch.core.resource;

/**
 * A {@link Suspender} has recently reacted too late, for example on an overloaded machine. The
 * first time, the leader gives it twice as much time for two minutes. If it happens again in that
 * time, the leader continues without fast failover for a while. Immutable.
 */
public final class SuspenderLateException extends ResourceException {
  private static final long serialVersionUID = 1L;

  /**
   * Creates the exception.
   *
   * @param message one line for the operator
   */
  public SuspenderLateException(String message) {
    super(message);
  }
}
