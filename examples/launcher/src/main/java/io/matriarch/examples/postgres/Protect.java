package io.matriarch.examples.postgres;

import io.matriarch.agent.client.ClusterClient;
import io.matriarch.agent.client.Outcome;
import io.matriarch.core.config.SynchronousReplication;
import java.io.PrintStream;
import java.time.Duration;

/** Has a running cluster acknowledge no commit without a standby: {@code Protect API_URL}. */
public final class Protect {
  private Protect() {}

  public static void main(String[] arguments) throws Exception {
    protect(arguments[0], System.out);
  }

  static void protect(String api, PrintStream out) throws Exception {
    var strict = SynchronousReplication.quorum(1).withStrict(true);
    try (ClusterClient client = ClusterClient.builder().members(api).build()) {
      client.watchDurability(now -> out.println("commits: " + now));
      Outcome stored = client.setSynchronousReplication(strict);
      if (!stored.isDone()) {
        throw new IllegalStateException(stored.toString());
      }
      client.awaitSynchronousReplication(strict, Duration.ofMinutes(1));
      out.println("no commit is acknowledged without a standby");
    }
  }
}
