package io.matriarch.core.internal.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.internal.state.StoreState.Purpose;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.MonoTime;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class StoreStateTest {
  private static final MonoTime START = new MonoTime(1_000_000_000_000L);

  /** A hint had the view read before the write's answer was taken in. */
  @Test
  void aViewThatMayLackAnOwnWriteIsReadAgainAtOnce() {
    StoreState written =
        StoreState.unknown(START)
            .writing(new InFlight(1, at(1000)), Purpose.DOCUMENT)
            .writeEnded(at(10));

    StoreState seen = written.seen(ClusterView.empty(at(9)), at(12), Instant.EPOCH);

    assertThat(seen.showsOwnWrites()).isFalse();
    assertThat(seen.readAt()).isEqualTo(MonoTime.MIN);
    assertThat(seen.seen(ClusterView.empty(at(13)), at(15), Instant.EPOCH).readAt())
        .isEqualTo(at(15));
  }

  @Test
  void failuresThatAreFarApartAreNoSeries() {
    StoreState twice = failedAt(300, failedAt(100, StoreState.unknown(START)));
    assertThat(twice.writesFailedFor()).isEqualTo(Duration.ofMillis(200));
    assertThat(twice.noDocumentBefore()).isEqualTo(at(500));

    assertThat(failedAt(60_000, twice).writesFailedFor()).isZero();
  }

  private static StoreState failedAt(long millis, StoreState before) {
    return before
        .withWrites(before.writes().asked(at(millis), at(millis + 1000)))
        .writing(new InFlight(1, at(millis + 1000)), Purpose.DOCUMENT)
        .writeFailed(at(millis));
  }

  private static MonoTime at(long millis) {
    return START.plus(Duration.ofMillis(millis));
  }
}
