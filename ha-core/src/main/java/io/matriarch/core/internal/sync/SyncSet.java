package io.matriarch.core.internal.sync;

import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.stream.Stream;

/**
 * Moves the {@code sync} document and the server's {@code synchronous_standby_names} towards the
 * wanted standbys, one write at a time.
 *
 * <p>Every write keeps one invariant: at most {@code quorum} of the listed standbys lack an
 * acknowledged commit. Any {@code quorum + 1} listed standbys therefore include one that has every
 * acknowledged commit. The server's setting guarantees the invariant for future commits. For past
 * commits, only the standbys' confirmations or the current document can guarantee it.
 *
 * @param self the name of the leader, which is this node
 * @param listed the current document
 * @param inForce the server's current setting
 * @param wanted the setting to reach; it names no standby if there is no replica
 * @param complete streaming replicas that have all WAL from before {@code inForce} took effect, and
 *     all commits known to be acknowledged since
 * @param behind streaming replicas that lack a commit known to be acknowledged
 * @param streaming streaming replicas that are suitable as standbys, even if they are too few
 * @param leaving members that are about to discard their data
 * @param misplaced members whose site does not allow them to confirm a commit alone
 * @param fewest how many confirmations each commit needs at least. Unless this is 0, the setting
 *     and the listed standbys stay even if too few standbys could confirm a commit
 * @param ranked an election would order all listed and wanted members by the ranks of their
 *     timelines, not by timeline numbers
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
    int fewest,
    boolean ranked) {

  /** One write, either to the document or to the server's setting. */
  sealed interface Write {}

  /** Replaces the sync document. */
  record Document(Sync sync) implements Write {}

  /** Replaces the server's setting. */
  record Setting(SyncStandbys standbys) implements Write {}

  /** Returns the next write that the winner of an election needs before its promotion. */
  Optional<Write> beforePromotion() {
    if (!ownDocument()) {
      return Optional.of(first());
    }
    return inForce.equals(opening()) ? Optional.empty() : Optional.of(new Setting(opening()));
  }

  /**
   * Returns the winner's first document. The document lists the wanted standbys at once, so that
   * their confirmations are enough for the first commit. Each newly listed standby may lack earlier
   * commits, and therefore adds one to the quorum. The former members stay listed, so that they can
   * still be elected if the promotion fails. If {@link #needsOnlyWanted} rejects that document, the
   * result lists only the former members, and keeps the former quorum.
   */
  private Document first() {
    SortedSet<String> names = union(others(), wanted.names());
    long past = listed.quorum() + names.size() - others().size();
    Document wide = document(Math.max(past, lackingUnder(wanted, names)), names);
    return needsOnlyWanted(wide.sync()) ? wide : document(listed.quorum(), others());
  }

  /**
   * Whether this document keeps the invariant if commits wait only for the wanted standbys. That
   * requires ranks. Without ranks, a listed member may be on a twin of the new timeline and could
   * win an election, so it must not miss any commit.
   */
  private boolean needsOnlyWanted(Sync document) {
    SortedSet<String> names = SyncStandbys.names(document.standbys());
    return ranked
        && document.quorum() < names.size()
        && lackingUnder(wanted, names) <= document.quorum();
  }

  /** Returns the setting that the server must have when it starts accepting writes. */
  SyncStandbys opening() {
    return needsOnlyWanted(ownDocument() ? listed : first().sync())
        ? wanted
        : allOf(union(others(), wanted.names()));
  }

  /**
   * Returns the next write of a running primary, or empty if nothing needs to change or the leader
   * must wait for a replica.
   */
  Optional<Write> next() {
    if (!ownDocument() || !holds()) {
      return Optional.of(provenUnder(inForce, inForce.names(), false).orElse(nobody()));
    }
    if (fewest > 0 && wanted.count() == 0) {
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
    // A member that stayed listed through a promotion may be on a twin of the new timeline. Unless
    // ranks distinguish the twins, that member must leave the document before it can miss a commit.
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
    // No new document would keep the invariant yet. The listed standbys stay listed, and commits
    // wait for both them and their replacements until the replacements have confirmed the mark.
    SyncStandbys both = allOf(union(voters(), goal.names()));
    return Optional.<Write>of(new Setting(both)).filter(any -> !both.equals(inForce));
  }

  /**
   * Plans strict mode without enough replicas. No commit is acknowledged while the replicas are
   * away, so the listed standbys miss nothing and can stay listed.
   */
  private Optional<Write> withoutReplicas() {
    SortedSet<String> staying = without(voters(), leaving);
    if (staying.size() < voters().size()) {
      return staying.size() > listed.quorum()
          ? Optional.of(document(listed.quorum(), staying))
          : onlyProven(without(streaming, leaving));
    }
    boolean enough = inForce.count() >= Math.min(fewest, inForce.names().size() + 1);
    if (enough && common(inForce.names(), misplaced).isEmpty()) {
      return Optional.empty();
    }
    // A standby in the wrong site stays listed, because it has the past commits. The setting stops
    // accepting its confirmations.
    return Optional.of(
        new Setting(
            allOf(
                common(union(staying, inForce.names()), misplaced).isEmpty()
                    ? staying
                    : SyncStandbys.NONE.names())));
  }

  /**
   * Lists only these streaming replicas, which are too few to confirm commits. Commits stop first,
   * so that the replicas can prove that they have all of them.
   */
  private Optional<Write> onlyProven(SortedSet<String> names) {
    if (names.isEmpty()) {
      return Optional.of(nobody());
    }
    if (lackingUnder(inForce, names) > 0) {
      return Optional.of(new Setting(allOf(SyncStandbys.NONE.names())));
    }
    SortedSet<String> proven = common(names, complete);
    return proven.isEmpty() ? Optional.empty() : Optional.of(document(0, proven));
  }

  /**
   * Whether the leader wants standbys but none streams yet. After a promotion, the leader cannot
   * know which replica is alive and will connect first. While the document lists no standby, the
   * setting can accept any of them, so the first commits need no further write.
   */
  private boolean awaitsFirstStream() {
    return !wanted.quorum() && wanted.count() > 0 && streaming.isEmpty();
  }

  private SortedSet<String> expected() {
    return union(without(inForce.names(), union(leaving, misplaced)), wanted.names());
  }

  /**
   * Returns the setting to aim for next. In mode {@code on}, commits keep waiting for a standby
   * that is being replaced until its replacement has confirmed the mark.
   */
  private SyncStandbys goal() {
    if (wanted.count() == 0) {
      return SyncStandbys.NONE;
    }
    boolean replacing =
        !wanted.quorum() && listed.quorum() == 0 && !proven(true).containsAll(wanted.names());
    return replacing ? allOf(union(wanted.names(), voters())) : wanted;
  }

  /**
   * Whether the invariant holds now. It can be broken if somebody else has changed the setting or
   * the document, or if listed standbys have lost WAL.
   */
  private boolean holds() {
    return listed.quorum() < Math.max(1, voters().size())
        && lackingUnder(inForce, voters()) <= listed.quorum()
        && common(voters(), behind).size() <= listed.quorum();
  }

  /**
   * Returns a document for these names that keeps the invariant under both the current setting and
   * the goal. Returns empty if none of the standbys could take over under such a document. In mode
   * {@code on}, the returned document has quorum 0, and lists only standbys that are proven to have
   * every commit.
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

  /**
   * Returns how many of these standbys can lack a commit that is acknowledged under this setting.
   */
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
    if (names.size() < fewest) {
      return new SyncStandbys(wanted.quorum(), 1, SyncStandbys.NONE.names());
    }
    return names.isEmpty()
        ? SyncStandbys.NONE
        : new SyncStandbys(wanted.quorum(), names.size(), names);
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
