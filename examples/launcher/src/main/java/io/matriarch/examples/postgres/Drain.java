package io.matriarch.examples.postgres;

import io.matriarch.agent.client.ClusterClient;
import io.matriarch.agent.client.ClusterClientBuilder;
import io.matriarch.agent.client.ClusterException;
import io.matriarch.agent.client.ClusterState;
import io.matriarch.agent.client.Member;
import io.matriarch.agent.client.Outcome;
import java.io.PrintStream;
import java.util.Optional;

/** Takes the leadership off a member before its maintenance: {@code Drain API_URL MEMBER}. */
public final class Drain {
  private Drain() {}

  public static void main(String[] arguments) throws ClusterException {
    ClusterClientBuilder api =
        ClusterClient.builder()
            .members(arguments[0])
            .credentials("admin", System.getenv("API_PASSWORD"));
    System.exit(drain(api, arguments[1], System.out) ? 0 : 1);
  }

  static boolean drain(ClusterClientBuilder api, String name, PrintStream out)
      throws ClusterException {
    try (ClusterClient client = api.build()) {
      client.watch(out::println);
      ClusterState cluster = client.read();
      Member member = cluster.member(name).orElseThrow();
      if (!member.isLeader()) {
        return true;
      }
      // The leader chooses, since only it knows who may take over: in synchronous mode, for one.
      Outcome outcome = client.switchover(member.name(), Optional.empty(), Optional.empty());
      out.println(outcome);
      return outcome.isDone();
    }
  }
}
