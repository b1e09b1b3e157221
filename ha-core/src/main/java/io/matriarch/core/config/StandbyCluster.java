package io.matriarch.core.config;

import io.matriarch.core.model.ReplicationSource;
import java.util.OptionalInt;

/**
 * Another cluster that this one follows as a whole. What else its section says is for the resource.
 *
 * @param host where its primary is reached, perhaps several hosts with commas between them; empty
 *     if only its archive is
 * @param port of that server; absent: the usual one
 * @param restoreCommand how its archive is read; may be empty
 */
public record StandbyCluster(String host, OptionalInt port, String restoreCommand) {
  /** {@return what the standby leader follows} */
  public ReplicationSource source() {
    return host.isEmpty() && port.isEmpty()
        ? ReplicationSource.ARCHIVE
        : ReplicationSource.remote(host.isEmpty() ? "localhost" : host, port.orElse(5432));
  }
}
