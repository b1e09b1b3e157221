package io.matriarch.core.internal.sync;

import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.stream.Stream;

/**
 * Leads the {@code sync} document and the server's setting to what is wanted, one write at a time.
 *
 * <p>Every write keeps one invariant: at most {@code quorum} of the listed standbys lack an
 * acknowledged commit. A candidate and {@code quorum} voters therefore include one member that
 * lacks nothing. The setting in force answers for the commits to come. Only confirmations, or the
 * document as it stands, answer for those of the past.
 *
 * @param self the member that holds the lease
 * @param listed the document
 * @param inForce whom the server waits for
 * @param wanted whom it is to wait for; nobody if there is no replica
 * @param complete streaming replicas that have all that was written before {@code inForce} took
 *     effect, and all that was seen acknowledged since
 * @param behind streaming replicas that lack something that was seen acknowledged
 * @param streaming replicas that stream and may be waited for
 * @param leaving members that are about to lose their data
 * @param misplaced members that must not confirm commits alone, because of their site
 * @param strict commits wait even if nobody could confirm them
 * @param ranked an election orders all listed and wanted members by epochs, not by timeline numbers
 */
record SyncSet(
    String self,
    Sync listed,
    SyncStandbys inForce,
    SyncStandbys wanted,
    SortedSet<String> complete,
    SortedSet<String> behind,
    SortedSet<String> streaming,
    SortedSet<String> leaving,
    SortedSet<String> misplaced,
    boolean strict,
    boolean ranked) {

  /** One write. */
  sealed interface Write {}

  /** The document is to say this. */
  record Document(Sync sync) implements Write {}

  /** The server is to wait for these. */
  record Setting(SyncStandbys standbys) implements Write {}

  /** The next write before a promotion. */
  Optional<Write> beforePromotion() {
    if (!ownDocument()) {
      return Optional.of(first());
    }
    return inForce.equals(opening()) ? Optional.empty() : Optional.of(new Setting(opening()));
  }

  /**
   * The winner's first document. It lists the wanted standbys at once, so that their confirmations
   * are enough for the first commit. Each newcomer may lack earlier commits, and so adds one to the
   * quorum. The former members stay listed, so that a promotion that fails locks nobody out.
   */
  private Document first() {
    SortedSet<String> names = union(others(), wanted.names());
    long past = listed.quorum() + names.size() - others().size();
    Document wide = document(Math.max(past, lackingUnder(wanted, names)), names);
    return needsOnlyWanted(wide.sync()) ? wide : document(listed.quorum(), others());
  }

  /**
   * Without ranks, a listed member may have a twin of the new timeline, and must miss no commit.
   */
  private boolean needsOnlyWanted(Sync document) {
    SortedSet<String> names = SyncStandbys.names(document.standbys());
    return ranked
        && document.quorum() < names.size()
        && lackingUnder(wanted, names) <= document.quorum();
  }

  /** Whom the server waits for when it opens. */
  SyncStandbys opening() {
    return needsOnlyWanted(ownDocument() ? listed : first().sync())
        ? wanted
        : allOf(union(others(), wanted.names()));
  }

  /** The next write of a running primary; absent if all is settled, or a replica is awaited. */
  Optional<Write> next() {
    if (!ownDocument() || !holds()) {
      return Optional.of(provenUnder(inForce, inForce.names(), false).orElse(nobody()));
    }
    if (strict && wanted.count() == 0) {
      return withoutReplicas();
    }
    if (voters().isEmpty() && awaitsFirstStream()) {
      SyncStandbys first = new SyncStandbys(false, wanted.count(), expected());
      return Optional.<Write>of(new Setting(first)).filter(any -> !first.equals(inForce));
    }
    SyncStandbys goal = goal();
    if (goal.equals(inForce)) {
      return provenUnder(goal, goal.names(), true).filter(this::improves).map(Write.class::cast);
    }
    // A member that a promotion took over may have a twin of the new timeline. Unless epochs
    // tell the two apart, it leaves the document before it can miss a commit.
    boolean dropsSome = !ranked && waitsForAll(inForce) && !goal.names().containsAll(voters());
    if (!dropsSome && lackingUnder(goal, voters()) <= listed.quorum()) {
      return Optional.of(new Setting(goal));
    }
    Optional<Write> document =
        provenUnder(goal, goal.names(), true)
            .or(
                () ->
                    provenUnder(
                        goal,
                        waitsForAll(inForce)
                            ? common(voters(), goal.names())
                            : union(voters(), goal.names()),
                        true))
            .map(Write.class::cast);
    if (document.isPresent() || goal.count() == 0) {
      return document.or(() -> Optional.of(nobody()));
    }
    // The listed members stay the proof, and commits wait, until successors have confirmed.
    SyncStandbys both = allOf(union(voters(), goal.names()));
    return Optional.<Write>of(new Setting(both)).filter(any -> !both.equals(inForce));
  }

  /**
   * No commit is acknowledged while the replicas are away, so they stay as complete as they are.
   */
  private Optional<Write> withoutReplicas() {
    SortedSet<String> staying = without(voters(), leaving);
    if (staying.size() < voters().size()) {
      return Optional.of(
          staying.size() > listed.quorum() ? document(listed.quorum(), staying) : nobody());
    }
    if (inForce.count() > 0 && common(inForce.names(), misplaced).isEmpty()) {
      return Optional.empty();
    }
    // A standby in the wrong site stays listed for what it has, and confirms no more.
    return Optional.of(
        new Setting(
            allOf(
                common(union(staying, inForce.names()), misplaced).isEmpty()
                    ? staying
                    : SyncStandbys.NONE.names())));
  }

  /**
   * After a promotion nobody knows which replica will stream first, or whether it is alive. While
   * the document lists none, any of them may confirm, so commits need no further write.
   */
  private boolean awaitsFirstStream() {
    return !wanted.quorum() && wanted.count() > 0 && streaming.isEmpty();
  }

  private SortedSet<String> expected() {
    return union(without(inForce.names(), union(leaving, misplaced)), wanted.names());
  }

  /** In mode {@code on}, a standby that is replaced stays until the new one has confirmed. */
  private SyncStandbys goal() {
    if (wanted.count() == 0) {
      return SyncStandbys.NONE;
    }
    boolean replacing =
        !wanted.quorum() && listed.quorum() == 0 && !proven(true).containsAll(wanted.names());
    return replacing ? allOf(union(wanted.names(), voters())) : wanted;
  }

  /** False if somebody changed the setting or the document, or if listed copies have lost WAL. */
  private boolean holds() {
    return listed.quorum() < Math.max(1, voters().size())
        && lackingUnder(inForce, voters()) <= listed.quorum()
        && common(voters(), behind).size() <= listed.quorum();
  }

  /**
   * The document that lists these names and holds under both settings; absent if none of them could
   * take over by it. Mode {@code on} has no votes, so only proven members are listed there.
   */
  private Optional<Document> provenUnder(
      SyncStandbys goal, SortedSet<String> names, boolean documentHolds) {
    SortedSet<String> voters = wanted.quorum() ? names : common(names, proven(documentHolds));
    SortedSet<String> unconfirmed = without(voters, complete);
    long known = documentHolds ? common(unconfirmed, voters()).size() : 0;
    long past = unconfirmed.size() - known + Math.min(known, listed.quorum());
    long quorum =
        Math.max(past, Math.max(lackingUnder(inForce, voters), lackingUnder(goal, voters)));
    return quorum < voters.size() && (wanted.quorum() || quorum == 0)
        ? Optional.of(document(quorum, voters))
        : Optional.empty();
  }

  private SortedSet<String> proven(boolean documentHolds) {
    SortedSet<String> upToDate =
        documentHolds && listed.quorum() == 0 ? union(complete, voters()) : complete;
    return common(upToDate, waitsForAll(inForce) ? inForce.names() : List.of());
  }

  private boolean improves(Document next) {
    return !SyncStandbys.names(next.sync().standbys()).equals(voters())
        || next.sync().quorum() < listed.quorum();
  }

  /** How many of these can lack a commit that is acknowledged under this setting. */
  private static long lackingUnder(SyncStandbys setting, SortedSet<String> names) {
    if (setting.count() > setting.names().size()) {
      return 0;
    }
    return names.size()
        - Math.max(0L, (long) setting.count() - without(setting.names(), names).size());
  }

  private static boolean waitsForAll(SyncStandbys setting) {
    return setting.count() >= setting.names().size();
  }

  private SyncStandbys allOf(SortedSet<String> names) {
    int count = strict ? Math.max(1, names.size()) : names.size();
    return count == 0 ? SyncStandbys.NONE : new SyncStandbys(wanted.quorum(), count, names);
  }

  private boolean ownDocument() {
    return listed.leader().equalsIgnoreCase(self);
  }

  private SortedSet<String> voters() {
    return SyncStandbys.names(listed.standbys());
  }

  private SortedSet<String> others() {
    return without(union(voters(), List.of(listed.leader())), SyncStandbys.names(List.of(self)));
  }

  private Document nobody() {
    return document(0, List.of());
  }

  private Document document(long quorum, Collection<String> voters) {
    return new Document(new Sync(self, List.copyOf(voters), quorum));
  }

  private static SortedSet<String> union(Collection<String> some, Collection<String> others) {
    return SyncStandbys.names(Stream.concat(some.stream(), others.stream()).toList());
  }

  private static SortedSet<String> common(Collection<String> some, Collection<String> others) {
    return SyncStandbys.names(some.stream().filter(others::contains).toList());
  }

  private static SortedSet<String> without(Collection<String> some, Collection<String> others) {
    return SyncStandbys.names(some.stream().filter(name -> !others.contains(name)).toList());
  }
}
