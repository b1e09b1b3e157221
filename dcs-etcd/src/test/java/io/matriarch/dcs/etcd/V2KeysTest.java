package io.matriarch.dcs.etcd;

import static io.matriarch.dcs.etcd.Given.call;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.matriarch.core.model.ClusterId;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.store.StoreException;
import io.matriarch.core.store.StoreRejectedException;
import io.matriarch.core.store.StoreSettings;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URL;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A real server with both APIs, and a cluster that Patroni keeps, or kept, in v2. */
@NeedsEtcd
class V2KeysTest {
  private static EtcdServer server;

  @BeforeAll
  static void startServer() throws Exception {
    server = EtcdServer.alone("--enable-v2");
  }

  @AfterAll
  static void stopServer() {
    server.stop();
  }

  @Test
  void members_in_v2_are_refused_under_both_section_names() throws Exception {
    v2("PUT", "alive/members/pg1?value=x&ttl=600");
    server.write("/service/alive/initialize", "7");

    assertRefused("etcd", "alive");
    assertRefused("etcd3", "alive");
  }

  @Test
  void keys_left_in_v2_are_refused_until_the_cluster_has_moved() throws Exception {
    v2("PUT", "left/initialize?value=7");
    v2("PUT", "left/members/pg1?value=x");
    v2("DELETE", "left/members/pg1");

    assertRefused("etcd", "left");
    assertThat(read("etcd3", "left").initialize()).isEmpty();
    server.write("/service/left/initialize", "7");
    assertThat(read("etcd", "left").initialize()).isPresent();
  }

  @Test
  void another_cluster_in_v2_is_no_obstacle_and_does_not_hide_the_next() throws Exception {
    v2("PUT", "shop%20one/leader?value=pg1");
    Map<String, Object> section = Map.of("host", server.address());
    try (EtcdConnection connection =
        new EtcdConnection(EtcdSettings.parse("etcd", section), Given.TICKER)) {
      assertThat(connection.store(new ClusterId("service", "shop")).read(call()).leader())
          .isEmpty();
      assertThatThrownBy(() -> connection.store(new ClusterId("service", "shop one")).read(call()))
          .isInstanceOf(StoreRejectedException.class);
    }
  }

  private static void assertRefused(String section, String scope) {
    assertThatThrownBy(() -> read(section, scope))
        .isInstanceOf(StoreRejectedException.class)
        .hasMessage(
            "%s: the cluster /service/%s is in etcd's v2 API, and Matriarch uses v3, which would"
                + " give it two leaders; move all Patroni members to the section etcd3 first",
            section, scope);
  }

  private static ClusterView read(String section, String scope) throws StoreException {
    ClusterId cluster = new ClusterId("service", scope);
    Map<String, Object> values = Map.of("host", server.address());
    try (EtcdStore store =
        EtcdStore.alone(
            section, new StoreSettings(cluster, NodeName.of("pg2"), values, Given.TICKER))) {
      return store.read(call());
    }
  }

  private static void v2(String method, String key) throws Exception {
    URL url = URI.create("http://" + server.address() + "/v2/keys/service/" + key).toURL();
    HttpURLConnection request = (HttpURLConnection) url.openConnection();
    request.setRequestMethod(method);
    assertThat(request.getResponseCode()).isBetween(200, 201);
    request.disconnect();
  }
}
