package io.matriarch.agent.check;

import io.matriarch.core.model.NodeName;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The result of a check.
 *
 * @param findings the worst first
 */
public record Report(Observations seen, Forecast forecast, List<Finding> findings) {

  /** {@return the judgement of what was seen} */
  public static Report of(Observations seen) {
    Forecast forecast = new Forecast(seen);
    return new Report(seen, forecast, Risks.find(seen, forecast));
  }

  /** {@return the status of the worst finding} */
  public Finding.Status status() {
    return findings.isEmpty() ? Finding.Status.OK : findings.get(0).status();
  }

  /** {@return the fields of {@code GET /ha/check} that follow the names of cluster and node} */
  public Map<String, Object> document() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("status", status().name());
    json.put("verdict", forecast.verdict());
    json.put("leader", seen.leaderName().map(NodeName::value).orElse(null));
    json.put("survives", forecast.survives().orElse(null));
    json.put("candidates", forecast.candidates().stream().map(one -> one.name().value()).toList());
    json.put("loses_commits", forecast.losesCommits().orElse(null));
    json.put("lag_bytes", forecast.lagBytes().orElse(null));
    json.put("members", forecast.chances().stream().map(Report::member).toList());
    json.put("findings", findings.stream().map(Report::finding).toList());
    boolean untold = seen.store().filter(servers -> servers.count() == 0).isPresent();
    json.put(
        "not_checked",
        untold ? List.of("the store's servers, of which this store tells nothing") : List.of());
    return json;
  }

  private static Map<String, Object> member(Forecast.Chance chance) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("name", chance.member().name().value());
    json.put("can_take_over", chance.can().orElse(null));
    json.put("reason", chance.is(true) ? null : chance.reason());
    return json;
  }

  private static Map<String, Object> finding(Finding finding) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("id", finding.id());
    json.put("status", finding.status().name());
    json.put("members", finding.members());
    json.put("text", finding.text());
    json.put("remedy", finding.remedy());
    return json;
  }
}
