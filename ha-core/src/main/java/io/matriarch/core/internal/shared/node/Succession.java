package io.matriarch.core.internal.shared.node;

import io.matriarch.core.api.FastFailover;
import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.config.SynchronousReplication;
import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.election.CandidateData;
import io.matriarch.core.internal.election.ElectionDryRun;
import io.matriarch.core.internal.election.SwitchoverPreflight;
import io.matriarch.core.internal.election.Upstream;
import io.matriarch.core.internal.peerlease.PeerLeases;
import io.matriarch.core.internal.shared.config.BlockedCommits;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.LeaderRecord;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Signal;
import io.matriarch.core.model.Tags;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.wire.SyncCodec;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The predicted result of the election that would follow if the leader failed now. Instances are
 * immutable. All methods can be called on any thread, and perform no I/O.
 *
 * @param winners the members that would try to acquire the leader lock. The store would grant the
 *     lock to one of them
 * @param objections for each member that cannot take over, the reason as a human-readable phrase
 *     that follows the member's name. A replica that is neither in this map nor a winner is
 *     eligible, but would let a winner go first
 */
public record Succession(List<NodeName> winners, SortedMap<NodeName, String> objections) {

  /** As many groups of five as ten members have. */
  private static final int MOST_GROUPS = 252;

  private static final Succession NO_ELECTION = new Succession(List.of(), new TreeMap<>());

  /** Creates a result with immutable copies of the collections. */
  public Succession {
    winners = List.copyOf(winners);
    objections = Collections.unmodifiableSortedMap(new TreeMap<>(objections));
  }

  /**
   * Predicts the election by applying the rules of a real election to each member. The prediction
   * assumes that every member runs this version of Matriarch, and can reach the store and all
   * members that answered.
   *
   * @param view the cluster's keys in the store
   * @param config the active dynamic configuration
   * @param answers the status that each member reported; the leader's status is ignored
   * @return the members that would take over, and the reasons why others could not
   */
  public static Succession of(
      ClusterView view, ClusterConfig config, Collection<PeerStatus> answers) {
    ElectionDryRun dryRun = ElectionDryRun.of(view, config, answers);
    return new Succession(dryRun.winners(), dryRun.objections());
  }

  /**
   * The predicted result of losing several members at the same time, assuming that the store keeps
   * its majority. Instances are immutable.
   *
   * @param members the members that are lost
   * @param leaderLost whether the leader is or may be among the lost members; also true if there is
   *     no leader
   * @param succession the election among the remaining members; it has no winners if the leader
   *     remains
   * @param keepsCommits whether a remaining member is guaranteed to have every acknowledged commit
   * @param writesGoOn whether the cluster would continue or resume acknowledging commits without an
   *     operator's intervention
   * @param fastFailover whether fast failover is active and would keep enough voters, either to
   *     take over from a lost leader or to maintain a remaining leader's peer lease. A leader with
   *     too few voters ends its peer lease through the store, and continues without fast failover
   */
  public record Loss(
      SortedSet<NodeName> members,
      boolean leaderLost,
      Succession succession,
      boolean keepsCommits,
      boolean writesGoOn,
      boolean fastFailover) {
    /** Creates a result with an immutable copy of the members. */
    public Loss {
      members = Collections.unmodifiableSortedSet(new TreeSet<>(members));
    }

    /** {@return whether writes would continue and no acknowledged commit would be lost} */
    public boolean survived() {
      return keepsCommits && writesGoOn;
    }
  }

  /**
   * {@return the predicted result of losing the given members now}
   *
   * @param view the cluster's keys in the store
   * @param config the active dynamic configuration
   * @param answers the status that each member reported; a replica that did not answer is treated
   *     as lost
   * @param lost the members that fail at the same time
   */
  public static Loss ifLost(
      ClusterView view, ClusterConfig config, Collection<PeerStatus> answers, Set<NodeName> lost) {
    // A member without a record has no known site, so it may be among the lost.
    List<PeerStatus> rest =
        answers.stream()
            .filter(peer -> !lost.contains(peer.name()) && view.member(peer.name()).isPresent())
            .toList();
    List<MemberRecord> alive =
        rest.stream()
            .filter(peer -> peer.reachable() && peer.position().isPresent())
            .flatMap(peer -> view.member(peer.name()).stream())
            .toList();
    FastFailover fast = FastFailover.of(Optional.of(view), config);
    List<MemberRecord> voters =
        alive.stream().filter(member -> fast.voters().contains(member.name())).toList();
    int grants = PeerLeases.grantsNeeded(fast.voters().size());
    Optional<NodeName> leader =
        view.leader().map(LeaderRecord::holder).filter(name -> !lost.contains(name));
    if (leader.isPresent()) {
      return new Loss(
          new TreeSet<>(lost),
          false,
          NO_ELECTION,
          true,
          commits(view, config, leader.get(), alive),
          fast.inForce() && voters.size() >= grants);
    }
    Succession next = of(view, config, rest);
    boolean elects = !next.winners().isEmpty();
    boolean synchronous = config.synchronous().mode() != Mode.OFF;
    boolean votersElect =
        (!synchronous || haveAllCommits(view, voters))
            && voters.stream()
                .anyMatch(
                    voter ->
                        !voter.tags().nofailover()
                            && (!synchronous || sync(view).orElseThrow().lists(voter.name())));
    return new Loss(
        new TreeSet<>(lost),
        true,
        next,
        synchronous && haveAllCommits(view, alive) && reachConfirmed(view, rest),
        elects && next.winners().stream().allMatch(winner -> commits(view, config, winner, alive)),
        elects && votersElect && voters.size() > fast.voters().size() - grants);
  }

  /**
   * {@return the predicted result of losing each site, by site name} A member without a site is
   * assumed to survive the loss of every site. If the leader's member record has expired, its site
   * is unknown, so no loss is reported as survived.
   *
   * @param view the cluster's keys in the store
   * @param config the active dynamic configuration
   * @param answers the status that each member reported; a replica that did not answer is treated
   *     as lost
   */
  public static SortedMap<String, Loss> ofSites(
      ClusterView view, ClusterConfig config, Collection<PeerStatus> answers) {
    SortedMap<String, Set<NodeName>> sites = new TreeMap<>();
    for (MemberRecord member : view.members().values()) {
      member
          .site()
          .ifPresent(
              site -> sites.computeIfAbsent(site, any -> new TreeSet<>()).add(member.name()));
    }
    SortedMap<String, Loss> losses = new TreeMap<>();
    boolean anywhere = view.leader().filter(it -> view.member(it.holder()).isEmpty()).isPresent();
    sites.forEach(
        (site, members) ->
            losses.put(
                site,
                anywhere
                    ? new Loss(new TreeSet<>(members), true, NO_ELECTION, false, false, false)
                    : ifLost(view, config, answers, members)));
    return Collections.unmodifiableSortedMap(losses);
  }

  /**
   * {@return the largest number of arbitrary members that can fail at the same time without
   * permanently stopping writes} In a cluster of more than ten members, the true number may be
   * higher, because not all combinations are evaluated.
   *
   * @param view the cluster's keys in the store
   * @param config the active dynamic configuration
   * @param answers the status that each member reported; a replica that did not answer is treated
   *     as lost
   */
  public static int toleratedLosses(
      ClusterView view, ClusterConfig config, Collection<PeerStatus> answers) {
    Set<Set<NodeName>> groups = Set.of(Set.of());
    Set<NodeName> names = new TreeSet<>(view.members().keySet());
    view.leader().ifPresent(leader -> names.add(leader.holder()));
    for (int tolerated = 0; ; tolerated++) {
      Set<Set<NodeName>> larger = new LinkedHashSet<>();
      for (Set<NodeName> group : groups) {
        for (NodeName name : names) {
          Set<NodeName> next = new TreeSet<>(group);
          if (next.add(name)) {
            larger.add(next);
          }
        }
      }
      if (larger.isEmpty()
          || larger.size() > MOST_GROUPS
          || !larger.stream().allMatch(lost -> ifLost(view, config, answers, lost).writesGoOn())) {
        return tolerated;
      }
      groups = larger;
    }
  }

  /**
   * {@return whether the store shows that every acknowledged commit also exists outside the
   * leader's site} The result is false if the leader has no site.
   *
   * @param view the cluster's keys in the store
   */
  public static boolean commitsLeaveSite(ClusterView view) {
    Optional<String> site =
        view.leader().flatMap(leader -> view.member(leader.holder())).flatMap(MemberRecord::site);
    return site.isPresent()
        && haveAllCommits(
            view,
            view.members().values().stream()
                .filter(member -> member.site().isPresent() && !member.site().equals(site))
                .toList());
  }

  /**
   * {@return whether these tags allow a member to be a synchronous standby}
   *
   * @param tags the member's tags
   */
  public static boolean mayConfirm(Tags tags) {
    return SwitchoverPreflight.mayConfirm(tags);
  }

  /**
   * {@return whether a primary in this site could acknowledge no commit, only because of the other
   * members' sites}
   *
   * @param sync the settings of synchronous replication
   * @param site the site of that primary
   * @param others the sites of the other members that {@link #mayConfirm}
   */
  public static boolean sitesBarAll(
      SynchronousReplication sync, Optional<String> site, List<Optional<String>> others) {
    return SwitchoverPreflight.sitesBarAll(sync, site, others);
  }

  /**
   * {@return whether the member streams from another replica instead of the leader}
   *
   * @param member the member's record
   * @param view the cluster's keys in the store
   */
  public static boolean cascades(MemberRecord member, ClusterView view) {
    return Upstream.cascades(member, view);
  }

  /**
   * At most {@code quorum} listed copies lack a commit. A new copy under a listed name is none of
   * them.
   */
  private static boolean haveAllCommits(ClusterView view, List<MemberRecord> members) {
    return sync(view)
        .filter(
            sync ->
                members.stream()
                        .filter(member -> sync.lists(member.name()))
                        .filter(
                            member ->
                                member
                                    .epochs()
                                    .map(own -> CandidateData.names(sync, member.name(), own))
                                    .orElse(true))
                        .count()
                    > sync.quorum())
        .isPresent();
  }

  /**
   * A listed copy that was restored from a snapshot lacks what it had confirmed. The last leader
   * may not have published that, but its successor began with it.
   */
  private static boolean reachConfirmed(ClusterView view, List<PeerStatus> answers) {
    Position confirmed = view.status().required().orElse(new Position(0, 0));
    long inherited =
        view.members().values().stream()
            .flatMap(member -> member.epochs().flatMap(Epochs::joined).stream())
            .max(Comparator.comparingLong(Epochs.Opening::epoch))
            .map(at -> at.start().offset() - 1)
            .orElse(0L);
    return answers.stream()
        .filter(peer -> !peer.signals().has(Signal.SPOILED))
        .flatMap(peer -> peer.position().stream())
        .filter(end -> end.epoch() == 0 || end.epoch() >= confirmed.epoch())
        .anyMatch(end -> end.offset() >= Math.max(confirmed.offset(), inherited));
  }

  private static Optional<SyncCodec.Sync> sync(ClusterView view) {
    return view.sync().flatMap(document -> SyncCodec.decode(document.value()));
  }

  private static boolean commits(
      ClusterView view, ClusterConfig config, NodeName primary, List<MemberRecord> alive) {
    Optional<String> site = view.member(primary).flatMap(MemberRecord::site);
    List<MemberRecord> replicas =
        alive.stream().filter(member -> !member.name().equals(primary)).toList();
    return BlockedCommits.confirmers(config, site, replicas) >= config.fewestConfirmations();
  }
}
