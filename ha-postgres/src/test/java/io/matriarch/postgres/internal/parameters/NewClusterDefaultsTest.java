package io.matriarch.postgres.internal.parameters;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.Json;
import io.matriarch.core.config.Timing;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NewClusterDefaultsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"failsafe_mode": true} | 10 |  2 |  3
          {"ttl": 30}             | 30 | 10 | 10
          {"retry_timeout": 8}    | 30 | 10 |  8
          {"loop_wait": 5}        | 30 |  5 | 10
          {"ttl": 15}             | 15 |  2 |  3
          """)
  void aNewClusterGetsAShortTtlUnlessTheUserHasChosenItsTiming(
      String given, int ttl, int loopWait, int retryTimeout) {
    Map<String, Object> dynamic = new LinkedHashMap<>(Json.object(given).orElseThrow());
    NewClusterDefaults.complete(dynamic);
    var parsed = ClusterConfig.parse(Json.compact(dynamic));
    assertThat(parsed.problems()).isEmpty();
    assertThat(parsed.timing())
        .isEqualTo(
            new Timing(
                Duration.ofSeconds(ttl),
                Duration.ofSeconds(loopWait),
                Duration.ofSeconds(retryTimeout)));
  }
}
