package io.matriarch.agent.config;

import io.matriarch.core.wire.Versions;

/** What a program tells of its build. */
public final class ProgramVersion {
  private ProgramVersion() {}

  /** {@return the commit that the start script names; empty if it names none} */
  public static String commit() {
    return System.getProperty("matriarch.commit", "");
  }

  /** {@return this program's version, with its commit if that is known} */
  public static String text() {
    return text(Versions.OURS, commit());
  }

  /**
   * {@return such as {@code 1.2.3+0123456789ab}}
   *
   * @param version of a program
   * @param commit its commit, or empty
   */
  public static String text(String version, String commit) {
    return commit.isEmpty() ? version : version + "+" + commit;
  }
}
