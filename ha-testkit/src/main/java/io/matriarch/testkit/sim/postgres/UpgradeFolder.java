package io.matriarch.testkit.sim.postgres;

import io.matriarch.core.resource.UpgradeMark;
import io.matriarch.core.resource.UpgradeMark.Stage;
import java.util.Map;
import java.util.Optional;

/** What a major upgrade keeps beside a server's data. Survives any crash. */
public final class UpgradeFolder {

  private final SimPostgres server;
  private Optional<UpgradeMark> mark = Optional.empty();
  private DataFolder converted = DataFolder.EMPTY;

  UpgradeFolder(SimPostgres server) {
    this.server = server;
  }

  public Optional<UpgradeMark> mark() {
    return mark;
  }

  public boolean isAt(Stage stage) {
    return mark.filter(own -> own.stage() == stage).isPresent();
  }

  public void reach(long run, Stage stage) {
    mark = Optional.of(new UpgradeMark(run, stage, converted.systemId()));
  }

  public void convert(long run) {
    Wal old = server.wal().orElseThrow();
    converted =
        DataFolder.created(server.systemId() + "8")
            .clean(true)
            .with(new Wal(Branch.upgraded(old), old.end() + Wal.FIRST_END));
    reach(run, Stage.CONVERTED);
  }

  public void receive(long run, UpgradeFolder leader) {
    converted = DataFolder.copyOf(leader.converted);
    reach(run, Stage.CONVERTED);
  }

  public void activate(long run) {
    reach(run, Stage.ACTIVE);
    server.replaceData(converted);
  }

  public void remove() {
    mark = Optional.empty();
    converted = DataFolder.EMPTY;
  }

  Map<String, Object> attributes() {
    return mark.isEmpty() ? Map.of() : Map.of(UpgradeMark.ATTRIBUTE, mark.get().text());
  }
}
