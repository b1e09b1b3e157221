package io.matriarch.cli.command;

import io.matriarch.agent.client.ClusterException;
import io.matriarch.agent.client.Member;
import io.matriarch.agent.input.BoundedBody;
import io.matriarch.agent.rest.SpacedJson;
import io.matriarch.cli.CtlException;
import io.matriarch.cli.cluster.Cluster;
import io.matriarch.cli.config.CtlConfig;
import io.matriarch.cli.config.RestAccess;
import io.matriarch.cli.terminal.Terminal;
import io.matriarch.core.config.Json;
import io.matriarch.core.peer.PeerUrl;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A monitoring plugin: everything goes to standard output, and the exit code is the status. */
@Command(
    name = CheckCommand.NAME,
    description = {
      "Tells whether the cluster would survive the loss of its primary now, and names its risks.",
      "Exits with 0 (OK), 1 (WARNING), 2 (CRITICAL) or 3 (UNKNOWN)."
    })
final class CheckCommand implements Callable<Integer> {
  static final String NAME = "check";

  /** By exit code. */
  private static final List<String> STATES = List.of("OK", "WARNING", "CRITICAL", "UNKNOWN");

  private static final String UNKNOWN = "UNKNOWN";
  private static final String ROUTE = "/ha/check";
  private static final Duration ANSWER_WITHIN = Duration.ofSeconds(10);
  private static final int LONGEST_REPORT_BYTES = 1 << 20;

  private enum Output {
    PRETTY,
    JSON
  }

  private final Session session;

  @Mixin private ClusterOption cluster = new ClusterOption();

  @Option(
      names = {"-f", "--format"},
      paramLabel = "FORMAT",
      description = "pretty or json; by default pretty.")
  private Output output = Output.PRETTY;

  CheckCommand(Session session) {
    this.session = session;
  }

  @Override
  public Integer call() {
    Map<String, Object> report;
    try {
      report = check(session.config());
    } catch (CtlException e) {
      report = unknown(e.getMessage());
    }
    session.terminal().line(output == Output.JSON ? SpacedJson.text(report) : text(report));
    return STATES.indexOf(String.valueOf(report.get("status")));
  }

  /** Prints that no check was made, and returns the exit code for that. */
  static int notMade(Terminal terminal, String why) {
    terminal.line(text(unknown(why)));
    return STATES.indexOf(UNKNOWN);
  }

  /** Without the store's list of members, only the agent of the configuration file is known. */
  private Map<String, Object> check(CtlConfig config) {
    Cluster read;
    try {
      read = cluster.read(session);
    } catch (CtlException unread) {
      String agent =
          config.agent().filter(any -> cluster.isConfigured(session)).orElseThrow(() -> unread);
      return askInstead(agent + ROUTE, config, unread.getMessage());
    }
    return ask(read);
  }

  private static Map<String, Object> askInstead(String url, CtlConfig config, String why) {
    Map<String, Object> report = new LinkedHashMap<>(get(url, config.access()));
    if (!isReport(report, config.scope().orElseThrow())) {
      return unknown(
          "%s; %s gives no report either, so ask another member for GET %s"
              .formatted(why, url, ROUTE));
    }
    List<Object> unchecked = new ArrayList<>(list(report, "not_checked"));
    unchecked.add("the store from here (%s); %s was asked instead".formatted(why, url));
    report.put("not_checked", unchecked);
    return report;
  }

  /** Empty if no JSON object comes in time. The route needs no credentials. */
  private static Map<String, Object> get(String url, RestAccess access) {
    HttpClient.Builder client =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY);
    if (url.startsWith("https:")) {
      client.sslContext(access.tls());
    }
    try {
      HttpRequest request = HttpRequest.newBuilder(PeerUrl.forHttpClient(URI.create(url))).build();
      byte[] body =
          client
              .build()
              .sendAsync(request, BoundedBody.ofAtMost(LONGEST_REPORT_BYTES))
              .orTimeout(ANSWER_WITHIN.toMillis(), TimeUnit.MILLISECONDS)
              .join()
              .body();
      return Json.object(new String(body, StandardCharsets.UTF_8)).orElse(Map.of());
    } catch (UnknownHostException | IllegalArgumentException | CompletionException unanswered) {
      return Map.of();
    }
  }

  private static boolean isReport(Map<String, Object> answer, String scope) {
    return STATES.contains(String.valueOf(answer.get("status")))
        && scope.equals(answer.get("cluster"));
  }

  /** A member that has lost the store cannot judge the election, so the next one is asked. */
  private static Map<String, Object> ask(Cluster cluster) {
    Optional<Map<String, Object>> withoutStore = Optional.empty();
    List<String> failures = new ArrayList<>();
    for (Member member : cluster.leaderFirst()) {
      try {
        Map<String, Object> report = cluster.document(member, ROUTE);
        if (!isReport(report, cluster.name())) {
          failures.add(member.name() + " gives no report (Patroni, an older agent, or too busy)");
        } else if (findings(report).noneMatch(finding -> "store-away".equals(finding.get("id")))) {
          return report;
        } else {
          withoutStore = withoutStore.or(() -> Optional.of(report));
        }
      } catch (ClusterException e) {
        failures.add(member.name() + " does not answer");
      }
    }
    String why = failures.isEmpty() ? "the store lists no member" : String.join("; ", failures);
    return withoutStore.orElseGet(() -> unknown(cluster.name() + " cannot be checked: " + why));
  }

  private static Map<String, Object> unknown(String why) {
    Map<String, Object> report = new LinkedHashMap<>();
    report.put("status", UNKNOWN);
    report.put("verdict", why);
    report.put("findings", List.of());
    return report;
  }

  private static String text(Map<String, Object> report) {
    List<String> lines = new ArrayList<>();
    findings(report)
        .forEach(
            finding -> {
              lines.add(
                  finding.get("status") + " " + finding.get("id") + ": " + finding.get("text"));
              lines.add("  " + finding.get("remedy"));
            });
    list(report, "not_checked").forEach(what -> lines.add("Not checked: " + what + "."));
    String ids =
        findings(report)
            .map(finding -> String.valueOf(finding.get("id")))
            .distinct()
            .collect(Collectors.joining(", "));
    String first =
        "MATRIARCH %s - %s%s%s"
            .formatted(
                report.get("status"),
                report.containsKey("cluster") ? report.get("cluster") + ": " : "",
                report.get("verdict"),
                ids.isEmpty() ? "" : " Findings: " + ids + ".");
    return Stream.concat(
            Stream.of(plain(first) + figures(report)), lines.stream().map(CheckCommand::plain))
        .collect(Collectors.joining("\n"));
  }

  /** The plugin's performance data. */
  private static String figures(Map<String, Object> report) {
    if (report.get("survives") == null) {
      return "";
    }
    String lag = report.get("lag_bytes") instanceof Number bytes ? " lag=" + bytes + "B" : "";
    return " | candidates=" + list(report, "candidates").size() + lag;
  }

  /** A bar would begin performance data, and names come from the store. */
  private static String plain(String line) {
    return line.replace('|', '/').replaceAll("\\p{Cc}+", " ");
  }

  private static Stream<Map<String, Object>> findings(Map<String, Object> report) {
    return list(report, "findings").stream().flatMap(finding -> Json.asObject(finding).stream());
  }

  private static List<Object> list(Map<String, Object> report, String field) {
    return Json.asArray(report.get(field)).orElse(List.of());
  }
}
