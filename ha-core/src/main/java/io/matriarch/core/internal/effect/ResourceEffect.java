package io.matriarch.core.internal.effect;

import io.matriarch.core.model.Call;
import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.resource.Retention;
import java.util.Optional;

/** For probe lane, maintenance lane and guard. */
public sealed interface ResourceEffect extends Effect {

  record Observe(long id, Call call) implements ResourceEffect {}

  record Compare(long id, ReplicationSource source, Call call) implements ResourceEffect {}

  record Retain(long id, Retention retention, Call call) implements ResourceEffect {}

  /** Apply the configuration to the running resource. */
  record Configure(long id, String clusterConfig, boolean always, Call call)
      implements ResourceEffect {}

  /** Have commits wait for these; empty: as the resource's own setting says. */
  record WaitFor(long id, Optional<SyncStandbys> standbys, Call call) implements ResourceEffect {}

  /** Have the copy remember this; its completion is a hint, and the next look tells the result. */
  record Remember(Epochs epochs, Call call) implements ResourceEffect {}

  /** Make the resource non-writable now; has no completion. */
  record Fence(String reason) implements ResourceEffect {}
}
