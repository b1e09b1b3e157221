package io.matriarch.postgres;

import io.matriarch.postgres.leash.LeashProgram;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.io.TempDir;

/** The compiled one. */
@DisplayName("the leash, compiled")
class LeashTest extends LeashContract {
  /** Compiled once for all tests. */
  @TempDir private static Path sharedCache;

  @Override
  Path program(Path cache) throws Exception {
    return LeashProgram.find(Optional.empty(), sharedCache);
  }
}
