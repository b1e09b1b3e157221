package io.matriarch.examples.valkey;

import io.matriarch.agent.config.BasicCredentials;
import io.matriarch.agent.config.RestSection;
import io.matriarch.agent.rest.HttpPeerGateway;
import io.matriarch.agent.rest.PeerAccess;
import io.matriarch.agent.rest.RestServer;
import io.matriarch.core.api.HaNode;
import io.matriarch.core.api.HaNodeBuilder;
import io.matriarch.core.api.NodeSettings;
import io.matriarch.core.api.Stores;
import io.matriarch.core.model.ClusterId;
import io.matriarch.core.model.Endpoint;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.store.StoreConnection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/** One member as a program. */
public final class ValkeyMain {
  private ValkeyMain() {}

  /** Runs until SIGTERM, which hands the lead over, or until the node ends by itself. */
  public static void main(String[] arguments) throws IOException {
    if (arguments.length != 6
        || System.getenv("API_PASSWORD") == null
        || !arguments[1].matches("[\\w.-]+:\\d{1,5}")) {
      System.err.println(
          "usage: API_PASSWORD=... ValkeyMain NAME HOST:PORT API_HOST:PORT ZOOKEEPER VALKEY_BIN DATA");
      System.exit(2);
    }
    ClusterId cluster = new ClusterId("service", "valkey");
    NodeName name = NodeName.of(arguments[0]);
    String url = "valkey://" + arguments[1];
    String api = arguments[2];
    StoreConnection store = Stores.connect("zookeeper", Map.of("hosts", arguments[3]));
    Valkey valkey =
        new Valkey(Path.of(arguments[4]), Path.of(arguments[5]), Endpoint.of(url).orElseThrow());
    String config = "{\"ttl\": 10, \"loop_wait\": 1, \"retry_timeout\": 3}";
    NodeSettings settings =
        NodeSettings.of(cluster, name, url, "http://" + api + "/patroni", config);
    var login = new BasicCredentials("admin", System.getenv("API_PASSWORD"));
    HaNode node =
        new HaNodeBuilder(settings)
            .store(store.cluster(cluster, name))
            .resource(valkey)
            .peers(new HttpPeerGateway(PeerAccess.as(login)))
            .build();
    RestServer.serve(RestSection.open(api).withAuthentication(login), node);
    Runtime.getRuntime().addShutdownHook(new Thread(node::close, "shutdown"));
    node.start();
    System.exit(node.ended().toCompletableFuture().join().code());
  }
}
