package io.matriarch.core.internal.sync;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.config.Json;
import io.matriarch.core.wire.SyncCodec;
import io.matriarch.core.wire.SyncCodec.Epoch;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SyncCodecEpochTest {
  private static final Sync RANKED = sync("1f-1", Map.of("1/0/", 1L), "1/0/@5000000000");

  @Test
  void anEpochIsReadAsItWasWritten() {
    for (Sync sync : List.of(RANKED, sync("1f-1", Map.of(), ""), sync("", Map.of(), ""))) {
      assertThat(SyncCodec.decode(SyncCodec.encode(sync))).contains(sync);
    }
  }

  @Test
  void theFieldsOfAnEarlyBuildAreIgnored() {
    String stored =
        """
        {"leader": "a", "quorum": 1, "sync_standby": "b,c", "epoch": {
          "leader": "a", "number": 7, "copies": {"a": "1f", "b": "2e", "c": ""}, "open": true,
          "opening": [5, 3, 5000000000], "elected": [5, 120], "forced": [3, 200], "led": [3, 300]}}
        """;
    assertThat(SyncCodec.decode(stored)).contains(sync("", Map.of(), ""));
  }

  @Test
  void aDocumentWithoutAnEpochIsWrittenAsPatroniDoes() {
    assertThat(SyncCodec.encode(new Sync("a", List.of("c", "b"), 1)))
        .isEqualTo("{\"leader\":\"a\",\"quorum\":1,\"sync_standby\":\"b,c\"}");
  }

  /** Annotations on Kubernetes hold only text. */
  @Test
  void anEpochIsAlsoReadFromText() {
    Map<String, Object> fields = fields();
    fields.put("epoch", Json.compact(Json.asObject(fields.get("epoch")).orElseThrow()));
    assertThat(SyncCodec.decode(Json.compact(fields))).contains(RANKED);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "leader | d",
        "sync_standby | b",
        "sync_standby | b,d",
        "sync_standby | b,c,d",
        "epoch | {"
      })
  void anEpochBesideOtherNamesOrUnreadableIsLeftOut(String field, String value) {
    Map<String, Object> fields = fields();
    fields.put(field, value);
    assertThat(SyncCodec.decode(Json.compact(fields)).orElseThrow().epoch()).isEmpty();
  }

  private static Map<String, Object> fields() {
    return new TreeMap<>(Json.object(SyncCodec.encode(RANKED)).orElseThrow());
  }

  private static Sync sync(String series, Map<String, Long> adopted, String end) {
    Epoch epoch =
        new Epoch(7, new TreeMap<>(Map.of("a", "1f", "b", "2e", "c", "")), series, adopted, end);
    return new Sync("a", List.of("b", "c"), 1, Optional.of(epoch));
  }
}
