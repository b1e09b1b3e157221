package io.matriarch.core.internal.sync;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.config.Json;
import io.matriarch.core.model.Epochs.Opening;
import io.matriarch.core.model.Position;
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
  private static final Sync OPEN =
      sync(Optional.of(new Opening(5, new Position(3, 5_000_000_000L))), true);

  @Test
  void anEpochIsReadAsItWasWritten() {
    for (Sync sync : List.of(OPEN, sync(OPEN.opening(), false), sync(Optional.empty(), false))) {
      assertThat(SyncCodec.decode(SyncCodec.encode(sync))).contains(sync);
    }
  }

  @Test
  void theElectedCopyIsReadAsItWasWritten() {
    Epoch epoch =
        new Epoch(
            7,
            OPEN.opening(),
            false,
            OPEN.epoch().orElseThrow().copies(),
            Optional.of(new Position(5, 5_000_000_120L)),
            Optional.of(new Position(3, 5_000_000_200L)),
            Optional.of(new Position(3, 5_000_000_300L)));
    Sync sync = new Sync("a", List.of("b", "c"), 1, Optional.of(epoch));
    assertThat(SyncCodec.decode(SyncCodec.encode(sync))).contains(sync);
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
    assertThat(SyncCodec.decode(Json.compact(fields))).contains(OPEN);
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
    return new TreeMap<>(Json.object(SyncCodec.encode(OPEN)).orElseThrow());
  }

  private static Sync sync(Optional<Opening> opening, boolean open) {
    Epoch epoch = new Epoch(7, opening, open, new TreeMap<>(Map.of("a", "1f", "b", "2e", "c", "")));
    return new Sync("a", List.of("b", "c"), 1, Optional.of(epoch));
  }
}
