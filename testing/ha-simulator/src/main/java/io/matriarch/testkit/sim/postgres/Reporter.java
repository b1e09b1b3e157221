package io.matriarch.testkit.sim.postgres;

import io.matriarch.core.model.Role;
import io.matriarch.core.resource.Confirmations;
import io.matriarch.core.resource.Divergence;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.ResourceReport.DataState;
import io.matriarch.core.resource.ResourceReport.HistoryEntry;
import io.matriarch.core.resource.ResourceReport.RunPhase;
import io.matriarch.core.resource.ResourceReportBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/** What an agent finds when it looks at a server. */
public final class Reporter {
  private Reporter() {}

  /**
   * @param known the process was seen before: whoever has never seen it cannot find it while its
   *     folder is away
   */
  public static ResourceReport report(SimPostgres server, boolean known) {

    ResourceReport report = found(server, known);
    return server.hangs() && server.accessible() ? report.hung("it stands still") : report;
  }

  private static ResourceReport found(SimPostgres server, boolean known) {
    if (!server.accessible()) {
      return server.alive() && known ? unseen() : inaccessible();
    }
    if (server.upgrade().isRestoring()) {
      return bare(
          DataState.PRESENT,
          RunPhase.STOPPED,
          Role.REPLICA,
          "the data are being restored",
          server.upgrade().attributes());
    }
    DataFolder data = server.data();
    boolean replica = data.standby();
    Optional<Wal> wal = data.wal();
    OptionalLong end =
        replica && wal.isPresent() ? OptionalLong.of(wal.get().end()) : OptionalLong.empty();
    ResourceReportBuilder report =
        ResourceReport.builder(
                wal.isPresent() ? DataState.PRESENT : DataState.EMPTY,
                (server.silent() || server.suspended()) && server.alive()
                    ? RunPhase.UNRESPONSIVE
                    : phase(server.phase()),
                wal.isEmpty() ? Role.UNINITIALIZED : replica ? Role.REPLICA : Role.PRIMARY)
            .identity(wal.map(any -> data.systemId()))
            .received(
                server.receiver().hasReceived() ? end : OptionalLong.empty(),
                end.isPresent() ? OptionalLong.of(server.replay().end()) : end)
            .cleanShutdown(!server.alive() && data.clean())
            .checkpointPending(server.checkpointPending())
            .realignPossible(server.rewinds() && !data.broken())
            .spoiled(data.broken())
            .epochs(data.epochs());
    wal.ifPresent(log -> report.position(log.position()).history(history(log)));
    server.receiver().followed().ifPresent(source -> report.following(source.address(), false));
    if (server.streaming()) {
      report.streaming(true).replicationState("streaming");
    }
    if (server.phase() == ServerPhase.RUNNING) {
      report.confirmations(
          new Confirmations(
              server.standbys(),
              server.confirmed(),
              server.confirmed(),
              new TreeMap<>(),
              true,
              server.hasWaitingCommits()));
    }
    addAttributes(report, server);
    return report.build();
  }

  private static void addAttributes(ResourceReportBuilder report, SimPostgres server) {
    report
        .attributes(server.upgrade().attributes())
        .stopping(
            server.phase() == ServerPhase.STOPPING && !server.writable() && !server.suspended())
        .atEnd(
            server.phase() == ServerPhase.RUNNING
                && server.standby()
                && server.receiver().source().isEmpty()
                && !server.replay().behind())
        .promoting(server.promoting());
    if ((server.phase() == ServerPhase.STOPPED || server.phase() == ServerPhase.STARTING)
        && server.hasCrashedAsPrimary()) {
      // The estimate may err either way, so it is independent of the time that is drawn.
      report.longRecovery(server.wal().orElseThrow().end() % 3 != 0);
    }
  }

  /** It goes on, and what it is now cannot be told: the worst is said. */
  private static ResourceReport unseen() {
    return bare(DataState.PRESENT, RunPhase.UNRESPONSIVE, Role.PRIMARY);
  }

  private static ResourceReport inaccessible() {
    return bare(DataState.INACCESSIBLE, RunPhase.STOPPED, Role.UNINITIALIZED);
  }

  private static ResourceReport bare(DataState state, RunPhase phase, Role role) {
    return bare(state, phase, role, "the volume is gone", Map.of());
  }

  private static ResourceReport bare(
      DataState state, RunPhase phase, Role role, String problem, Map<String, Object> attributes) {
    return ResourceReport.builder(state, phase, role)
        .problem(problem)
        .identity(Optional.empty())
        .attributes(attributes)
        .build();
  }

  private static RunPhase phase(ServerPhase phase) {
    return switch (phase) {
      case STOPPED -> RunPhase.STOPPED;
      case STARTING -> RunPhase.STARTING;
      case RUNNING -> RunPhase.RUNNING;
      case STOPPING, DYING -> RunPhase.UNRESPONSIVE;
    };
  }

  static List<HistoryEntry> history(Wal wal) {
    List<HistoryEntry> entries = new ArrayList<>();
    for (Branch b = wal.branch(); b.timeline() > 1; b = b.parent().get()) {
      if (b.parent().get().timeline() == b.timeline()) {
        continue;
      }
      entries.add(
          0,
          new HistoryEntry(
              b.parent().get().timeline(),
              b.forkedAt(),
              "no recovery target specified",
              "2020-01-01T00:00:00+00:00",
              b.stamp()));
    }
    return entries;
  }

  /** How the server's log stands to that of a source which was reached; only a primary can tell. */
  public static Divergence compare(SimPostgres server, SimPostgres source) {
    Optional<Wal> own = server.wal();
    Optional<Wal> other = source.wal();
    DataFolder data = server.data();
    boolean comparable =
        own.isPresent()
            && other.isPresent()
            && !source.data().standby()
            && data.systemId().equals(source.data().systemId());
    if (!comparable) {
      return Divergence.UNKNOWN;
    }
    boolean crashedPrimary = !server.alive() && !data.standby() && !data.clean();
    boolean older = own.get().branch().timeline() < other.get().branch().timeline();
    boolean inLine =
        !data.broken() && own.get().isPrefixOf(other.get()) && !(crashedPrimary && older);
    return inLine ? Divergence.IN_LINE : Divergence.DIVERGED;
  }

  /** The same in a standby cluster, whose leader is a replica and may have yet to catch up. */
  public static Divergence compareInStandbyCluster(SimPostgres server, SimPostgres source) {
    if (!source.standby() || !server.hasData() || !server.systemId().equals(source.systemId())) {
      return compare(server, source);
    }
    Wal own = server.wal().orElseThrow();
    Wal other = source.wal().orElseThrow();
    boolean inLine = !server.data().broken() && (own.isPrefixOf(other) || other.isPrefixOf(own));
    return inLine ? Divergence.IN_LINE : Divergence.DIVERGED;
  }
}
