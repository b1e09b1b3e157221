package io.matriarch.examples.notes;

import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.testkit.tck.ManagedResourceConformanceKit;
import io.matriarch.testkit.tck.ResourceFixture;
import io.matriarch.testkit.tck.ResourceNode;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

class NotesConformanceTest extends ManagedResourceConformanceKit<Notes> {
  private record Node(Notes resource, ReplicationSource source) implements ResourceNode<Notes> {
    @Override
    public boolean write() {
      return resource.write("something");
    }
  }

  @Override
  protected ResourceFixture<Notes> open() {
    Map<Integer, Notes> network = new ConcurrentHashMap<>();
    return new ResourceFixture<>() {
      @Override
      public ResourceNode<Notes> node(String name) {
        int port = network.size() + 1;
        network.put(port, new Notes(name, network));
        return new Node(network.get(port), new ReplicationSource(NodeName.of(name), "host", port));
      }

      @Override
      public void stop() {
        network.values().forEach(Notes::close);
      }
    };
  }
}
