package com.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.api.LeaderElection;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.test.context.ActiveProfiles;

@SpringBootTest(
    webEnvironment = SpringBootTest.WebEnvironment.NONE,
    properties = {
      "matriarch.store.type=memory",
      "matriarch.elections.report.ttl=5m",
      "matriarch.datasource.members=",
      "matriarch.datasource.cluster=none"
    })
@ActiveProfiles("reports")
@ExtendWith(OutputCaptureExtension.class)
class ReportServiceTest {
  @Test
  void reportsAreWrittenWhileItLeads(@Autowired LeaderElection election, CapturedOutput log) {
    await().atMost(Duration.ofMinutes(5)).until(() -> log.getOut().contains("report written"));
    assertThat(log).contains("in term " + election.permit().orElseThrow().term());

    election.close();

    assertThat(log).contains("no more reports: CLOSED");
  }
}
