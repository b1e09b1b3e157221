package io.matriarch.agent.check;

import static io.matriarch.agent.client.Assessment.Status.CRITICAL;
import static io.matriarch.agent.client.Assessment.Status.UNKNOWN;
import static io.matriarch.agent.client.Assessment.Status.WARNING;

import io.matriarch.agent.check.MemberFacts.Slot;
import io.matriarch.agent.check.MemberFacts.Validity;
import io.matriarch.agent.client.Assessment.Finding;
import io.matriarch.agent.client.Assessment.Loss;
import io.matriarch.agent.client.Assessment.Status;
import io.matriarch.core.api.FastFailover;
import io.matriarch.core.config.Json;
import io.matriarch.core.config.SynchronousReplication.CrossSite;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Signal;
import io.matriarch.core.model.Tags;
import io.matriarch.core.store.StoreServers;
import io.matriarch.core.upgrade.UpgradeRun;
import io.matriarch.core.wire.SyncCodec;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The table of risks. Each row has an id, a status, a condition, a text and a remedy. */
final class Risks {
  private static final int FEWEST_STORE_SERVERS = 3;
  private static final Duration CERTIFICATE_NOTICE = Duration.ofDays(30);
  private static final String SERVER_VERSION = "server_version";
  private static final String CROSS_SITE = "synchronous_cross_site";
  private static final String MAKE_ROOM = "Enlarge it or make room, but delete nothing in pg_wal.";
  private static final String OPEN_PORTS = "Open the store's four ports between all nodes.";
  private static final String RENEW = "Replace the file, and reload the agent.";

  private final Observations seen;
  private final Forecast forecast;
  private final List<Finding> findings = new ArrayList<>();

  private Risks(Observations seen, Forecast forecast) {
    this.seen = seen;
    this.forecast = forecast;
  }

  /** The rows that hold, the worst first. */
  static List<Finding> find(Observations seen, Needs needs, Forecast forecast, List<Loss> losses) {
    Risks risks = new Risks(seen, forecast);
    risks.secondPrimary();
    // A restore stops the servers on purpose, and has a finding of its own.
    if (!seen.standsStillForRestore()) {
      risks.takeOver();
      needs.lacks().forEach(risks::lack);
    }
    risks.addresses();
    risks.replicas();
    risks.sites(losses);
    risks.siteSettings();
    risks.upgrade();
    risks.backups();
    risks.store();
    risks.agents();
    risks.wal();
    risks.certificates();
    risks.differences();
    risks.unknowns();
    return risks.findings.stream().sorted(Comparator.comparing(Finding::status)).toList();
  }

  private void takeOver() {
    boolean known = seen.view().isPresent();
    boolean paused = known && seen.config().paused();
    cluster(
        "no-leader",
        CRITICAL,
        known && seen.leaderName().isEmpty(),
        "No member holds the leader lock.",
        "Run matriarchctl why, which shows what each member waits for.");
    members(
        "leader-down",
        CRITICAL,
        m -> seen.leads(m) && m.answers() && !m.serverRuns(),
        "PostgreSQL does not answer on the leader %s.",
        "Run matriarchctl why, and read the server's log.");
    cluster(
        "leader-gone",
        CRITICAL,
        seen.leaderSeemsGone(),
        "The leader does not answer, and no replica streams from it.",
        "Check its machine. If it is gone, its lock expires within ttl.");
    members(
        "leader-read-only",
        CRITICAL,
        m -> seen.leads(m) && m.serverRuns() && !m.peer().primary() && !seen.standbyCluster(),
        "The leader %s takes no writes: PostgreSQL is in recovery.",
        "Wait if it is being promoted; otherwise run matriarchctl why.");
    members(
        "commits-wait",
        CRITICAL,
        m -> seen.leads(m) && m.commitsBlocked(),
        "Commits on %s wait for a synchronous standby that does not stream.",
        seen.synchronous()
            ? "Start a replica, or mend one; matriarchctl why shows what it waits for."
            : "Correct synchronous_standby_names, or start the standby that it names.");

    cluster(
        "paused",
        CRITICAL,
        paused,
        "The cluster is paused, so no member takes over.",
        "Run matriarchctl resume when the maintenance is over.");
    cluster(
        "no-candidate",
        CRITICAL,
        known && forecast.survives().equals(Optional.of(false)) && !paused && !seen.storeFull(),
        "No member can take over: " + forecast.obstacles() + ".",
        seen.leaderName().isEmpty()
            ? "Start any members that are down. If nobody takes over then, fail over by hand."
            : seen.replicas().isEmpty() && seen.missing().isEmpty()
                ? "Add a replica."
                : "Mend the other findings first; matriarchctl why shows what each replica waits for.");
    members(
        "commits-do-not-wait",
        WARNING,
        m -> seen.synchronous() && seen.leads(m) && Forecast.commitsAlone(m).orElse(false),
        "Commits on %s wait for no standby in spite of synchronous_mode.",
        "Set synchronous_commit to on.");
    FastFailover fast = FastFailover.of(seen.view(), seen.config());
    cluster(
        "fast-failover-off",
        WARNING,
        seen.leaderName().isPresent() && !paused && fast.wanted() && !fast.inForce(),
        "Fast failover is not in force: " + fast.reason() + ".",
        "Remove that cause; until then a failover takes up to ttl.");
  }

  /** The election knows nothing of lacks, so one member that it may choose in vain is critical. */
  private void lack(Needs.Lack lack) {
    MemberFacts member = lack.member();
    Status status =
        switch (lack.effect()) {
          case PREVENTS -> forecast.mayBeElected(member) ? CRITICAL : WARNING;
          case PREVENTS_NOW -> CRITICAL;
          case HARMS -> WARNING;
          case MAY_PREVENT, UNKNOWN -> UNKNOWN;
        };
    add(
        lack.id(),
        status,
        List.of(member),
        member.name() + " " + lack.reason() + ".",
        lack.remedy());
  }

  private void addresses() {
    grouped(MemberFacts::addresses)
        .forEach(
            (address, on) -> {
              if (on.size() > 1) {
                add(
                    "same-address",
                    CRITICAL,
                    on,
                    "%s publish the same address, %s.".formatted(Words.names(on, "and"), address),
                    "Give each member a connect_address of its own, which the others reach.");
              }
            });
  }

  private void secondPrimary() {
    members(
        "second-primary",
        CRITICAL,
        m -> seen.leaderName().isPresent() && !seen.leads(m) && m.peer().primary(),
        "PostgreSQL runs as a primary without the leader lock on %s.",
        "Keep clients away from it, and run matriarchctl why.");
  }

  private void replicas() {
    List<String> missing = seen.missing().stream().map(NodeName::value).sorted().toList();
    if (!missing.isEmpty()) {
      findings.add(
          new Finding(
              "member-missing",
              WARNING,
              missing,
              Words.list(missing, "and")
                  + (missing.size() == 1 ? " is" : " are")
                  + " down, or cut off from the store.",
              "Start its agent, or replace it. If it has left for good, run matriarchctl reload "
                  + seen.cluster()
                  + ". With the built-in store, run matriarch store remove instead."));
    }
    Predicate<MemberFacts> follows =
        m ->
            seen.leaderName().isPresent()
                && !seen.leads(m)
                && m.answers()
                && !m.peer().primary()
                && !seen.standsStillForRestore();
    Predicate<MemberFacts> cutOffStandbyLeader =
        m -> seen.standbyCluster() && seen.leads(m) && m.serverRuns() && !m.receivesWal();
    members(
        "not-streaming",
        WARNING,
        follows
            .and(m -> !m.serverRuns() || (!m.streams() && !m.published().tags().nostream()))
            .or(cutOffStandbyLeader),
        "No WAL streams to %s.",
        "Run matriarchctl why, which names the cause.");
    members(
        "needs-clone",
        WARNING,
        m -> m.signals().has(Signal.NEEDS_CLONE),
        "Only a new copy lets %s catch up, so no slot keeps WAL for it.",
        "Unless its archive is only away, run matriarchctl reinit "
            + seen.cluster()
            + " with its name.");
    members(
        "cannot-rewind",
        WARNING,
        MemberFacts::cannotRewind,
        "Neither wal_log_hints nor data checksums are on for %s, so a former primary cannot be rewound, and needs a whole new copy.",
        "Run matriarchctl edit-config -p wal_log_hints=on, and then matriarchctl restart "
            + seen.cluster()
            + " --rolling --pending.");
    members(
        "replay-behind",
        WARNING,
        m -> m.mayLead() && m.replayBehind(),
        "Replay is paused or far behind on %s: a promotion would wait for it.",
        "Call pg_wal_replay_resume(), or check the disk and long queries there.");
    for (Forecast.Chance chance : forecast.chances()) {
      MemberFacts member = chance.member();
      boolean meantTo = member.mayLead() && (!seen.synchronous() || isListed(member));
      if (chance.is(false)
          && meantTo
          && member.streams()
          && !member.lacksStore()
          && !forecast.mayBeElected(member)
          && !forecast.candidates().isEmpty()) {
        add(
            "unfit-replica",
            WARNING,
            List.of(member),
            "%s cannot take over: it %s.".formatted(member.name(), chance.reason()),
            "Mend it, or give it the tag nofailover if it is not meant to lead.");
      }
    }
  }

  private void sites(List<Loss> losses) {
    CrossSite rule = seen.config().synchronous().crossSite();
    Optional<String> home = seen.leader().flatMap(m -> m.published().site());
    boolean mayStayLocal = seen.synchronous() && rule.prefers(home, home);
    boolean onlyHomeLeads =
        seen.replicas().stream().allMatch(m -> !m.mayLead() || m.published().site().equals(home));
    for (Loss loss : losses) {
      boolean storeLost = loss.storeKeepsMajority().equals(Optional.of(false));
      String site = loss.site().orElse("");
      cluster(
          "store-in-one-site",
          WARNING,
          storeLost,
          "The store would be lost with the site %s.".formatted(site),
          "Spread the store's servers over three places, and name them all in each member's file.");
      cluster(
          "site-not-covered",
          WARNING,
          !storeLost && loss.survives().equals(Optional.of(false)),
          "The loss of the site %s would stop the writes.".formatted(site),
          onlyHomeLeads && loss.site().equals(home)
              ? "Remove the tag nofailover from a member in another site, now or after that loss."
              : mayStayLocal
                      || (rule == CrossSite.REMOTE_ONLY && seen.config().synchronous().strict())
                  ? "Keep replicas streaming in other sites, and set synchronous_cross_site to prefer_remote."
                  : "Keep enough replicas streaming in other sites.");
    }
  }

  private void siteSettings() {
    CrossSite rule = seen.config().synchronous().crossSite();
    for (List<String> names : seen.siteNames()) {
      cluster(
          "site-names-alike",
          WARNING,
          names.size() > 1,
          "The names %s count as different sites, so commits may stay in one place."
              .formatted(Words.list(names, "and")),
          "Spell site the same way in these members' files, and restart their agents.");
    }
    Optional<String> unused = whyUnused(rule);
    cluster(
        "site-setting-unused",
        WARNING,
        unused.isPresent(),
        "synchronous_cross_site does not take effect: " + unused.orElse("") + ".",
        "Remove that cause, or remove the setting with edit-config.");
    boolean used = rule != CrossSite.ANY || !seen.siteNames().isEmpty();
    members(
        "site-missing",
        WARNING,
        m -> used && m.published().site().isEmpty(),
        "No site is known for %s, so the rehearsals of a site's loss may be wrong.",
        "Set site in its file, and restart its agent.");
  }

  /**
   * A member without a site has its own finding. A standby cluster keeps the rule for its
   * promotion.
   */
  private Optional<String> whyUnused(CrossSite rule) {
    MemberFacts leader = seen.leader().orElse(null);
    if (leader == null) {
      return Optional.empty();
    }
    Optional<String> home = leader.published().site();
    if (leader.signals().object(Signal.KEPT_SETTINGS).containsKey(CROSS_SITE)) {
      return Optional.of("its value is not valid, and " + rule.text() + " is used instead");
    } else if (!seen.synchronous()) {
      // Without the mode, only the text still has the setting.
      return Json.object(seen.config().text())
          .map(keys -> keys.get(CROSS_SITE))
          .filter(
              value ->
                  !seen.standbyCluster()
                      && !CrossSite.ANY.text().equalsIgnoreCase(value.toString()))
          .map(any -> "synchronous_mode is off");
    } else if (rule == CrossSite.ANY || home.isEmpty()) {
      return Optional.empty();
    } else if (seen.members().stream().allMatch(m -> m.published().site().equals(home))) {
      // The chart sets this preference without knowing where Kubernetes will put the pods.
      boolean scheduled =
          rule == CrossSite.PREFER_REMOTE && seen.members().stream().anyMatch(MemberFacts::inPod);
      return Optional.of("all members are in the site " + home.get()).filter(any -> !scheduled);
    }
    List<MemberFacts> preferred =
        seen.replicas().stream().filter(m -> rule.prefers(home, m.published().site())).toList();
    if (preferred.isEmpty()) {
      return Optional.of("no replica is in a site that " + rule.text() + " asks for");
    }
    return Optional.of(
            "the tag nosync, nostream or replicatefrom rules out " + Words.names(preferred, "and"))
        .filter(any -> preferred.stream().noneMatch(this::mayConfirm));
  }

  private boolean mayConfirm(MemberFacts replica) {
    Tags tags = replica.published().tags();
    return isListed(replica)
        || (!tags.nosync()
            && !tags.nostream()
            && seen.replicas().stream()
                .noneMatch(source -> tags.replicatefrom().equals(Optional.of(source.name()))));
  }

  private void backups() {
    cluster(
        "restore-unfinished",
        CRITICAL,
        seen.standsStillForRestore(),
        "A restore has stopped the writes.",
        "Run matriarchctl restore, which names the next step.");
    cluster(
        "restore-unfinished",
        WARNING,
        seen.upgrade().flatMap(UpgradeRun::restore).isPresent() && !seen.standsStillForRestore(),
        "A restore has not ended. " + seen.upgrade().map(UpgradeRun::summary).orElse(""),
        "Run matriarchctl restore, which names the next step.");
    each(
        "backup-failed",
        WARNING,
        m -> m.backups("failure"),
        (why, on) -> "Backups fail on %s: %s.".formatted(Words.names(on, "and"), why),
        "Mend the cause. The agent tries again within 15 minutes, and matriarchctl backup at once.");
    members(
        "backup-late",
        WARNING,
        m -> m.backups("late").anyMatch("true"::equals),
        "A backup of %s is overdue.",
        "Run matriarchctl backups, which shows whether one is under way.");
    each(
        "drill-failed",
        WARNING,
        m -> m.backups("drill_failure"),
        (why, on) -> "The last trial restore has failed: %s.".formatted(why),
        "Mend the cause, and run matriarchctl drill.");
    each(
        "archive-drops-wal",
        WARNING,
        m -> m.backups("warnings"),
        (why, on) -> "On %s, %s.".formatted(Words.names(on, "and"), why),
        "Remove that option from pgbackrest.conf, unless you prefer a gap to a full disk.");
  }

  private void upgrade() {
    cluster(
        "upgrade-unfinished",
        WARNING,
        seen.upgrade().filter(run -> run.restore().isEmpty()).isPresent(),
        "A major upgrade has not ended. " + seen.upgrade().map(UpgradeRun::summary).orElse(""),
        "Once the new version has proved itself, take a backup and run matriarchctl upgrade --finish.");
  }

  private boolean isListed(MemberFacts member) {
    return seen.view()
        .flatMap(ClusterView::sync)
        .flatMap(stored -> SyncCodec.decode(stored.value()))
        .filter(sync -> sync.lists(member.name()))
        .isPresent();
  }

  private void store() {
    StoreServers servers = seen.store().orElse(StoreServers.UNTOLD);
    cluster(
        "store-away",
        CRITICAL,
        seen.storeLost() || seen.downWithoutStore(),
        "No member that answers can read the store, so none can take the leader lock.",
        "Restore the store's majority, or the network to it.");
    cluster(
        "store-full",
        CRITICAL,
        servers.full(),
        "The store is full, so no member can take the leader lock.",
        "Compact and defragment etcd, then run etcdctl alarm disarm.");
    cluster(
        "store-not-redundant",
        WARNING,
        servers.count() > 0 && servers.count() < FEWEST_STORE_SERVERS,
        "The store has %s, so there is no automatic failover after the loss of one."
            .formatted(servers.count() == 1 ? "one server" : "two servers"),
        "Run three servers of the store, on three machines. With the built-in store, join a third node or a witness.");
    cluster(
        "store-server-silent",
        WARNING,
        !servers.silent().isEmpty(),
        "The store does not answer at " + String.join(", ", servers.silent()) + ".",
        seen.view().isPresent() && servers.count() > 0 && servers.silent().size() >= servers.count()
            ? "If the store was rebuilt without them, wipe their data before they start, or they form a second store. Otherwise start them."
            : seen.view().isPresent()
                ? "Bring that server back before another one fails."
                : "Start the servers that are down, or mend the network to them.");
    for (StoreNodes.Closed link : seen.closedPorts()) {
      boolean vital = link.mattersWithout(seen.leaderName());
      cluster(
          "store-port-closed",
          CRITICAL,
          vital,
          link.text() + ", so the store may stop with the primary's machine.",
          OPEN_PORTS);
      cluster(
          "store-port-closed",
          WARNING,
          !vital,
          link.text() + ", which the store needs after other failures or changes.",
          OPEN_PORTS);
    }
    cluster(
        "store-version",
        WARNING,
        !servers.faulty().isEmpty(),
        "The store may end a healthy leader's lease after a disk stall: "
            + String.join(", ", servers.faulty())
            + ".",
        "Update etcd to 3.4.31, 3.5.13 or newer.");
    members(
        "store-cut-off",
        WARNING,
        m -> seen.view().isPresent() && m.lacksStore(),
        "The store cannot be read from %s.",
        "Check the network, and the store's section in that member's file.");
  }

  private void agents() {
    for (MemberFacts member : seen.members()) {
      Map<String, Object> stuck = member.signals().object(Signal.STUCK);
      if (!stuck.isEmpty()) {
        add(
            "member-stuck",
            WARNING,
            List.of(member),
            "%s makes no progress: %s.".formatted(member.name(), stuck.get("reason")),
            String.valueOf(stuck.get("remedy")));
      }
    }
    members(
        "no-leash",
        WARNING,
        m -> !seen.ownResource() && m.unguarded() && (m.mayLead() || seen.leads(m)),
        "No leash guards %s: if the agent dies or freezes, its primary stays writable beside the next one.",
        "Set leash to on and restart the agent; if it is on, the agent's log names the cause.");
    members(
        "no-leash",
        WARNING,
        m -> seen.ownResource() && m.unguarded() && (m.mayLead() || seen.leads(m)),
        "No leash guards %s: a server outside the JVM stays writable beside the next primary if the JVM dies or freezes.",
        "Call HaNodeBuilder.leash; if you do, the node's log names the cause. A resource inside the JVM must check writableUntil instead.");
    members(
        "open-api",
        WARNING,
        MemberFacts::apiOpen,
        "Anybody who reaches the REST API of %s can reconfigure the cluster.",
        "Set restapi.authentication, allowlist or verify_client, and reload.");
  }

  private void wal() {
    members(
        "disk-full",
        CRITICAL,
        m -> m.downOnFullDisk() && (seen.leads(m) || seen.leaderName().isEmpty()),
        "The disk is full on %s, and PostgreSQL is down.",
        MAKE_ROOM);
    members(
        "disk-full",
        WARNING,
        m -> m.downOnFullDisk() && !seen.leads(m) && seen.leaderName().isPresent(),
        "The disk is full on the replica %s, and PostgreSQL is down.",
        MAKE_ROOM);
    members(
        "archiving-fails",
        WARNING,
        MemberFacts::archivingFails,
        "Archiving fails or stands still on %s: WAL piles up, and the archive falls behind.",
        "Read matriarchctl list and the server's log, and mend archive_command or its destination.");
    members(
        "archive-backlog",
        WARNING,
        MemberFacts::archiveFarBehind,
        "Unarchived WAL on %s exceeds half of archive_keep_size. Beyond that size, a failover leaves a gap in the archive.",
        "Mend or speed up archive_command, or raise archive_keep_size.");
    members(
        "disk-nearly-full",
        WARNING,
        m ->
            !m.downOnFullDisk()
                && m.disks().stream().anyMatch(disk -> disk.freeBytes() < disk.totalBytes() / 20),
        "The disk of the data or the WAL is more than 95% full on %s.",
        "Make room or enlarge it; slots and a failing archive keep WAL.");
    each(
        "archive-gap",
        WARNING,
        m -> m.archiveGap().stream(),
        (span, on) ->
            "The archive lacks WAL %s, so older backups restore only up to the gap's start."
                .formatted(span),
        "Take a new backup, or set archive_gap_dismissed to the gap's end with edit-config.");
    each(
        "slot-holds-wal",
        WARNING,
        m -> m.slots().stream().filter(slot -> holdsWal(m, slot)).map(Slot::name),
        (slot, on) ->
            "The slot %s holds %s of WAL on %s."
                .formatted(slot, Words.bytes(walBytes(slot, on)), Words.names(on, "and")),
        "Let its consumer catch up, or drop the slot; max_slot_wal_keep_size sets a limit.");
    each(
        "slot-lost",
        WARNING,
        m -> m.slots().stream().filter(slot -> slot.lost() && seen.leads(m)).map(Slot::name),
        (slot, on) -> "The slot " + slot + " has lost WAL that its consumer needs.",
        "Drop the slot, create it again and resynchronize its consumer.");
    List<Slot> needed =
        seen.leader().map(MemberFacts::slots).orElse(List.of()).stream()
            .filter(slot -> !slot.ignored() && !slot.abandoned() && !slot.lost())
            .filter(slot -> slot.logical() || !slot.managed())
            .toList();
    each(
        "slot-would-not-survive",
        WARNING,
        m ->
            needed.stream()
                .filter(
                    slot ->
                        forecast.candidates().contains(m) && m.toldSlots() && !m.hasCopyOf(slot))
                .map(Slot::name),
        (slot, on) ->
            "The slot %s would not survive a failover to %s."
                .formatted(slot, Words.names(on, "or")),
        "Name it under slots in the dynamic configuration, or under ignore_slots.");
  }

  private static boolean holdsWal(MemberFacts member, Slot slot) {
    return !slot.lost() && (slot.abandoned() || slot.walBytes() > member.maxWalBytes());
  }

  private static long walBytes(String slot, List<MemberFacts> members) {
    return members.stream()
        .flatMap(member -> member.slots().stream())
        .filter(one -> one.name().equals(slot))
        .mapToLong(Slot::walBytes)
        .max()
        .orElse(0);
  }

  private void certificates() {
    each(
        "certificate-expired",
        CRITICAL,
        m -> m.certificates().stream().filter(this::expired).map(Validity::setting),
        (setting, on) ->
            "The certificate in %s has expired on %s.".formatted(setting, Words.names(on, "and")),
        RENEW);
    each(
        "certificate-expires",
        WARNING,
        m ->
            m.certificates().stream()
                .filter(one -> !expired(one) && nearItsEnd(one))
                .map(
                    one ->
                        one.setting()
                            + " expires at "
                            + one.until().truncatedTo(ChronoUnit.SECONDS)),
        (end, on) -> "The certificate in %s on %s.".formatted(end, Words.names(on, "and")),
        RENEW);
  }

  private boolean expired(Validity certificate) {
    return seen.now().isAfter(certificate.until());
  }

  /**
   * Short-lived certificates are renewed with a third of their life left, and are no risk before.
   */
  private boolean nearItsEnd(Validity certificate) {
    Duration left = Duration.between(seen.now(), certificate.until());
    Duration quarter = Duration.between(certificate.from(), certificate.until()).dividedBy(4);
    return left.compareTo(CERTIFICATE_NOTICE) < 0 && left.compareTo(quarter) < 0;
  }

  private void differences() {
    differ(
        "versions-differ",
        "Matriarch",
        MemberFacts::agentVersion,
        "Finish the upgrade of the agents.");
    differ(
        "versions-differ",
        "PostgreSQL",
        m -> m.setting(SERVER_VERSION),
        "Install one version everywhere, and run matriarchctl restart "
            + seen.cluster()
            + " --rolling --pending.");
    seen.members().stream()
        .flatMap(member -> member.settingNames().stream())
        .filter(name -> !name.equals(SERVER_VERSION))
        .distinct()
        .forEach(
            name ->
                differ(
                    "settings-differ",
                    name,
                    m -> m.setting(name),
                    "Set it with edit-config alone, not in a member's file or by ALTER SYSTEM, and restart members that wait for it."));
  }

  /** Members that never lead may differ: no failover brings their values into force. */
  private void differ(
      String id, String subject, Function<MemberFacts, Optional<String>> value, String remedy) {
    Map<String, List<MemberFacts>> byValue =
        grouped(m -> value.apply(m).filter(any -> m.mayLead() || seen.leads(m)).stream());
    if (byValue.size() > 1) {
      String values =
          byValue.entrySet().stream()
              .map(one -> "'" + one.getKey() + "' on " + Words.names(one.getValue(), "and"))
              .collect(Collectors.joining(", "));
      List<MemberFacts> all = byValue.values().stream().flatMap(List::stream).toList();
      add(id, WARNING, all, subject + " is " + values + ".", remedy);
    }
  }

  private void unknowns() {
    cluster(
        "store-away",
        UNKNOWN,
        seen.view().isEmpty() && !seen.storeLost() && !seen.downWithoutStore(),
        "The store does not answer " + seen.node() + ". No member can take over while it is away.",
        "Restore the store's majority, or this member's way to it.");
    cluster(
        "store-unchecked",
        UNKNOWN,
        seen.view().isPresent() && (seen.store().isEmpty() || seen.storeNodes().isEmpty()),
        "The store did not tell of its servers in time.",
        "Ask again if the machines are busy. Otherwise check the store with its own tools.");
    List<String> untried = seen.storeNodes().map(StoreNodes::untried).orElse(List.of());
    cluster(
        "store-ports-untried",
        UNKNOWN,
        !untried.isEmpty(),
        "It is not known which ports of the store %s can reach."
            .formatted(Words.list(untried, "and")),
        "Ask again. After an upgrade, run matriarch store restart there.");
    cluster(
        "leader-unlisted",
        UNKNOWN,
        seen.leaderName().isPresent() && seen.leader().isEmpty(),
        "The leader has no member record, so it cannot be asked.",
        "Check that its agent runs; if not, its lock expires within ttl.");
    members(
        "member-silent",
        UNKNOWN,
        m -> !m.answers(),
        "No answer came from %s.",
        "Check that the agent runs, and that the others reach its restapi.connect_address.");
    members(
        "member-late",
        UNKNOWN,
        m -> forecast.survives().isEmpty() && m.answersLate(),
        "PostgreSQL did not tell its LSN in time on %s.",
        "Check that machine's load, and ask again.");
    members(
        "member-patroni",
        UNKNOWN,
        m -> m.answers() && m.runsPatroni(),
        "Patroni runs on %s, and tells nothing of watchdog, slots, archiving or certificates.",
        "Check these by hand, or finish the migration.");
    members(
        "member-unchecked",
        UNKNOWN,
        m -> m.answers() && !m.runsPatroni() && !m.inspected(),
        "Not all that a take-over needs is known for %s.",
        "Ask again if its machine is busy. Upgrade an older agent; otherwise check that it can connect to PostgreSQL.");
    each(
        "certificate-unreadable",
        UNKNOWN,
        m -> m.unreadableCertificates().stream(),
        (setting, on) ->
            "The certificate in %s cannot be read on %s."
                .formatted(setting, Words.names(on, "and")),
        "Name a PEM file that the agent's user can read.");
  }

  /** A row about the whole cluster. */
  private void cluster(String id, Status status, boolean holds, String text, String remedy) {
    if (holds) {
      add(id, status, List.of(), text, remedy);
    }
  }

  /** A row about members, whose names take the place of {@code %s} in one finding. */
  private void members(
      String id, Status status, Predicate<MemberFacts> holds, String text, String remedy) {
    List<MemberFacts> members = seen.members().stream().filter(holds).toList();
    if (!members.isEmpty()) {
      add(id, status, members, text.replace("%s", Words.names(members, "and")), remedy);
    }
  }

  /** A row about slots or certificates, with one finding for each name. */
  private void each(
      String id,
      Status status,
      Function<MemberFacts, Stream<String>> names,
      BiFunction<String, List<MemberFacts>, String> text,
      String remedy) {
    grouped(names).forEach((name, on) -> add(id, status, on, text.apply(name, on), remedy));
  }

  private Map<String, List<MemberFacts>> grouped(Function<MemberFacts, Stream<String>> keys) {
    Map<String, List<MemberFacts>> groups = new TreeMap<>();
    for (MemberFacts member : seen.members()) {
      keys.apply(member)
          .forEach(key -> groups.computeIfAbsent(key, any -> new ArrayList<>()).add(member));
    }
    return groups;
  }

  private void add(
      String id, Status status, List<MemberFacts> members, String text, String remedy) {
    List<String> names = members.stream().map(member -> member.name().value()).sorted().toList();
    findings.add(new Finding(id, status, names, seen.worded(text), seen.worded(remedy)));
  }
}
