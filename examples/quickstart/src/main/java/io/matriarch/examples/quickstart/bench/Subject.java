package io.matriarch.examples.quickstart.bench;

import io.matriarch.examples.quickstart.cluster.AgentProgram;
import io.matriarch.examples.quickstart.cluster.DataOwner;
import io.matriarch.examples.quickstart.cluster.StoreKind;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Whose cluster is measured, and on which store: one column of the report.
 *
 * @param title with the versions that ran
 * @param patroni its program; empty for our own agent
 */
record Subject(String title, StoreKind store, Optional<AgentProgram> patroni) {
  static Subject ours(StoreKind store) throws IOException {
    return new Subject(store.title() + " " + store.version(), store, Optional.empty());
  }

  /** Patroni on etcd, if {@code ./verify} has fetched it. */
  static Optional<Subject> findPatroni() throws IOException {
    Optional<Path> found =
        Stream.concat(
                Stream.ofNullable(System.getenv("MATRIARCH_CACHE")),
                Stream.of(
                    "/var/cache/matriarch", System.getProperty("user.home") + "/.cache/matriarch"))
            .map(cache -> Path.of(cache, "patroni-4.1", "bin", "patroni"))
            .filter(Files::isExecutable)
            .findFirst();
    if (found.isEmpty()) {
      return Optional.empty();
    }
    Process asked = new ProcessBuilder(found.get().toString(), "--version").start();
    String version =
        new String(asked.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
            .replace("patroni", "")
            .strip();
    List<String> command = new ArrayList<>(DataOwner.ofThisProcess().prefix());
    command.add(found.get().toString());
    return Optional.of(
        new Subject(
            "Patroni " + version + " on etcd",
            StoreKind.ETCD,
            Optional.of(new AgentProgram(command))));
  }
}
