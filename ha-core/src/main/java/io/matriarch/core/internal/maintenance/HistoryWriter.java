package io.matriarch.core.internal.maintenance;

import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.election.StoredHistory;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.Versioned;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.ResourceReport.HistoryEntry;
import io.matriarch.core.store.Expected;
import io.matriarch.core.store.StoreDocument;
import io.matriarch.core.wire.HistoryCodec;
import java.util.Optional;

/** A leading primary records how its timeline came about. */
public final class HistoryWriter implements WritePlanner {

  @Override
  public Optional<Write> plan(Situation s) {
    Optional<ResourceReport> primary =
        s.report().filter(report -> s.running(Role.PRIMARY) && report.position().isPresent());
    Optional<ClusterView> view = s.view();
    if (s.lease().isEmpty() || view.isEmpty() || primary.isEmpty()) {
      return Optional.empty();
    }
    long timeline = primary.flatMap(ResourceReport::position).map(Position::epoch).orElse(0L);
    boolean twin =
        StoredHistory.anotherBegan(s, timeline)
            && (s.state()
                    .leadership()
                    .promotion()
                    .filter(own -> own.timeline() < timeline)
                    .isPresent()
                || StoredHistory.forksElsewhere(s, timeline));
    if (!twin && timeline == s.state().store().documents().historyTold()) {
      return Optional.empty();
    }
    return HistoryCodec.next(
            twin
                ? view.map(StoredHistory::withoutLastLine)
                : view.get().history().map(Versioned::value),
            timeline,
            primary.get().history().stream().map(entry -> marked(entry, s)).toList(),
            s.self(),
            s.state().config().failover().maxTimelinesHistory())
        .map(text -> new Write.Document(new StoreDocument.History(text), Expected.ANY));
  }

  private static HistoryEntry marked(HistoryEntry entry, Situation s) {
    String reason =
        entry.epoch() == s.state().sync().forcedTimeline()
            ? HistoryCodec.MAY_HAVE_LOST
            : s.state()
                .leadership()
                .promotion()
                .filter(promotion -> promotion.timeline() == entry.epoch())
                .map(promotion -> promotion.cause() + ownReason(entry))
                .orElse(entry.reason());
    return new HistoryEntry(entry.epoch(), entry.offset(), reason, entry.at());
  }

  /** PostgreSQL gives every ordinary promotion the same reason, which says nothing. */
  private static String ownReason(HistoryEntry entry) {
    return entry.reason().isEmpty() || entry.reason().equals("no recovery target specified")
        ? ""
        : " (" + entry.reason() + ")";
  }
}
