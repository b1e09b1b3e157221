package io.matriarch.agent.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.api.NodeStatus;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import javax.management.JMException;
import javax.management.ObjectName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The REST API in a program that has set none of the properties of the JDK's HTTP server. */
class GuestServerTest {
  private static final Duration SOON = Duration.ofSeconds(30);

  private final FixedNode node = new FixedNode(Statuses.primary().build());
  private final List<Socket> sockets = new ArrayList<>();
  private RestServer server;

  @BeforeEach
  void start() throws IOException {
    server = RestServer.start(Loopback.section(), node, new TestTicker());
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  @Test
  void noSystemPropertyIsSet() throws Exception {
    assertThat(Http.to(server).get("/primary").statusCode()).isEqualTo(200);

    assertThat(System.getProperties().stringPropertyNames())
        .noneMatch(name -> name.contains("httpserver"));
  }

  @Test
  void theSenderOfTooLongABodyReadsWhy() throws Exception {
    String body = "x".repeat(4_000_000);
    String request = "POST /restart HTTP/1.1\r\nContent-Length: %d\r\n\r\n%s";

    assertThat(RawHttp.statusOf(server.port(), request.formatted(body.length(), body)))
        .isEqualTo(413);
  }

  @Test
  void connectionsThatBrokeBeforeTheirAnswerAreNotKept(@TempDir Path folder) throws Exception {
    assertThat(outputOf(folder, BrokenConnections.class)).contains("no connection is kept");
  }

  /** Runs in a JVM of its own, because the count includes the connections of every server. */
  static final class BrokenConnections {
    private BrokenConnections() {}

    static void main() throws Exception {
      GuestServerTest test = new GuestServerTest();
      test.start();
      try {
        test.breakConnections();
        System.out.println("no connection is kept");
      } finally {
        test.stop();
      }
    }
  }

  private void breakConnections() throws Exception {
    CompletableFuture<NodeStatus> read = new CompletableFuture<>();
    AtomicInteger asked = new AtomicInteger();
    node.reread =
        () -> {
          asked.incrementAndGet();
          return read;
        };
    for (int i = 0; i < 10; i++) {
      send("POST /restart HTTP/1.1\r\nContent-Length: 9\r\n\r\n{");
      send("GET /primary HTTP/1.1\r\nContent-Length: 9\r\n\r\n{");
      send("GET /cluster HTTP/1.1\r\n\r\nGET /primary HTTP/1.1\r\n\r\n");
    }
    await().atMost(SOON).until(() -> asked.get() == 10);
    assertThat(connections()).isGreaterThanOrEqualTo(10);

    for (Socket socket : sockets) {
      socket.setSoLinger(true, 0);
      socket.close();
    }
    read.complete(node.status);

    await().atMost(SOON).untilAsserted(() -> assertThat(connections()).isZero());
  }

  @Test
  @Tag("modules")
  void stalledClientsAreDisconnected() throws Exception {
    send("GET /primary HTTP/1.1\r\nHos");
    send("GET /primary HTTP/1.1\r\nContent-Length: 9\r\n\r\n{");
    send("POST /restart HTTP/1.1\r\nContent-Length: 9\r\n\r\n{");

    for (Socket socket : sockets) {
      socket.setSoTimeout((int) SOON.toMillis());
      assertThat(socket.getInputStream().readAllBytes()).hasSizeLessThan(2000);
    }
  }

  @Test
  @Tag("modules")
  void theApiAnswersAgainAfterTheHeapWasFull(@TempDir Path folder) throws Exception {
    String output =
        outputOf(
            folder,
            FullHeap.class,
            "-Xmx32m",
            "-Dsun.net.httpserver.clockTick=200",
            "-Dsun.net.httpserver.idleInterval=1");

    assertThat(output).contains("answers, and closes idle connections");
  }

  private static String outputOf(Path folder, Class<?> main, String... options) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of(options));
    command.addAll(List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
    Path log = folder.resolve("log");
    Process program =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertThat(program.waitFor(90, TimeUnit.SECONDS)).as("the program has ended").isTrue();
      return Files.readString(log);
    } finally {
      program.destroyForcibly();
    }
  }

  /** A program that keeps its heap full for three seconds. */
  static final class FullHeap {
    private static volatile Object[] hog;

    private FullHeap() {}

    static void main() throws Exception {
      FixedNode node = new FixedNode(Statuses.primary().build());
      try (RestServer server = RestServer.start(Loopback.section(), node, new TestTicker())) {
        RawHttp.statusOf(server.port(), "GET", "/primary");
        fill();
        await().atMost(SOON).ignoreExceptions().until(() -> works(server.port()));
        System.out.println("answers, and closes idle connections");
      }
    }

    private static boolean works(int port) throws IOException {
      try (Socket idle = new Socket(InetAddress.getLoopbackAddress(), port)) {
        idle.setSoTimeout(5000);
        return idle.getInputStream().read() < 0 && RawHttp.statusOf(port, "GET", "/primary") == 200;
      }
    }

    private static void fill() {
      LockSupport.parkNanos(1);
      int size = 1 << 20;
      for (int rounds = 0; rounds < 30; ) {
        try {
          hog = new Object[] {hog, new byte[size]};
        } catch (OutOfMemoryError full) {
          if (size > 1) {
            size /= 16;
          } else {
            rounds++;
            LockSupport.parkNanos(100_000_000);
          }
        }
      }
      hog = null;
    }
  }

  private void send(String request) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
    sockets.add(socket);
    socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
  }

  /** Counts the connections that the JDK's servers still refer to. */
  private static long connections() throws JMException {
    Object histogram =
        ManagementFactory.getPlatformMBeanServer()
            .invoke(
                new ObjectName("com.sun.management:type=DiagnosticCommand"),
                "gcClassHistogram",
                new Object[] {new String[0]},
                new String[] {String[].class.getName()});
    return histogram
        .toString()
        .lines()
        .filter(line -> line.contains(" sun.net.httpserver.HttpConnection "))
        .mapToLong(line -> Long.parseLong(line.strip().split(" +", -1)[1]))
        .sum();
  }
}
