package io.matriarch.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.NettyChannelBuilder;
import java.lang.ref.Reference;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
class NetworkThreadsTest {
  /** In a process of its own, since other tests need gRPC's threads. */
  @Test
  void thoseOfGrpcAndOfTheHttpClientEnd() throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty(
                    "surefire.test.class.path", System.getProperty("java.class.path")),
                NetworkThreadsTest.class.getName())
            .redirectErrorStream(true)
            .start();

    assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .contains("ended: grpc-", "ended: HttpClient-");
  }

  public static void main(String[] arguments) throws Exception {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      server.setSoTimeout(60_000);
      HttpClient http = HttpClient.newHttpClient();
      NettyChannelBuilder.forAddress(server.getLocalSocketAddress())
          .usePlaintext()
          .build()
          .getState(true);
      try (Socket connected = server.accept()) {
        connected.setSoTimeout(60_000);
        for (Thread thread : NetworkThreads.end()) {
          thread.join(60_000);
          System.out.println((thread.isAlive() ? "runs: " : "ended: ") + thread.getName());
        }
      } finally {
        Reference.reachabilityFence(http);
      }
    }
  }
}
