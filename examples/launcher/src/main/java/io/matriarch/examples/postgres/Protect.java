package io.matriarch.examples.postgres;

import io.matriarch.agent.client.ClusterClient;
import io.matriarch.agent.client.Outcome;
import io.matriarch.core.config.SynchronousReplication;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Has a cluster of {@code matriarch init} acknowledge no commit without a standby: {@code Protect
 * https://HOST:8008}, with {@code ca.crt} in the folder and the API's password in {@code
 * API_PASSWORD}.
 */
public final class Protect {
  private Protect() {}

  public static void main(String[] arguments) throws Exception {
    try (ClusterClient client =
        ClusterClient.builder()
            .members(arguments[0])
            .trust(Path.of("ca.crt"))
            .credentials("operator", System.getenv("API_PASSWORD"))
            .build()) {
      protect(client, System.out);
    }
  }

  static void protect(ClusterClient client, PrintStream out) throws Exception {
    var strict = SynchronousReplication.quorum(1).withStrict(true);
    client.watchDurability(now -> out.println("commits: " + now));
    Outcome stored = client.setSynchronousReplication(strict);
    stored.notes().forEach(out::println);
    if (!stored.isDone()) {
      throw new IllegalStateException(stored.toString());
    }
    client.awaitSynchronousReplication(strict, Duration.ofMinutes(1));
    out.println("no commit is acknowledged without a standby");
  }
}
