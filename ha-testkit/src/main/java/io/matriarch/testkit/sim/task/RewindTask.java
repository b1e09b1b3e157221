package io.matriarch.testkit.sim.task;

import io.matriarch.core.model.ReplicationSource;
import io.matriarch.testkit.sim.postgres.CopyTools;
import java.time.Duration;

/** Undoes what the source never had: stop, crash recovery if needed, then the tool. */
final class RewindTask extends SimTask {
  private final ReplicationSource source;

  RewindTask(long id, TaskEnvironment environment, ReplicationSource source) {
    super(id, environment);
    this.source = source;
  }

  @Override
  public void begin() {
    soon(() -> StopTask.stopFast(this, this::recover));
  }

  private void recover() {
    later(server.unclean() ? pace.crashRecovery() : Duration.ZERO, this::realign);
  }

  private void realign() {
    if (!server.hasData() || server.alive() || environment.serving(source).isEmpty()) {
      failed("cannot realign: the source does not answer");
      return;
    }
    CopyTools.beginRealigning(server);
    later(pace.realigning(), this::finish);
  }

  private void finish() {
    boolean whole =
        !pace.taskFails()
            && !pace.leftoversStarted()
            && environment
                .serving(source)
                .filter(from -> CopyTools.endRealigning(server, from))
                .isPresent();
    if (whole) {
      done();
    } else {
      failed("realigning failed");
      if (pace.leftoversStarted()) {
        server.launchByHand();
      }
    }
  }
}
