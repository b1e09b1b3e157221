package io.matriarch.core.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.matriarch.core.api.ConfigHistory.Change;
import io.matriarch.core.api.ConfigHistory.Difference;
import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.Json;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigHistoryTest {
  @Test
  void changesHaveTimeAndDifferencesAndOutliveTheirText() {
    ConfigHistory history =
        seen(0, "{'ttl':30}", "{'ttl':20,'slots':{'keycloak':null}}", "not JSON", "{'ttl':20}");

    assertThat(ConfigHistory.parse(history.toJson()).orElseThrow().changes())
        .containsExactly(
            new Change(at(3), List.of(difference("slots.keycloak", Map.of(), null))),
            new Change(
                at(1),
                List.of(difference("slots.keycloak", null, Map.of()), difference("ttl", 30, 20))));
  }

  @Test
  void aRevertLeavesPauseAndRollingRestartAlone() {
    String now = "{'ttl':20,'rolling_restart':{'id':2}}";
    ConfigHistory history =
        seen(0, "{'ttl':30,'pause':true}", "{'pause':true,'ttl':20}", "{'ttl':20}", now);

    assertThat(history.changes()).hasSize(1);
    assertThat(revert(history, now, 1)).isEqualTo(json("{'ttl':30,'rolling_restart':{'id':2}}"));
  }

  @Test
  void aRevertCountsAChangeThatNoMemberHasSeenYet() {
    ConfigHistory history = seen(0, "{'ttl':30}", "{'ttl':20}");

    assertThat(revert(history, "{'ttl':40}", 1)).isEqualTo(json("{'ttl':20}"));
    assertThat(revert(history, "{'ttl':40}", 2)).isEqualTo(json("{'ttl':30}"));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> revert(history, "{'ttl':40}", 3))
        .withMessage("steps: '3' is not in the history; use 1 to 2");
  }

  @Test
  void aRevertNeitherPromotesNorDemotesASite() {
    ConfigHistory history = seen(0, "{'standby_cluster':{'host':'a'}}", "{}");

    assertThatIllegalArgumentException()
        .isThrownBy(() -> revert(history, "{}", 1))
        .withMessageContaining("demote-cluster");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'password':'%s'",
        "'secrets':{'a':'%s'}",
        "'archive_command':'AWS_SECRET_ACCESS_KEY=%s wal-g wal-push'",
        "'archive_command':'pgbackrest --repo1-cipher-pass %s archive-push'",
        "'restore_command':'curl https://me:%s@host/'",
        "'ssl_passphrase_command':'echo %s'",
        "'pg_hba':['host all all all ldap ldapbindpasswd=%s']"
      })
  void aSecretIsNeitherKeptNorLost(String entry) {
    String first = "{'ttl':30,'a':{" + entry.formatted("first0ne") + "}}";
    String second = first.replace(":30", ":20");
    String third = second.replace("first0ne", "second0ne");
    ConfigHistory history = seen(0, first, second, third);

    assertThat(history.toJson()).doesNotContain("0ne");
    assertThat(history.changes().get(0).differences()).hasSize(1);
    assertThat(revert(seen(0, first, second), second, 1)).isEqualTo(json(first));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> revert(history, third, 1))
        .withMessageContaining("had a secret");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "host all all all radius radiussecrets=\"\"\"a s3cret\"\",\"\"b s3cret\"\"\"",
        "sshpass -p s3cret scp %p backup:wal/%f",
        "curl -T %p -u backup:s3cret https://backup.example/%f",
        "azcopy copy %p 'https://backup.example/%f?sv=1&sig=s3cret'"
      })
  void aSecretInALineIsMaskedAsAWhole(String line) {
    String stored = Json.compact(Map.of("line", line));

    assertThat(ConfigHistory.empty().seen(stored, Instant.EPOCH).toJson()).doesNotContain("s3cret");
  }

  @Test
  void itIsBoundedInCountAndSize() {
    assertThat(seen(0, many("")).changes()).hasSize(20);
    assertThat(seen(0, many("x".repeat(200_000))).toJson().length()).isBetween(1_000_000, 1 << 20);
  }

  @Test
  void membersFillEachOthersGapsWhateverTheirClocksSay() {
    ConfigHistory wasAway = seen(-100, "{'ttl':1}", "{'ttl':3}", "{'ttl':4}");
    ConfigHistory joinedLate = seen(10, "{'ttl':2}", "{'ttl':3}", "{'ttl':4}");

    assertThat(ttls(ConfigHistory.merge(List.of(joinedLate, wasAway, ConfigHistory.empty()))))
        .containsExactly(1, 2, 3, 4);
  }

  @Test
  void aValueThatReturnsIsMergedOncePerChange() {
    ConfigHistory all = seen(0, "{'ttl':1}", "{'ttl':2}", "{'ttl':1}", "{'ttl':2}");

    assertThat(
            ttls(ConfigHistory.merge(List.of(all, seen(1, "{'ttl':2}", "{'ttl':1}", "{'ttl':2}")))))
        .containsExactly(1, 2, 1, 2);
  }

  @Test
  void aLateMemberDoesNotBackdateAValueThatReturns() {
    ConfigHistory all = seen(0, "{'ttl':1}", "{'ttl':2}", "{'ttl':1}", "{'ttl':3}");
    ConfigHistory merged = ConfigHistory.merge(List.of(all, seen(2, "{'ttl':1}", "{'ttl':3}")));

    assertThat(merged.versions()).isEqualTo(all.versions());
  }

  @Test
  void aRevertDoesNotRestoreAValueThatWasTakenBack() {
    String form = "{'postgresql':{'parameters':{'shared_buffers':'%s','work_mem':%d}}%s}";
    String run = ",'rolling_restart':{'state':'failed','taken_back':{'shared_buffers':'9TB'}}";
    String good = form.formatted("1GB", 64, "");
    String bad = form.formatted("9TB", 128, "");
    String back = form.formatted("1GB", 128, run);
    ConfigHistory kept = ConfigHistory.parse(seen(0, good, bad, back).toJson()).orElseThrow();
    String flushed = back.replace(run, "");
    ConfigHistory merged = ConfigHistory.merge(List.of(seen(0, good, bad, flushed), kept));

    assertThatThrownBy(() -> revert(merged, flushed, 1))
        .hasMessageContainingAll("shared_buffers: '9TB'", "go back 2 steps");
    assertThat(revert(merged, flushed, 2)).isEqualTo(json(good));
    assertThat(revert(merged, form.formatted("2GB", 128, run), 1)).isEqualTo(json(back));
  }

  private static String[] many(String filling) {
    return IntStream.range(0, 30)
        .mapToObj(number -> "{'ttl':%d,'a':'%s'}".formatted(number, filling))
        .toArray(String[]::new);
  }

  private static List<Object> ttls(ConfigHistory history) {
    return history.versions().stream().map(version -> version.document().get("ttl")).toList();
  }

  /** One document a second. */
  private static ConfigHistory seen(int from, String... documents) {
    ConfigHistory history = ConfigHistory.empty();
    for (int i = 0; i < documents.length; i++) {
      history = history.seen(documents[i].replace('\'', '"'), at(from + i));
    }
    return history;
  }

  private static Map<String, Object> revert(ConfigHistory history, String stored, int steps) {
    return history.revert(ClusterConfig.parse(stored.replace('\'', '"')), steps).after();
  }

  private static Difference difference(String key, Object before, Object after) {
    return new Difference(key, Optional.ofNullable(before), Optional.ofNullable(after));
  }

  private static Instant at(int second) {
    return Instant.parse("2030-01-01T00:00:00Z").plusSeconds(second);
  }

  private static Map<String, Object> json(String text) {
    return Json.object(text.replace('\'', '"')).orElseThrow();
  }
}
