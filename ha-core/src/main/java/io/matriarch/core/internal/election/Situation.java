package io.matriarch.core.internal.election;

import io.matriarch.core.config.StandbyCluster;
import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.plan.Fact;
import io.matriarch.core.internal.plan.TaskSpec;
import io.matriarch.core.internal.shared.rewind.Stamps;
import io.matriarch.core.internal.state.Creation;
import io.matriarch.core.internal.state.LeaseState;
import io.matriarch.core.internal.state.LeaseTimes;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.internal.state.Schedules;
import io.matriarch.core.internal.state.SurveyState;
import io.matriarch.core.internal.state.WakeTime;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.FailoverRequest;
import io.matriarch.core.model.LeaderRecord;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Permit;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.RunState;
import io.matriarch.core.model.Versioned;
import io.matriarch.core.resource.Divergence;
import io.matriarch.core.resource.FollowRequest;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.wire.SyncCodec;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Presents a node's state at one instant, and answers the questions that fact finders and plans ask
 * about it. Frequently used answers are computed once and cached. An instance is used by one
 * thread.
 */
public final class Situation {
  private static final Duration UNTIL_ASKED_AGAIN = Duration.ofMillis(200);
  private static final Duration RESTART = Duration.ofSeconds(3);

  /**
   * The longest time for which a survey's answers stay valid. It allows for a loaded server, whose
   * inspection can take long.
   */
  public static final Duration LONGEST_SURVEY_LIFE = Duration.ofSeconds(5);

  /** How long a survey's answers stay valid once this node's own position is known. */
  private static final Duration SURVEY_LIFE = Duration.ofSeconds(1);

  private final NodeState state;
  private final MonoTime now;
  private final WakeTime wake;
  private final Optional<ClusterView> view;
  private Optional<LeaderRecord> leader;
  private Optional<LeaderRecord> otherLeader;
  private Optional<MemberRecord> leaderMember;
  private Optional<ReplicationSource> source;
  private Optional<ReplicationSource> upstream;
  private Optional<LeaseState.Held> lease;
  private Optional<SyncCodec.Sync> sync;
  private Optional<CandidateData> copy;
  private Verdict eligibility;
  private Verdict candidacy;

  /**
   * Creates a situation outside a step.
   *
   * @param state the node's state
   * @param now the current instant
   */
  public Situation(NodeState state, MonoTime now) {
    this(state, now, new WakeTime(now));
  }

  /**
   * Creates a situation within a step. Every deadline passed to {@code reached} is registered with
   * {@code wake}, so that the node takes a step at that time.
   */
  public Situation(NodeState state, MonoTime now, WakeTime wake) {
    this.wake = wake;
    this.state = state;
    this.now = now;
    this.view = state.store().reachable() ? state.store().view() : Optional.empty();
  }

  public NodeState state() {
    return state;
  }

  public MonoTime now() {
    return now;
  }

  /** Whether the deadline has passed. See {@link WakeTime#reached}. */
  public boolean reached(MonoTime deadline) {
    return wake.reached(deadline);
  }

  /** Whether a wall-clock time, such as that of a scheduled switchover, has passed. */
  public boolean reached(OffsetDateTime at) {
    return reached(Schedules.monotonic(now, state.wallClock(), at));
  }

  public NodeName self() {
    return state.self();
  }

  /** Returns this node's site. */
  public Optional<String> site() {
    return state.settings().site();
  }

  /**
   * Returns a member's site, even if the member's record has expired since the last leader was
   * seen.
   */
  public Optional<String> siteOf(NodeName name) {
    return member(name).flatMap(MemberRecord::site);
  }

  public Optional<ResourceReport> report() {
    return state.resource().report();
  }

  /** Returns this node's timeline and LSN according to the latest report on its server. */
  public Optional<Position> position() {
    return report().flatMap(ResourceReport::position);
  }

  /** Whether the store has shown no leader for at least this long. */
  public boolean leaderlessFor(Duration time) {
    return state
        .leadership()
        .leaderlessSince()
        .filter(since -> reached(since.plus(time)))
        .isPresent();
  }

  /** Returns the last read of the store, or empty while the store is unreachable. */
  public Optional<ClusterView> view() {
    return view;
  }

  /**
   * Returns the cluster's timeline according to the last history that was read, even if a later
   * read has failed. Returns 0 if the timeline is unknown.
   */
  public long clusterTimeline() {
    return state.inStandbyCluster() ? 0 : state.store().documents().clusterTimeline();
  }

  /** Returns the store's request for a switchover or a manual failover. */
  public Optional<FailoverRequest> move() {
    return view().flatMap(view -> state.store().documents().move());
  }

  /** Returns the time for which that request is scheduled, if it has a valid one. */
  public Optional<OffsetDateTime> moveAt() {
    return view().flatMap(view -> state.store().documents().moveAt());
  }

  /**
   * Returns the sync document, if a synchronous mode is on and the document is current. A document
   * that is older than one seen before is ignored, because it may list standbys that lack commits.
   */
  public Optional<SyncCodec.Sync> sync() {
    if (sync == null) {
      sync =
          view()
              .filter(view -> state.config().synchronous().mode() != Mode.OFF)
              .flatMap(view -> state.store().documents().sync())
              .map(document -> RenamedLeader.in(this, asMeant(document)))
              .filter(
                  document ->
                      document.epoch().isPresent()
                          ? document.number() >= state.sync().seenEpoch()
                          : state.sync().continuity().wentBackAt().isEmpty());
    }
    return sync;
  }

  /**
   * Removes an epoch that the document's leader did not write. An epoch can be left over in a
   * document that Patroni or an earlier Matriarch version has taken over.
   */
  private SyncCodec.Sync asMeant(SyncCodec.Sync document) {
    boolean meant =
        document.epoch().isEmpty()
            || (state.capabilities().epochs()
                && Stream.concat(view.stream(), state.leadership().lastViewWithLeader().stream())
                    .flatMap(each -> each.members().values().stream())
                    .filter(member -> member.name().value().equals(document.leader()))
                    .findFirst()
                    .filter(leader -> leader.epochs().isEmpty() && !leader.name().equals(self()))
                    .isEmpty());
    return meant
        ? document
        : new SyncCodec.Sync(document.leader(), document.standbys(), document.quorum());
  }

  /** Returns the current sync document if it has an epoch. */
  public Optional<SyncCodec.Sync> epoch() {
    return sync().filter(document -> document.epoch().isPresent());
  }

  /**
   * Returns the epochs that this member reports to others. They include epochs that it has seen but
   * not yet recorded in its data directory.
   */
  public Epochs toldEpochs() {
    return epochs().and(new Epochs("", state.sync().seenEpoch(), 0, Optional.empty()));
  }

  /**
   * Returns the epochs recorded in this node's data directory. Epochs in another cluster's data are
   * ignored.
   */
  public Epochs epochs() {
    return report()
        .map(ResourceReport::epochs)
        .filter(any -> dataOfThisCluster())
        .orElse(Epochs.NONE);
  }

  /**
   * Whether this node's data has the system identifier that was last read from the store. An
   * unknown identifier is no mismatch.
   */
  public boolean dataOfThisCluster() {
    Optional<String> cluster =
        state
            .store()
            .view()
            .flatMap(ClusterView::initialize)
            .map(Versioned::value)
            .filter(id -> !id.isEmpty());
    Optional<String> own = report().flatMap(ResourceReport::systemId);
    return state.store().view().isPresent()
        && (cluster.isEmpty() || own.isEmpty() || cluster.equals(own));
  }

  /**
   * Returns this node's data in the form that an election compares, or empty while its position is
   * unknown.
   */
  public Optional<CandidateData> copy() {
    if (copy == null) {
      copy =
          position()
              .map(
                  at ->
                      state.capabilities().epochs()
                          ? CandidateData.of(self(), at, report().get().history(), toldEpochs())
                          : new CandidateData(self(), at));
    }
    return copy;
  }

  /** Whether this node is on a timeline that no leader has stamped or adopted. */
  public boolean isForeign() {
    return epoch().flatMap(sync -> copy().filter(own -> own.isForeign(sync))).isPresent();
  }

  /** Returns the task that promotes this node. The node must have a permit. */
  public TaskSpec promotion() {
    String stamp = epoch().map(Timeline::stamp).orElse("");
    long ended = state.sync().forcedTimeline();
    boolean forced = ended > 0 && position().filter(own -> own.epoch() == ended).isPresent();
    return new TaskSpec.Promote(permit().orElseThrow(), forced ? Stamps.forced(stamp) : stamp);
  }

  /** Whether this node's history was compared with this leader's, and has not diverged from it. */
  public boolean isInLineWith(LeaderRecord leader) {
    return state
        .resource()
        .verdict()
        .filter(verdict -> verdict.divergence() == Divergence.IN_LINE)
        .filter(
            verdict ->
                verdict.leader().equals(leader.holder()) && verdict.term().equals(leader.term()))
        .isPresent();
  }

  /**
   * Returns a member's record. If the record has expired, returns the last version that this node
   * remembers.
   */
  public Optional<MemberRecord> member(NodeName name) {
    return view.flatMap(seen -> seen.member(name))
        .or(() -> Optional.ofNullable(state.leadership().witnesses().get(name)))
        .or(() -> state.leadership().lastViewWithLeader().flatMap(seen -> seen.member(name)));
  }

  /**
   * Whether failsafe mode is on, or was on for the last leader. A leader that has lost the store
   * does not notice that the mode was turned off, and may still rely on it.
   */
  public boolean failsafeBinds() {
    return state.config().failsafeMode()
        || view().filter(view -> view.status().failsafeMode()).isPresent();
  }

  /** Returns the members of the failsafe topology with their API addresses. */
  public SortedMap<NodeName, String> failsafeTopology() {
    return view()
        .map(view -> RenamedLeader.in(this, state.store().documents().failsafe()))
        .orElseGet(Collections::emptySortedMap);
  }

  /**
   * Returns the cluster's system identifier from the store. The text is empty while a member is
   * creating the cluster.
   */
  public Optional<String> initialize() {
    return view().flatMap(ClusterView::initialize).map(Versioned::value);
  }

  public boolean initialized() {
    return initialize().filter(identity -> !identity.isEmpty()).isPresent();
  }

  public boolean initializeClaimed() {
    return initialize().filter(String::isEmpty).isPresent();
  }

  /** Returns the leader lock from the view, unless the lock has provably expired. */
  public Optional<LeaderRecord> leader() {
    if (leader == null) {
      leader = view.flatMap(ClusterView::leader).filter(record -> !recordExpired());
    }
    return leader;
  }

  /**
   * Returns an expired lock that a claim may replace. This applies only to stores in which the
   * members, not the store, determine expiry.
   */
  public Optional<LeaderRecord> expiredRecord() {
    return view().flatMap(ClusterView::leader).filter(record -> recordExpired());
  }

  private boolean recordExpired() {
    return state.leader().judgedHere(state.traits())
        && view.filter(seen -> state.leader().provenExpiredBy(seen, state.config().timing().ttl()))
            .isPresent();
  }

  /** Returns the leader lock if another node holds it. */
  public Optional<LeaderRecord> otherLeader() {
    if (otherLeader == null) {
      otherLeader = leader().filter(record -> !record.holder().equals(self()));
    }
    return otherLeader;
  }

  public Optional<MemberRecord> leaderMember() {
    if (leaderMember == null) {
      leaderMember = otherLeader().flatMap(record -> view.get().member(record.holder()));
    }
    return leaderMember;
  }

  /**
   * Returns the leader as a source of replication. The leader must be another node that runs in the
   * leader's role, has published its address, and may be followed.
   */
  public Optional<ReplicationSource> source() {
    if (source == null) {
      source =
          leaderMember()
              .filter(member -> !state.stateless())
              .filter(member -> member.role() == leaderRole() && member.state() == RunState.RUNNING)
              .filter(member -> !isDeposed(member.name()) && EpochClosing.admits(this, member))
              .flatMap(this::asSource);
    }
    return source;
  }

  /**
   * Whether the voters have recently removed this leader's lock. Its machine may only have been
   * frozen, and a replica that followed it would let it acknowledge commits.
   */
  boolean isDeposed(NodeName leader) {
    return state
        .leadership()
        .deposed()
        .filter(last -> last.name().equals(leader.value()) && !reached(last.until()))
        .isPresent();
  }

  /** Returns the role that a leader publishes once replicas can follow it. */
  public Role leaderRole() {
    return state.inStandbyCluster() ? Role.STANDBY_LEADER : Role.PRIMARY;
  }

  /** Returns the remote server that the leader of a standby cluster follows. */
  public Optional<ReplicationSource> remote() {
    return state
        .config()
        .standbyCluster()
        .filter(any -> state.inStandbyCluster())
        .map(StandbyCluster::source);
  }

  /** Whether the server runs as a replica and is configured to follow {@link #remote}. */
  public boolean followsRemote() {
    return state.inStandbyCluster()
        && running(Role.REPLICA)
        && report()
            .flatMap(ResourceReport::sourceAddress)
            .equals(remote().map(ReplicationSource::address));
  }

  /** Whether the server runs in a leader's role: as a primary, or as a standby leader. */
  public boolean runsAsLeader() {
    return running(Role.PRIMARY) || followsRemote();
  }

  /** Returns a member of the view as a source of replication. */
  public Optional<ReplicationSource> asSource(MemberRecord member) {
    return Optional.ofNullable(state.store().documents().sources().get(member.name()));
  }

  public Optional<LeaseState.Held> lease() {
    if (lease == null) {
      lease =
          state.lease() instanceof LeaseState.Held held && !reached(held.times().validUntil())
              ? Optional.of(held)
              : Optional.empty();
    }
    return lease;
  }

  /** Returns the permit that this node's claim to create the cluster gives at this instant. */
  public Permit creationPermit() {
    return state
        .bootstrap()
        .creation()
        .map(Creation::permit)
        .orElse(new Permit.BootstrapPermit(MonoTime.MIN));
  }

  /**
   * Returns the permit that the lease gives at this instant. In a standby cluster the lease gives
   * no permit, so that no rule can promote the server.
   */
  public Optional<Permit> permit() {
    return lease()
        .filter(held -> !state.inStandbyCluster() && !reached(held.times().stepDownAt()))
        .map(held -> new Permit.LeasePermit(held.token().term(), held.times().validUntil()));
  }

  public boolean running(Role role) {
    return report().filter(report -> report.running().alive() && report.role() == role).isPresent();
  }

  /** Returns whether this node may become the leader, without regard to the other members. */
  public Verdict eligibility() {
    if (eligibility == null) {
      eligibility = Eligibility.judge(this);
    }
    return eligibility;
  }

  /** Returns whether this node is the best candidate, given the other members' answers. */
  public Verdict candidacy() {
    if (candidacy == null) {
      candidacy = Candidacy.judge(this);
    }
    return candidacy;
  }

  /**
   * Returns why this node may not become the leader. The verdict has no reasons if there is no
   * election.
   */
  public Verdict verdict() {
    if (lease().isPresent() || view().isEmpty() || leader().isPresent()) {
      return Verdict.YES;
    }
    List<String> reasons = new ArrayList<>(eligibility().reasons());
    if (state.survey().id() != 0) {
      reasons.addAll(candidacy().reasons());
    }
    return reasons.isEmpty() ? Verdict.YES : new Verdict(false, reasons);
  }

  /**
   * Returns the member from which this replica should stream. The result can be empty even if there
   * is a leader.
   */
  public Optional<ReplicationSource> upstream() {
    if (upstream == null) {
      upstream = Upstream.of(this);
    }
    return upstream;
  }

  /**
   * Returns a request that names the leader as the source. The caller must have checked that {@link
   * #source} is present.
   */
  public FollowRequest leaderRequest() {
    return new FollowRequest(source().orElseThrow(), state.config().text());
  }

  /**
   * Returns a request that names a primary as the source: the leader, or the remote primary of a
   * standby cluster.
   */
  public FollowRequest primaryRequest() {
    return new FollowRequest(remote().or(this::source).orElseThrow(), state.config().text());
  }

  /**
   * Returns a request that names this replica's upstream member, or else the leader. One of them
   * must be present.
   */
  public FollowRequest followRequest() {
    return new FollowRequest(upstream().or(this::source).orElseThrow(), state.config().text());
  }

  /**
   * Returns a request that names the member to clone. A replica with the tag {@code clonefrom} is
   * preferred, to spare the leader. The leader is chosen if there is no such replica, or if the
   * caller requires it. A source in this node's site is preferred to any other.
   */
  public FollowRequest copyRequest(boolean fromLeader) {
    List<ReplicationSource> offers =
        view().map(ClusterView::members).orElseGet(TreeMap::new).values().stream()
            .filter(member -> !fromLeader && member.tags().clonefrom())
            .filter(member -> member.state() == RunState.RUNNING && member.role() == Role.REPLICA)
            .filter(member -> !member.name().equals(self()))
            .flatMap(member -> asSource(member).stream())
            .toList();
    List<ReplicationSource> near =
        offers.stream().filter(offer -> siteOf(offer.name()).equals(site())).toList();
    if (site().isPresent()
        && (!near.isEmpty() || source().flatMap(it -> siteOf(it.name())).equals(site()))) {
      offers = near;
    }
    int turn = offers.isEmpty() ? 0 : Math.floorMod(self().value().hashCode(), offers.size());
    return offers.isEmpty()
        ? leaderRequest()
        : new FollowRequest(offers.get(turn), state.config().text());
  }

  public Duration ttl() {
    return state.config().timing().ttl();
  }

  /** Returns the leader's name for use in messages. */
  public String leaderName() {
    return leader().map(record -> record.holder().value()).orElse("nobody");
  }

  public SurveyState survey() {
    return state.survey();
  }

  /** Whether a survey has ended and its answers are still valid. */
  public boolean surveyDone() {
    return survey().id() != 0 && !survey().running() && !reached(surveyWorthUntil());
  }

  /**
   * Whether a restarted agent is waiting for a member to confirm that it is not the primary.
   * Failsafe mode needs that answer from every member, and a leader that has just handed over
   * cannot answer until its server runs again.
   */
  private boolean lacksDenial() {
    return state.decision().filter(last -> last.facts().has(Fact.PROMISE_FORGOTTEN)).isPresent()
        && survey().answers().values().stream().anyMatch(peer -> !peer.reachable())
        && state
            .leadership()
            .leaderlessSince()
            .filter(since -> survey().doneAt().isBefore(since.plus(RESTART)))
            .isPresent();
  }

  /**
   * Whether this node is the candidate of a switchover that has just begun, and needs votes. The
   * former leader can vote as soon as its server runs again, so the candidate repeats its survey
   * quickly instead of waiting for silent members.
   */
  public boolean awaitsVotesOfSwitchover() {
    return move().flatMap(FailoverRequest::candidate).filter(self()::equals).isPresent()
        && sync().filter(sync -> sync.quorum() > 0).isPresent()
        && !SyncMembers.heedsEverybody(this)
        && state
            .leadership()
            .leaderlessSince()
            .filter(since -> now.isBefore(since.plus(RESTART)))
            .isPresent();
  }

  /** Returns when the completed survey must be repeated. */
  private MonoTime surveyWorthUntil() {
    MonoTime doneAt = survey().doneAt();
    // Count from the first inspection after the survey. Health checks and other members' questions
    // cause further inspections, which must not keep old answers valid.
    MonoTime lookedAt = MonoTime.earlier(survey().lookedAt(), state.resource().endedAt());
    Optional<Duration> sooner = EpochClosing.askAgainIn(this).filter(any -> hasOwnPosition());
    if (lacksDenial() || awaitsVotesOfSwitchover()) {
      MonoTime usual = doneAt.plus(UNTIL_ASKED_AGAIN);
      return sooner.map(life -> MonoTime.earlier(usual, lookedAt.plus(life))).orElse(usual);
    }
    MonoTime longest = doneAt.plus(LONGEST_SURVEY_LIFE);
    if (!hasOwnPosition()) {
      return longest;
    }
    MonoTime complete = MonoTime.later(doneAt, lookedAt);
    Duration life = LeaseTimes.shorter(SURVEY_LIFE, sooner.orElse(SURVEY_LIFE));
    return MonoTime.earlier(longest, complete.plus(life));
  }

  /** Whether this node's server has been inspected since the other members answered. */
  public boolean hasOwnPosition() {
    return !state.resource().askedAt().isBefore(survey().doneAt());
  }
}
