package io.matriarch.dcs.consul;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.matriarch.core.api.Stores;
import io.matriarch.core.config.Json;
import io.matriarch.core.model.ClusterId;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.store.ClusterStore;
import io.matriarch.core.store.StoreSettings;
import io.matriarch.testkit.server.ConsulServer;
import io.matriarch.testkit.tck.Capability;
import io.matriarch.testkit.tck.ConnectedStoreConformanceKit;
import io.matriarch.testkit.tck.Link;
import io.matriarch.testkit.tck.LinkedFixture;
import io.matriarch.testkit.tck.PeerLeaseConformance;
import io.matriarch.testkit.tck.StoreFixture;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Execution(ExecutionMode.CONCURRENT)
class ConsulConformanceTest extends ConnectedStoreConformanceKit implements PeerLeaseConformance {
  @TempDir private static Path directory;

  @Override
  protected StoreFixture open() throws Exception {
    assumeTrue(ConsulServer.program().isPresent(), "no consul found; ./verify fetches it");
    ConsulServer server = new ConsulServer(directory);
    server.start();
    return new LinkedFixture() {
      @Override
      public Set<Capability> capabilities() {
        return EnumSet.complementOf(EnumSet.of(Capability.CLIENT_PINGS, Capability.VERSIONS_RECUR));
      }

      @Override
      public int edition() {
        return 3;
      }

      @Override
      public Duration ttl() {
        return Duration.ofSeconds(6);
      }

      @Override
      protected int port() {
        return server.port();
      }

      @Override
      protected ClusterStore client(ClusterId cluster, NodeName node, Link link) {
        ClusterStore store =
            Stores.provider("consul")
                .open(new StoreSettings(cluster, node, Map.of("host", link.address()), ticker()));
        if (Boolean.getBoolean("shared.lease")) {
          ((ConsulStore) store).shareLease();
        }
        return store;
      }

      @Override
      public Optional<String> raw(String key) throws Exception {
        return server.send("GET", "/v1/kv" + key + "?raw", "");
      }

      @Override
      public void write(String key, String text) throws Exception {
        server.send("PUT", "/v1/kv" + key, text);
      }

      @Override
      public void erase(String key) throws Exception {
        server.send("DELETE", "/v1/kv" + key, "");
      }

      @Override
      public void expire(String key) throws Exception {
        Object entry =
            server.send("GET", "/v1/kv" + key, "").flatMap(Json::array).orElseThrow().get(0);
        server.send(
            "PUT", "/v1/session/destroy/" + Json.asObject(entry).orElseThrow().get("Session"), "");
      }

      // Looks less often than the kit would: each look is a request.
      @Override
      public void pass(Duration time) {
        super.pass(time.plusMillis(70));
      }

      @Override
      public void stop() throws Exception {
        super.stop();
        server.close();
      }
    };
  }
}
