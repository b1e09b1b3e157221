package io.matriarch.server.setup;

import io.matriarch.agent.config.HostPort;
import io.matriarch.postgres.os.ProcessFiles;
import io.matriarch.server.store.Disk;
import io.matriarch.server.store.LocalNode;
import io.matriarch.server.store.OwnStore;
import io.matriarch.server.store.Refusal;
import io.matriarch.server.store.StoreStatus;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/**
 * Where a node's files are, and how its two services run: by systemd, or else in the background.
 */
final class Machine {
  static final String AGENT = "matriarch";
  static final String STORE = "matriarch-store";

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "keep all of the node's files here, and use no systemd")
  Optional<Path> dir = Optional.empty();

  private Path place(String inDir, String usual) {
    return dir.map(path -> path.toAbsolutePath().normalize().resolve(inDir)).orElse(Path.of(usual));
  }

  Path file() {
    return place("matriarch.yml", "/etc/matriarch.yml");
  }

  Path keysDir() {
    return place("keys", "/etc/matriarch");
  }

  Path database(String name) {
    return place("data", "/var/lib/postgresql/" + name);
  }

  OwnStore store(HostPort listen) {
    return new OwnStore(listen, place("store", "/var/lib/matriarch-store"), keysDir());
  }

  LocalNode node() {
    return LocalNode.read(file());
  }

  String ctl() {
    return dir.isPresent() ? "matriarchctl -c " + file() : "matriarchctl";
  }

  void requireUsable() {
    if (dir.isEmpty() && !ProcessFiles.isRoot()) {
      throw new Refusal(
          "only root can set up "
              + file()
              + " and the services; run this as root, or name a --dir of your own");
    }
    // ZooKeeper reads its settings in another encoding than it writes them.
    if (!file().toString().matches("[ -~&&[^\\\\]]+")) {
      throw new Refusal(
          "--dir: '"
              + file().getParent()
              + "' has a backslash or a letter beyond ASCII; choose another");
    }
  }

  /** Makes the directories, and the services' user on a witness that lacks it. */
  void prepare(OwnStore store) throws IOException, InterruptedException {
    if (dir.isEmpty()) {
      Programs.run(
          "sh",
          "-c",
          "PATH=$PATH:/usr/sbin; id postgres >/dev/null 2>&1 || { groupadd -fr postgres && useradd -r -g postgres -d /var/lib/postgresql postgres; }");
    }
    // A directory with other things in it is not given away.
    if (dir.isPresent() && Disk.names(file().getParent()).isEmpty()) {
      Disk.directory(file().getParent());
      Disk.own(file().getParent());
    }
    for (Path directory : List.of(store.keysDir(), store.dataDir())) {
      Disk.directory(directory);
      Disk.own(directory.toRealPath());
    }
  }

  boolean usesSystemd() {
    return dir.isEmpty() && Files.isDirectory(Path.of("/run/systemd/system"));
  }

  /** Where the service's log is, for messages. */
  String log(String service) {
    return usesSystemd()
        ? "journalctl -u " + service
        : place(service + ".log", "/var/log/" + service + ".log").toString();
  }

  private List<String> arguments(String service) {
    return service.equals(AGENT)
        ? List.of(file().toString())
        : dir.isEmpty()
            ? List.of("store", "run")
            : List.of("store", "run", "--dir", file().getParent().toString());
  }

  /** The commands that run the node, for messages. */
  String commands(LocalNode node) {
    return (node.isWitness() ? Stream.of(STORE) : Stream.of(STORE, AGENT))
        .map(service -> "  matriarch --supervise " + String.join(" ", arguments(service)))
        .collect(Collectors.joining("\n"));
  }

  private Path pidFile(String service) {
    return place(service + ".pid", "/run/" + service + ".pid");
  }

  /** The number in the file counts only if that process has the service's command line. */
  private Optional<ProcessHandle> process(String service) throws IOException {
    String pid = Disk.read(pidFile(service)).strip();
    String ending = "--supervise\0" + String.join("\0", arguments(service)) + "\0";
    return pid.matches("\\d+") && Disk.read(Path.of("/proc", pid, "cmdline")).endsWith(ending)
        ? ProcessHandle.of(Long.parseLong(pid))
        : Optional.empty();
  }

  private void start(String service) throws IOException, InterruptedException {
    if (usesSystemd()) {
      try {
        Programs.run("systemctl", "enable", "--now", service);
      } catch (Refusal failed) {
        throw new Refusal(
            failed.getMessage() + "; see " + log(service) + ", and repeat this command");
      }
    } else if (process(service).isEmpty()) {
      List<String> command =
          new ArrayList<>(
              List.of(
                  "setsid",
                  "sh",
                  "-c",
                  "rm -f \"$0\" && set -C && echo $$ >\"$0\" && exec \"$@\"",
                  pidFile(service).toString(),
                  Programs.own("matriarch"),
                  "--supervise"));
      command.addAll(arguments(service));
      ProcessBuilder builder =
          new ProcessBuilder(command)
              .directory(new File("/"))
              .redirectInput(new File("/dev/null"))
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(new File(log(service))));
      builder
          .environment()
          .keySet()
          .removeIf(name -> name.matches(Join.VARIABLE + "|PG[A-Z]+|PATRONI_.*"));
      builder.start();
    }
  }

  void stopStore() throws IOException, InterruptedException {
    if (usesSystemd()) {
      Programs.run("systemctl", "stop", STORE);
    } else {
      process(STORE).ifPresent(ProcessHandle::destroy);
      Console.await(
          () -> process(STORE).map(left -> "process " + left.pid() + " still runs"),
          "kill it, and repeat this command");
    }
  }

  /** Starts the store's server unless it runs, and waits until it has caught up. */
  void startStore(OwnStore store) throws IOException, InterruptedException {
    Console.say("Starting the store");
    start(STORE);
    Console.await(
        () -> {
          Optional<StoreStatus> status = StoreStatus.of(store.listen(), store.keys());
          return status.isEmpty()
              ? Optional.of("its server does not answer yet")
              : status.filter(it -> !it.serves()).map(it -> "its server looks for the others");
        },
        "open the ports %d to %d between all nodes, see %s, and repeat this command"
            .formatted(
                store.listen().port(), store.listen().port() + OwnStore.PORTS - 1, log(STORE)));
  }

  void startAgent(LocalNode node) throws IOException, InterruptedException {
    if (usesSystemd() && !node.database().getParent().equals(Path.of("/var/lib/postgresql"))) {
      // Without its volume the node would look empty, and clone onto the disk beneath.
      Path folder = Files.createDirectories(Path.of("/etc/systemd/system/matriarch.service.d"));
      Files.writeString(
          folder.resolve("volume.conf"),
          "[Unit]\nRequiresMountsFor=\"" + node.database().toString().replace("%", "%%") + "\"\n");
    }
    start(AGENT);
  }

  /** Waits until the node is the primary, or streams from it. */
  void awaitDatabase(LocalNode node) throws IOException, InterruptedException {
    AgentState agent = new AgentState(node);
    Console.await(
        agent::progress, "see " + ctl() + " why, and " + log(AGENT) + "; then repeat this command");
  }

  void warnOfReboot(LocalNode node) {
    if (!usesSystemd()) {
      Console.say(
          "The node runs in the background, with its process ids in "
              + pidFile("matriarch*")
              + ". After a reboot, start:\n"
              + commands(node));
    }
  }
}
