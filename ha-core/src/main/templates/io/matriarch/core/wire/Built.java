package io.matriarch.core.wire;

/** What the build fills in. */
final class Built {
  static final String VERSION = "${project.version}";

  private Built() {}
}
