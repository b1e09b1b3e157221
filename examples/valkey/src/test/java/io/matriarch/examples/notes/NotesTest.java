package io.matriarch.examples.notes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.matriarch.agent.client.ClusterClient;
import io.matriarch.agent.rest.HttpPeerGateway;
import io.matriarch.agent.rest.RestServer;
import io.matriarch.core.api.HaNode;
import io.matriarch.core.api.HaNodeBuilder;
import io.matriarch.core.api.NodeSettings;
import io.matriarch.core.api.SystemTicker;
import io.matriarch.core.model.Call;
import io.matriarch.core.model.ClusterId;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.resource.FollowRequest;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.ResourceReport.DataState;
import io.matriarch.core.resource.TaskContext;
import io.matriarch.testkit.host.LoopbackPorts;
import io.matriarch.testkit.store.InMemoryConnection;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class NotesTest {
  private static final LoopbackPorts PORTS = new LoopbackPorts();
  private static final ClusterId CLUSTER = new ClusterId("service", "notes");
  private static final String CONFIGURATION = "{\"synchronous_mode\": true, \"loop_wait\": 1}";

  private final Ticker ticker = new SystemTicker();
  private final InMemoryConnection store = new InMemoryConnection(ticker);
  private final Map<Integer, Notes> network = new ConcurrentHashMap<>();
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();

  @AfterEach
  void end() throws Exception {
    store.store(CLUSTER).cut(NodeName.of("n1"), false);
    while (!opened.isEmpty()) {
      opened.pop().close();
    }
    store.close();
  }

  private HaNode start(int port, Notes notes) throws Exception {
    network.put(port, notes);
    String api = "127.0.0.1:" + PORTS.next();
    NodeName name = NodeName.of("n" + port);
    String address = "notes://127.0.0.1:" + port;
    NodeSettings settings =
        NodeSettings.of(CLUSTER, name, address, "http://" + api + "/patroni", CONFIGURATION);
    HaNode node =
        new HaNodeBuilder(settings)
            .store(store.cluster(CLUSTER, name))
            .resource(notes)
            .peers(new HttpPeerGateway())
            .ticker(ticker)
            .build();
    notes.leaseHolds = () -> ticker.now().isBefore(node.status().writableUntil());
    RestServer rest = RestServer.serve(api, node);
    node.start();
    opened.push(rest);
    opened.push(node);
    soon().until(() -> node.status().role() == (port == 1 ? Role.PRIMARY : Role.REPLICA));
    return node;
  }

  @Test
  void anAcknowledgedNoteSurvivesAFailover() throws Exception {
    Notes first = new Notes("n1", network);
    Notes second = new Notes("n2", network);
    start(1, first);
    start(2, second);
    try (ClusterClient client = ClusterClient.builder().store(store, "notes").build()) {
      soon().until(() -> client.read().synchronousSet().contains(NodeName.of("n2")));
    }

    assertThat(first.write("before")).isTrue();
    crash(1);
    soon().until(() -> second.write("after"));
    assertThat(second.texts()).startsWith("before").endsWith("after");
  }

  @Test
  void aTaskThatChangesNothingIsRepeatedWithGrowingPauses() throws Exception {
    List<Long> nanos = new CopyOnWriteArrayList<>();
    start(1, new Notes("n1", network));
    start(
        2,
        new Notes("n2", network) {
          @Override
          public ResourceReport observe(Call call) {
            ResourceReport whole = super.observe(call);
            return whole.data() == DataState.EMPTY
                ? whole
                : ResourceReport.builder(whole.data(), whole.running(), whole.role())
                    .position(new Position(1, 1))
                    .build();
          }

          @Override
          public synchronized void follow(FollowRequest request, TaskContext task) {
            nanos.add(System.nanoTime());
          }
        });

    soon().until(() -> nanos.size() >= 7);

    assertThat(Duration.ofNanos(nanos.get(6) - nanos.get(5))).isGreaterThan(Duration.ofSeconds(1));
  }

  /** The copy answers nobody, and its lease runs out. */
  private void crash(int port) {
    network.remove(port).fence();
    store.store(CLUSTER).cut(NodeName.of("n" + port), true);
    store.store(CLUSTER).removeLeader();
  }

  private static ConditionFactory soon() {
    return await().atMost(Duration.ofSeconds(60));
  }
}
