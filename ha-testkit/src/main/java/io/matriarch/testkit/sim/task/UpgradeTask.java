package io.matriarch.testkit.sim.task;

import io.matriarch.core.internal.plan.TaskSpec;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.resource.UpgradeMark.Stage;
import io.matriarch.testkit.sim.postgres.SimPostgres;
import io.matriarch.testkit.sim.postgres.UpgradeFolder;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** One step of a major upgrade. Each takes a while, and may fail halfway. */
final class UpgradeTask extends SimTask {

  private static final Duration CONVERSION = Duration.ofSeconds(4);

  private final TaskSpec.Upgrade spec;
  private final UpgradeFolder folder;
  private final long run;

  UpgradeTask(long id, TaskEnvironment environment, TaskSpec.Upgrade spec) {
    super(id, environment);
    this.spec = spec;
    this.folder = server.upgrade();
    this.run = spec.order().run();
  }

  @Override
  public void begin() {
    switch (spec.work()) {
      case STOP_AT_END ->
          soon(
              () ->
                  StopTask.stopFast(
                      this, () -> complete(this::isAtEnd, () -> folder.reach(run, Stage.HELD))));
      case CONVERT -> {
        folder.reach(run, Stage.HELD);
        later(CONVERSION, () -> complete(this::isAtEnd, () -> folder.convert(run)));
      }
      case RECEIVE ->
          complete(() -> sender().isPresent(), () -> folder.receive(run, sender().orElseThrow()));
      case HOLD, REPLAY, PROMOTE -> failed("the simulator has no backups");
      case ACTIVATE -> {
        folder.reach(run, Stage.ACTIVATING);
        server.waitFor(spec.standbys());
        complete(() -> !server.alive(), () -> folder.activate(run));
      }
      case UNDO, GO_BACK ->
          complete(
              () -> !folder.isAt(Stage.ACTIVATING) && !folder.isAt(Stage.ACTIVE), folder::remove);
      case FINISH -> complete(() -> true, folder::remove);
    }
  }

  private void complete(BooleanSupplier possible, Runnable effect) {
    later(
        pace.start(),
        () -> {
          if (!possible.getAsBoolean() || !server.accessible() || pace.taskFails()) {
            failed(spec.label() + " failed");
          } else {
            effect.run();
            done();
          }
        });
  }

  private boolean isAtEnd() {
    return !server.alive()
        && !server.unclean()
        && server.wal().filter(wal -> wal.end() == spec.end().bytes()).isPresent();
  }

  private Optional<UpgradeFolder> sender() {
    return spec.sender()
        .flatMap(MemberRecord::asSource)
        .flatMap(environment.neighbours()::at)
        .filter(leader -> environment.network().connected(leader.host(), server.host()))
        .map(SimPostgres::upgrade)
        .filter(theirs -> theirs.isAt(Stage.CONVERTED));
  }
}
