package io.matriarch.examples.valkey;

import io.matriarch.core.model.Endpoint;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.testkit.host.LoopbackPorts;
import io.matriarch.testkit.server.LocalServer;
import io.matriarch.testkit.tck.ManagedResourceConformanceKit;
import io.matriarch.testkit.tck.ResourceFixture;
import io.matriarch.testkit.tck.ResourceNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.io.TempDir;

class ValkeyConformanceTest extends ManagedResourceConformanceKit<Valkey> {
  static final LoopbackPorts PORTS = new LoopbackPorts();
  @TempDir Path folder;

  static Path bin() {
    return LocalServer.find("valkey-server", "valkey/bin")
        .map(Path::getParent)
        .orElseGet(() -> Assumptions.abort("there is no valkey-server; ./verify fetches it"));
  }

  private record Node(Valkey resource, ReplicationSource source) implements ResourceNode<Valkey> {
    @Override
    public boolean write() {
      try {
        Valkey.send(new Endpoint(source.host(), source.port()), "INCR counter");
        return true;
      } catch (IOException refused) {
        return false;
      }
    }
  }

  @Override
  protected ResourceFixture<Valkey> open() {
    Path bin = bin();
    List<Valkey> servers = new ArrayList<>();
    return new ResourceFixture<>() {
      @Override
      public ResourceNode<Valkey> node(String name) throws Exception {
        int port = PORTS.next();
        Valkey server = new Valkey(bin, folder.resolve(name), new Endpoint("127.0.0.1", port));
        servers.add(server);
        return new Node(server, new ReplicationSource(NodeName.of(name), "127.0.0.1", port));
      }

      @Override
      public void stop() {
        servers.forEach(Valkey::fence);
      }
    };
  }
}
