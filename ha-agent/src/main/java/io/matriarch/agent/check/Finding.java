package io.matriarch.agent.check;

import java.util.List;

/**
 * One risk, or one thing that could not be found out.
 *
 * @param id the kind of finding, for scripts and alerts
 * @param members whom it concerns; empty if it concerns the cluster
 * @param text what is wrong
 * @param remedy what to do about it
 */
public record Finding(String id, Status status, List<String> members, String text, String remedy) {
  /** The states of a monitoring plugin, the worst first. */
  public enum Status {
    CRITICAL(2),
    WARNING(1),
    UNKNOWN(3),
    OK(0);

    private final int code;

    Status(int code) {
      this.code = code;
    }

    /** {@return the plugin's exit code} */
    public int code() {
      return code;
    }
  }
}
