package io.matriarch.examples.valkey;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.matriarch.core.api.ServerResource;
import io.matriarch.core.model.Endpoint;
import java.io.IOException;
import java.io.StringReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.Properties;

/** One member's Valkey server. It saves snapshots, because only those keep the offset. */
final class Valkey extends ServerResource {
  private final Path bin;
  private final Path directory;
  private final Endpoint self;

  Valkey(Path bin, Path directory, Endpoint self) {
    super(directory, self);
    this.bin = bin.toAbsolutePath();
    this.directory = directory;
    this.self = self;
  }

  @Override
  protected List<String> command() {
    return List.of(
        bin + "/valkey-server",
        "--bind " + self.host(),
        "--port " + self.port(),
        "--replicaof 127.0.0.1 0", // No server has port 0.
        "--save 60 1",
        "--repl-backlog-ttl 0",
        "--repl-diskless-sync-delay 0");
  }

  @Override
  protected State state(Endpoint server) throws IOException {
    String answer =
        send(server, "MULTI\nINFO replication\nFUNCTION LIST LIBRARYNAME matriarch WITHCODE\nEXEC");
    Properties info = new Properties();
    info.load(new StringReader(answer));
    int port = Integer.parseInt(info.getProperty("master_port", "0"));
    return new State(
        info.getProperty("role").equals("master"),
        answer.lines().filter(line -> line.matches("[0-9 ]+")).findFirst().orElse(""),
        Long.parseLong(info.getProperty("master_repl_offset")),
        port == 0
            ? Optional.empty()
            : Optional.of(new Endpoint(info.getProperty("master_host"), port)),
        "up".equals(info.getProperty("master_link_status")));
  }

  @Override
  protected void acceptWrites(String label) throws IOException {
    if (send(self, "REPLICAOF NO ONE\nINFO replication").contains("repl_backlog_active:0")) {
      // Valkey counts its offset only once somebody has asked for its stream.
      try (Socket socket = open(self, "PSYNC ? -1")) {
        socket.getInputStream().read();
      }
    }
    // Unlike a key, a function outlasts FLUSHALL and eviction.
    String code = "redis.register_function('label', function() return [[\\n" + label + "\\n]] end)";
    send(self, "FUNCTION LOAD REPLACE \"#!lua name=matriarch\\n" + code + "\"");
  }

  @Override
  protected void replicate(Optional<Endpoint> source) throws IOException {
    send(self, "REPLICAOF " + source.map(it -> it.host() + " " + it.port()).orElse("127.0.0.1 0"));
  }

  @Override
  protected void copy(Endpoint source) throws IOException, InterruptedException {
    Path fresh = directory.resolve("fresh.rdb");
    String url = "redis://" + source.host() + ":" + source.port();
    var command = new ProcessBuilder(bin + "/valkey-cli", "-u", url, "--rdb", fresh.toString());
    Process cli = command.redirectErrorStream(true).start();
    try {
      if (cli.waitFor() != 0) {
        throw new IOException(new String(cli.getInputStream().readAllBytes(), UTF_8).strip());
      }
    } finally {
      cli.destroyForcibly();
    }
    Files.move(fresh, directory.resolve("dump.rdb"), StandardCopyOption.ATOMIC_MOVE);
  }

  /** Sends commands, one in a line, and returns all answers. */
  static String send(Endpoint server, String commands) throws IOException {
    try (Socket socket = open(server, commands + "\nQUIT")) {
      String answer = new String(socket.getInputStream().readAllBytes(), UTF_8);
      Optional<String> error = answer.lines().filter(line -> line.startsWith("-")).findFirst();
      if (error.isPresent() || !answer.endsWith("\n+OK\r\n")) {
        throw new IOException(error.orElse("the connection has ended"));
      }
      return answer;
    }
  }

  private static Socket open(Endpoint server, String commands) throws IOException {
    Socket socket = new Socket();
    socket.setSoTimeout(2000);
    socket.connect(new InetSocketAddress(server.host(), server.port()), 2000);
    socket.getOutputStream().write((commands + "\n").getBytes(UTF_8));
    return socket;
  }
}
