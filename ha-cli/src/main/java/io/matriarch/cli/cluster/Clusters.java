package io.matriarch.cli.cluster;

import io.matriarch.agent.client.ClusterClient;
import io.matriarch.agent.client.ClusterClientBuilder;
import io.matriarch.agent.client.ClusterException;
import io.matriarch.cli.CtlException;
import io.matriarch.cli.config.RestAccess;
import io.matriarch.core.api.SystemTicker;
import io.matriarch.core.store.ClusterStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/** The clients of one run, one for each cluster. Each opens the store with its first read. */
public final class Clusters implements AutoCloseable {
  private final StoreOpener opener;
  private final RestAccess access;
  private final Map<String, ClusterClient> clients = new HashMap<>();
  private final List<ClusterStore> stores = new ArrayList<>();
  private boolean unreachable;

  public Clusters(StoreOpener opener, RestAccess access) {
    this.opener = opener;
    this.access = access;
  }

  /**
   * @throws CtlException the store cannot be read
   */
  public Cluster read(String scope, OptionalInt group) {
    String path = group.isPresent() ? scope + "/" + group.getAsInt() : scope;
    ClusterClient client = clients.computeIfAbsent(path, this::open);
    try {
      return new Cluster(scope, group, client, client.read());
    } catch (ClusterException e) {
      unreachable = true;
      throw new CtlException(e.getMessage());
    }
  }

  private ClusterClient open(String path) {
    ClusterStore store = opener.open(path);
    stores.add(store);
    ClusterClientBuilder builder =
        ClusterClient.builder().store(store, new SystemTicker()).tls(access::tls);
    // With a group or a part of the namespace in it, the path is not the members' scope.
    if (!path.contains("/")) {
      builder.scope(path);
    }
    access.username().ifPresent(name -> builder.credentials(name, access.password()));
    return builder.build();
  }

  /** A store that did not answer is left to itself: nothing of ours is in it. */
  @Override
  public void close() {
    clients.values().forEach(ClusterClient::close);
    if (!unreachable) {
      stores.forEach(ClusterStore::close);
    }
  }
}
