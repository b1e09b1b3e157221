package io.matriarch.dcs.zookeeper;

import static java.util.function.UnaryOperator.identity;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.zookeeper.client.HostProvider;
import org.junit.jupiter.api.Test;

class ServerListTest {
  private static final Duration TTL = Duration.ofSeconds(30);

  private final ServerList servers =
      new ServerList(
          IntStream.of(1, 2, 3)
              .mapToObj(port -> InetSocketAddress.createUnresolved("127.0.0.1", port))
              .toList(),
          Given.plainDialer());

  @Test
  void a_session_tries_every_server_in_turn() {
    HostProvider session = servers.forSession(TTL, identity(), () -> {});

    List<Integer> round = ports(session, 3);

    assertThat(round).containsExactlyInAnyOrder(1, 2, 3);
    assertThat(ports(session, 3)).isEqualTo(round);
  }

  @Test
  void a_running_session_follows_a_new_list() {
    HostProvider session = servers.forSession(TTL, identity(), () -> {});
    ports(session, 2);

    servers.use(List.of(InetSocketAddress.createUnresolved("127.0.0.1", 4)));
    session.onConnected();

    assertThat(ports(servers.forSession(TTL, identity(), () -> {}), 1)).containsExactly(4);
    assertThat(ports(session, 2)).containsExactly(4, 4);
  }

  @Test
  void a_new_session_begins_with_the_server_that_answered_last() {
    HostProvider session = servers.forSession(TTL, identity(), () -> {});
    int answered = ports(session, 2).get(1);
    session.onConnected();

    assertThat(ports(servers.forSession(TTL, identity(), () -> {}), 1)).containsExactly(answered);
  }

  @Test
  void a_server_that_has_not_answered_yet_is_not_where_the_next_session_begins() {
    int silent = ports(servers.forSession(TTL, identity(), () -> {}), 1).get(0);

    assertThat(ports(servers.forSession(TTL, identity(), () -> {}), 1)).doesNotContain(silent);
  }

  @Test
  void after_its_server_is_lost_a_session_goes_on_with_another() {
    HostProvider session = servers.forSession(TTL, identity(), () -> {});
    int lost = ports(session, 1).get(0);
    session.onConnected();

    assertThat(ports(session, 2)).doesNotContain(lost);
  }

  @Test
  void the_first_session_and_one_that_has_lost_its_server_pass_over_a_silent_machine()
      throws IOException {
    List<Socket> queued = new ArrayList<>();
    try (ServerSocket full = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        ServerSocket open = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      // A full listen queue drops what comes, as a machine that is gone does.
      assertThatThrownBy(
              () -> {
                while (queued.size() < 100) {
                  queued.add(new Socket());
                  queued.get(queued.size() - 1).connect(full.getLocalSocketAddress(), 200);
                }
              })
          .isInstanceOf(SocketTimeoutException.class);
      HostProvider session =
          new ServerList(
                  Stream.of(full, open)
                      .map(one -> (InetSocketAddress) one.getLocalSocketAddress())
                      .toList(),
                  Given.plainDialer())
              .forSession(TTL, identity(), () -> {});
      assertThat(ports(session, 2)).containsOnly(open.getLocalPort());
      session.onConnected();

      assertThat(ports(session, 3)).containsOnly(open.getLocalPort());
    } finally {
      for (Socket socket : queued) {
        socket.close();
      }
    }
  }

  @Test
  void one_attempt_takes_three_seconds_at_most() {
    assertThat(TTL.dividedBy(servers.forSession(TTL, identity(), () -> {}).size()))
        .isEqualTo(Duration.ofSeconds(3));
    assertThat(servers.forSession(Duration.ofSeconds(3), identity(), () -> {}).size()).isEqualTo(3);
  }

  private static List<Integer> ports(HostProvider session, int count) {
    List<Integer> ports = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      ports.add(session.next(0).getPort());
    }
    return ports;
  }
}
