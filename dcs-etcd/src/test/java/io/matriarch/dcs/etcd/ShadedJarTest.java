package io.matriarch.dcs.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.model.ClusterId;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;

/** A jar that is shaded with defaults keeps only one of the service files that share a name. */
@NeedsEtcd
class ShadedJarTest {
  /** Runs in a class loader of its own. */
  public record Application(String address) implements Callable<Boolean> {
    @Override
    public Boolean call() throws Exception {
      try (EtcdConnection connection = Given.connection(List.of(address))) {
        return connection
            .store(new ClusterId("service", "x"))
            .read(Given.call(Duration.ofSeconds(30)))
            .leader()
            .isEmpty();
      }
    }
  }

  @Test
  void etcd_is_read_without_the_service_files_of_grpc_core() throws Exception {
    List<URL> path = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
      path.add(Path.of(entry).toUri().toURL());
    }
    EtcdServer server = EtcdServer.alone();
    try (URLClassLoader shaded =
        new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()) {
          @Override
          public Enumeration<URL> findResources(String name) throws IOException {
            List<URL> found = Collections.list(super.findResources(name));
            found.removeIf(url -> url.toString().matches(".*/grpc-core-.*/META-INF/services/.*"));
            return Collections.enumeration(found);
          }
        }) {
      Object application =
          shaded
              .loadClass(Application.class.getName())
              .getConstructor(String.class)
              .newInstance(server.address());

      assertThat(((Callable<?>) application).call()).isEqualTo(true);
    } finally {
      server.stop();
    }
  }
}
