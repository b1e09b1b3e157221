package io.matriarch.dcs.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ServerStatesTest {
  @Test
  void aServerIsSilentOnlyBesideOneThatAnswersPromptly() {
    CompletableFuture<String> late = new CompletableFuture<>();
    CompletableFuture<String> prompt = CompletableFuture.completedFuture("status");
    assertThat(ServerStates.silenceTells(List.of(late, prompt), Duration.ZERO).join()).isTrue();
    assertThat(ServerStates.silenceTells(List.of(late, late), Duration.ZERO).join()).isFalse();
  }
}
