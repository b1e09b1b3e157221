package io.matriarch.core.resource;

/**
 * The server was launched and ended by itself, so its settings may be at fault. A rolling restart
 * takes a change back after this failure, and after no other.
 */
public final class StartFailed extends ResourceException {
  private static final long serialVersionUID = 1L;

  /**
   * A failure that other settings may mend.
   *
   * @param message one line, with the server's own words
   */
  public StartFailed(String message) {
    super(message);
  }
}
