package io.matriarch.core.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.matriarch.core.api.SystemTicker;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Ticker;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
@Timeout(60)
class ProcessLeashTest {
  private static final Duration WITHIN = Duration.ofSeconds(20);
  private final Ticker ticker = new SystemTicker();
  private final List<Process> servers = new ArrayList<>();
  @TempDir Path folder;
  private Path pidFile;
  private ProcessLeash leash;

  @BeforeEach
  void begin() throws Exception {
    pidFile = Files.createDirectory(folder.resolve("my data")).resolve("pid");
    leash = new ProcessLeash(pidFile, ticker);
  }

  @AfterEach
  void end() {
    leashes().forEach(ProcessHandle::destroyForcibly);
    servers.forEach(Process::destroyForcibly);
  }

  @Test
  void theServerAndItsChildEndAtTheDeadline() throws Exception {
    Process server = server(pidFile.getParent(), "sleep 100 & echo $!; wait");
    Path child = Path.of("/proc", server.inputReader().readLine(), "cwd");
    MonoTime deadline = guardFor(400);

    server.waitFor();

    assertThat(ticker.now().plus(Duration.ofMillis(30)).hasReached(deadline)).isTrue();
    while (Files.exists(child)) {
      assertThat(ticker.now().isBefore(deadline.plus(WITHIN))).isTrue();
      ServerProcess.pause();
    }
  }

  @Test
  void aWrongPidFileIsRefusedAndItsProcessIsSpared() throws Exception {
    Process stranger = server(folder, "exec sleep 100");
    leash.expectServerWhile(() -> true);

    assertThatThrownBy(() -> guardFor(0)).hasMessageContaining("cannot find the server");
    assertThat(stranger.waitFor(500, TimeUnit.MILLISECONDS)).isFalse();
  }

  @Test
  void aDeadLeashIsReplaced() throws Exception {
    Process server = server(pidFile.getParent(), "exec sleep 100");
    guardFor(100_000);
    ProcessHandle first = leashes().get(0);
    first.destroyForcibly();
    first.onExit().join();

    guardFor(0);

    server.waitFor();
  }

  @Test
  void aLaterNodeInheritsTheDeadlineAndRelievesTheLeash() throws Exception {
    Process server = server(pidFile.getParent(), "exec sleep 100");
    MonoTime deadline = guardFor(100_000);
    ProcessHandle first = leashes().get(0);
    leash.close();
    leash = new ProcessLeash(pidFile, ticker);

    assertThat(deadline.since(leash.inherited(WITHIN).orElseThrow().fenceAt()).toMillis()).isZero();
    leash.free(WITHIN);

    first.onExit().join();
    assertThat(leash.inherited(WITHIN)).isEmpty();
    assertThat(server.isAlive()).isTrue();
  }

  private MonoTime guardFor(long millis) throws Exception {
    MonoTime at = ticker.now().plus(Duration.ofMillis(millis));
    leash.guard(at, at, WITHIN);
    return at;
  }

  private Process server(Path directory, String script) throws Exception {
    Process server = new ProcessBuilder("sh", "-c", script).directory(directory.toFile()).start();
    servers.add(server);
    Files.writeString(pidFile, "" + server.pid());
    return server;
  }

  private List<ProcessHandle> leashes() {
    return ProcessHandle.current()
        .children()
        .filter(it -> it.info().commandLine().orElse("").contains("" + pidFile))
        .toList();
  }
}
