package io.matriarch.core.internal.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.config.Timing;
import io.matriarch.core.internal.state.ElectionPolicy;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class MemberAnnouncerTest {
  @Test
  void aParticipantsRecordIsRenewedWellBeforeItExpires() {
    for (int ttl : new int[] {3, 9, 30, 3600}) {
      Timing timing = ElectionPolicy.of(Duration.ofSeconds(ttl), Duration.ZERO).timing();
      assertThat(MemberAnnouncer.interval(timing, false)).hasSeconds(ttl * 2L / 3);
    }
  }
}
