package io.matriarch.core.internal.recording;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.internal.event.ResourceEvent;
import io.matriarch.core.model.MemberTls;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.ResourceReport.DataState;
import io.matriarch.core.resource.ResourceReport.RunPhase;
import io.matriarch.core.wire.TlsCodec;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class EncryptedKeyTest {
  @Test
  void aRecordingOmitsTheEncryptedKeyOfTheCa() {
    ResourceReport report =
        ResourceReport.builder(DataState.PRESENT, RunPhase.RUNNING, Role.PRIMARY)
            .attribute(ResourceReport.TLS, TlsCodec.encode(new MemberTls("public", "hidden", true)))
            .build();
    ResourceEvent event = new ResourceEvent.Reported(1, MonoTime.MAX, report);

    String line =
        RecordingFormat.write(
            new Line.Taken(MonoTime.MAX, Instant.EPOCH, event, Optional.empty(), List.of()));

    assertThat(line).contains("public").doesNotContain("hidden");
    assertThat(RecordingFormat.write(RecordingFormat.read(line))).isEqualTo(line);
  }
}
