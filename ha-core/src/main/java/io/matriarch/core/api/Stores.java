package io.matriarch.core.api;

import io.matriarch.core.internal.runtime.leadership.LeaseConnection;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.store.ClusterStore;
import io.matriarch.core.store.ClusterStoreProvider;
import io.matriarch.core.store.LeaseStore;
import io.matriarch.core.store.StoreConnection;
import io.matriarch.core.store.StoreSettings;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/** The stores whose modules are on the class path. Any thread; nothing here waits for a server. */
public final class Stores {
  /**
   * What a Patroni file may name, with or without its module, and our own; in the order in which
   * the command line looks for them. Stores of others need no entry.
   */
  private static final List<Known> KNOWN =
      List.of(
          new Known("kubernetes", OptionalInt.empty(), "io.matriarch:dcs-kubernetes"),
          new Known("raft", OptionalInt.empty(), ""),
          new Known("zookeeper", OptionalInt.of(2181), "io.matriarch:dcs-zookeeper"),
          new Known("exhibitor", OptionalInt.of(8181), ""),
          new Known("consul", OptionalInt.of(8500), "io.matriarch:dcs-consul"),
          new Known("etcd3", OptionalInt.of(2379), "io.matriarch:dcs-etcd"),
          new Known("etcd", OptionalInt.of(2379), "io.matriarch:dcs-etcd"),
          new Known("memory", OptionalInt.empty(), "io.matriarch:ha-testkit"));

  /**
   * Stands for a module that is not on the class path, and refuses to open it.
   *
   * @param artifact what to add; empty if there is none
   */
  private record Known(String section, OptionalInt defaultPort, String artifact)
      implements ClusterStoreProvider {

    @Override
    public ClusterStore open(StoreSettings settings) {
      return provider(section).open(settings);
    }

    @Override
    public StoreConnection connect(Map<String, Object> settings, Ticker ticker) {
      return provider(section).connect(settings, ticker);
    }
  }

  private Stores() {}

  /**
   * Makes a client that any number of elections and nodes may share; whoever calls closes it. A
   * store that cannot be reached shows itself in the first use.
   *
   * @param name e.g. {@code zookeeper}
   * @param settings the store's own, e.g. {@code Map.of("hosts", "zk1:2181,zk2:2181")}
   * @return a client that its caller closes
   * @throws IllegalArgumentException there is no such module, or a setting is wrong; the message
   *     tells the remedy in one line
   */
  public static StoreConnection connect(String name, Map<String, Object> settings) {
    return connect(name, settings, new SystemTicker());
  }

  /**
   * The same with another clock, for tests.
   *
   * @param name as there
   * @param settings as there
   * @param ticker the clock on which validity is counted
   * @return as there
   * @throws IllegalArgumentException as {@link #connect(String, Map)} does
   */
  public static StoreConnection connect(String name, Map<String, Object> settings, Ticker ticker) {
    return provider(name).connect(settings, ticker);
  }

  /**
   * Makes a connection of a store that serves only elections. It refuses nodes and clients of a
   * cluster, and its elections list no participants but the leader and the one that is asked.
   *
   * @param name short name for messages, e.g. {@code redis}
   * @param store is closed with the connection
   * @return a client that its caller closes
   */
  public static StoreConnection forElections(String name, LeaseStore store) {
    return new LeaseConnection(
        Objects.requireNonNull(name, "name"),
        Objects.requireNonNull(store, "store"),
        new SystemTicker());
  }

  /** {@return their names} */
  public static SortedSet<String> names() {
    return new TreeSet<>(find().keySet());
  }

  /**
   * The stores that a configuration may name, also those whose module is missing: what these open
   * fails as {@link #provider} does.
   *
   * @return providers by section, in the order in which the command line looks for them
   */
  public static Map<String, ClusterStoreProvider> known() {
    Map<String, ClusterStoreProvider> known = new LinkedHashMap<>();
    KNOWN.forEach(store -> known.put(store.section(), store));
    known.putAll(find());
    return Collections.unmodifiableMap(known);
  }

  /**
   * The module with this name.
   *
   * @param name e.g. {@code zookeeper}
   * @return the module's provider
   * @throws IllegalArgumentException there is none; the message says which artifact to add
   */
  public static ClusterStoreProvider provider(String name) {
    SortedMap<String, ClusterStoreProvider> found = find();
    return Optional.ofNullable(found.get(name))
        .orElseThrow(() -> new IllegalArgumentException(missing(name, found.keySet())));
  }

  /**
   * The first of each name counts, as on a class path. The thread's class loader alone would not
   * do: that of the common pool knows nothing of a fat jar or a web application.
   */
  private static SortedMap<String, ClusterStoreProvider> find() {
    SortedMap<String, ClusterStoreProvider> found = new TreeMap<>();
    Consumer<ClusterStoreProvider> add =
        provider -> found.putIfAbsent(provider.section(), provider);
    ServiceLoader.load(ClusterStoreProvider.class).forEach(add);
    ServiceLoader.load(ClusterStoreProvider.class, Stores.class.getClassLoader()).forEach(add);
    return found;
  }

  private static String missing(String name, Set<String> found) {
    if (name.equals("jdbc")) {
      return LeaseConnection.refusal(name) + ", and an election JdbcStore.connect(dataSource)";
    }
    SortedMap<String, String> artifacts = new TreeMap<>();
    KNOWN.stream()
        .filter(store -> !store.artifact().isEmpty())
        .forEach(store -> artifacts.put(store.section(), store.artifact()));
    return "no module for the store '%s' is on the class path%s; %s"
        .formatted(
            name,
            found.isEmpty() ? "" : ", only for " + String.join(", ", found),
            artifacts.containsKey(name)
                ? "add "
                    + artifacts.get(name)
                    + (found.isEmpty() ? "" : ", or merge META-INF/services if the jar is shaded")
                : "there are modules for " + String.join(", ", artifacts.keySet()));
  }
}
