package io.matriarch.agent.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.matriarch.agent.client.Assessment;
import io.matriarch.agent.client.Assessment.Finding;
import io.matriarch.agent.config.RestSection;
import io.matriarch.core.api.NodeStatus;
import io.matriarch.core.config.Json;
import io.matriarch.core.model.LeaderBeacon;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.store.StoreServers;
import io.matriarch.core.wire.MemberCodec;
import io.matriarch.core.wire.PrerequisiteResult;
import io.matriarch.core.wire.PrerequisiteResult.Need;
import io.matriarch.core.wire.PrerequisiteResult.Outcome;
import io.matriarch.operations.internal.check.Machine;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** What a check makes of the members' answers. */
class CheckTest {
  private static final long MB = 1 << 20;
  private static final String ASYNC =
      ", and commits that it has not received are lost (0 bytes of WAL at present).";
  private static final String NO_LOSS = " takes over, and no acknowledged commit is lost.";

  @TestFactory
  Stream<DynamicTest> findings() {
    return Stream.of(
        row("", c -> {}),
        row("", c -> c.synchronous("on", 0, "b")),
        row("", c -> c.synchronous("quorum", 1, "b,c").b.behind(50)),
        row("", c -> c.store = Optional.of(StoreServers.UNTOLD)),
        row(
            "CRITICAL no-leader []",
            c -> {
              c.keys.leader = "";
              c.nodes.remove("a");
            }),
        row("CRITICAL leader-down [a]", c -> c.a.stopped()),
        row(
            "CRITICAL leader-gone [], WARNING not-streaming [b, c], UNKNOWN member-silent [a]",
            c -> withoutStreams(c).a.silent()),
        row(
            "CRITICAL leader-gone [], WARNING not-streaming [b, c], UNKNOWN leader-unlisted []",
            c -> withoutStreams(c).nodes.remove("a")),
        row(
            "CRITICAL leader-gone [], WARNING not-streaming [b], UNKNOWN member-silent [a]",
            c -> {
              c.a.silent();
              c.b.status.remove("replication_state");
              c.c.tags.put("replicatefrom", "b");
            }),
        row("UNKNOWN member-silent [a]", c -> c.a.silent()),
        row("WARNING not-streaming [b, c]", CheckTest::withoutStreams),
        row("CRITICAL leader-read-only [a]", c -> c.a.behind(0).status.put("role", "replica")),
        row("", CheckedCluster::standby),
        row("WARNING not-streaming [a]", c -> c.standby().a.status.remove("replication_state")),
        row("WARNING replay-behind [b]", c -> c.b.replay(0, true)),
        row(
            "WARNING replay-behind [b]",
            c -> c.b.replay(17 * MB, false).server.put("max_wal_bytes", 16 * MB)),
        row("", c -> c.b.replay(17 * MB, false)),
        row("", c -> c.b.replay(0, true).tags.put("nofailover", true)),
        row("CRITICAL second-primary [c], CRITICAL no-candidate []", c -> c.c.primary()),
        row("CRITICAL paused []", c -> c.keys.config = "{\"pause\": true}"),
        row("CRITICAL no-candidate []", c -> c.nodes.keySet().retainAll(Set.of("a"))),
        row(
            "WARNING commits-do-not-wait [a]",
            c ->
                c.synchronous("on", 0, "b")
                    .nodes
                    .values()
                    .forEach(n -> n.settings.put("synchronous_commit", "local"))),
        row("WARNING fast-failover-off []", c -> c.keys.config = "{\"fast_failover\": true}"),
        row("WARNING not-streaming [b]", c -> c.b.status.remove("replication_state")),
        row("WARNING not-streaming [b]", c -> c.b.stopped()),
        says(
            "run matriarchctl reinit",
            c -> {
              c.b.stopped();
              c.b.tags.put("failed_start", "global/pg_control is missing");
            }),
        says(
            "permanently gone, clear this finding with matriarchctl reload",
            c -> c.missing = List.of(NodeName.of("d"))),
        row(
            "",
            c -> {
              c.b.status.remove("replication_state");
              c.b.tags.put("nostream", true);
            }),
        row("WARNING unfit-replica [b]", c -> c.b.behind(2 * MB)),
        row("WARNING unfit-replica [b]", c -> c.b.status.put("watchdog_failed", true)),
        row(
            "CRITICAL store-full []",
            c -> c.store = Optional.of(new StoreServers(3, List.of(), List.of(), true))),
        row("CRITICAL primary-outside-service []", c -> c.store = outsideService("a")),
        row("", c -> c.store = outsideService("former-leader")),
        row("WARNING store-not-redundant []", c -> c.store = Optional.of(StoreServers.of(1))),
        row("WARNING store-not-redundant []", c -> c.store = Optional.of(StoreServers.of(2))),
        row(
            "WARNING store-server-silent []",
            c -> c.store = Optional.of(new StoreServers(3, List.of("e1"), List.of(), false))),
        row(
            "WARNING store-version []",
            c -> c.store = Optional.of(new StoreServers(3, List.of(), List.of("3.4.23"), false))),
        says(
            "delete their data",
            c -> c.store = Optional.of(new StoreServers(1, List.of("e1", "e2"), List.of(), false))),
        row("CRITICAL store-port-closed []", c -> c.closed("b", "witness", true)),
        verdict(null, "it is not known who takes over", c -> c.closed("b", "c", true)),
        row("WARNING store-port-closed []", c -> c.closed("a", "b", true)),
        row("WARNING store-port-closed []", c -> c.closed("b", "c", false)),
        row(
            "UNKNOWN store-ports-untried []",
            c -> c.builtIn = Optional.of(Map.of("untried", List.of("c")))),
        row("UNKNOWN store-unchecked []", c -> c.builtIn = Optional.empty()),
        row("WARNING store-cut-off [b]", c -> c.b.facts.put("reads_store", false)),
        row("WARNING placeholder-password [b]", c -> c.b.facts.put("placeholder_password", true)),
        row("WARNING superuser-trusted [b]", c -> c.b.server.put("trusts_superuser", true)),
        row("WARNING no-leash [b]", c -> c.b.facts.put("guarded", false)),
        row(
            "",
            c -> {
              c.b.tags.put("nofailover", true);
              c.b.facts.put("guarded", false);
              c.b.settings.put("server_version", "18.0");
            }),
        row(
            "CRITICAL leader-down [a], CRITICAL disk-full [a]",
            c -> {
              c.a.status.remove("xlog");
              c.a.disk(0, MB);
            }),
        row(
            "WARNING not-streaming [b], WARNING disk-full [b]",
            c -> {
              c.b.status.remove("xlog");
              c.b.disk(0, MB);
            }),
        row("WARNING cannot-rewind [a]", c -> c.a.server.put("cannot_rewind", true)),
        row("WARNING needs-clone [c]", c -> c.c.tags.put("needs_clone", true)),
        row(
            "WARNING member-stuck [c]",
            c -> c.c.tags.put("stuck", Map.of("reason", "no room", "remedy", "Make room."))),
        row("WARNING archiving-fails [a]", c -> c.a.server.put("archiving_fails", true)),
        row("", c -> c.a.facts.put("backups", Map.of("late", false))),
        row("WARNING backup-late [a]", c -> c.a.facts.put("backups", Map.of("late", true))),
        row(
            "WARNING backup-failed [a]",
            c ->
                c.a.facts.put(
                    "backups",
                    Map.of(
                        "late", true, "last_backup", 0, "failure", "archive_mode is still off"))),
        row(
            "WARNING backup-failed [a]",
            c -> c.a.facts.put("backups", Map.of("failure", "no room"))),
        row(
            "WARNING backup-pending [a]",
            c ->
                c.a.facts.put(
                    "backups",
                    Map.of(
                        "late", true, "last_backup", 0, "failure", "no stanza", "pending", true))),
        row(
            "WARNING backup-pending [a]",
            c -> c.a.facts.put("backups", Map.of("late", false, "last_backup", 0))),
        row(
            "WARNING backup-pending [a]",
            c -> c.a.facts.put("backups", Map.of("late", true, "last_backup", 0))),
        row(
            "WARNING drill-failed [a]",
            c -> c.a.facts.put("backups", Map.of("drill_failure", "no room"))),
        row(
            "WARNING archive-gap [a]",
            c -> c.a.status.put("archive_gap", Map.of("from", "0/7000000", "to", "0/9000000"))),
        row("WARNING slot-holds-wal [a]", c -> c.a.slot("gone", 2048 * MB, "managed")),
        row("WARNING slot-holds-wal [b]", c -> c.b.slot("old", MB, "abandoned")),
        row("WARNING slot-lost [a]", c -> c.a.slot("feed", 0, "logical", "lost")),
        row("WARNING slot-would-not-survive [b, c]", c -> c.a.slot("by_hand", MB)),
        row(
            "WARNING slot-would-not-survive [c]",
            c -> {
              c.a.slot("feed", MB, "logical", "managed");
              c.b.status.put("logical_slots", List.of("feed"));
            }),
        row(
            "",
            c -> {
              c.a.slot("b", MB, "managed");
              c.a.slot("backup", MB, "ignored");
            }),
        row(
            "CRITICAL certificate-expired [b]",
            c -> c.b.certificate(Duration.ofDays(90), Duration.ofDays(-1))),
        row(
            "WARNING certificate-expires [b]",
            c -> c.b.certificate(Duration.ofDays(336), Duration.ofDays(29))),
        row("", c -> c.b.certificate(Duration.ofDays(334), Duration.ofDays(31))),
        row("", c -> c.b.certificate(Duration.ofHours(16), Duration.ofHours(8))),
        row(
            "WARNING certificate-lacks-name [b]",
            c -> {
              c.a.certificate("a", "db.example.com");
              c.b.certificate("b");
              c.c.certificate("c", "db.example.com");
            }),
        row(
            "",
            c -> {
              c.a.certificate("a", "db.example.com");
              c.b.certificate("*.example.com");
              c.c.certificate("c", "db.example.com");
            }),
        row(
            "UNKNOWN certificate-unreadable [b]",
            c -> c.b.facts.put("certificates", Map.of("ssl_cert_file", Map.of()))),
        row("WARNING versions-differ [a, b, c]", c -> c.b.facts.put("version", "0.2.0")),
        row(
            "WARNING versions-differ [a, b, c]",
            c -> {
              c.b.facts.put("version", "0.2.0");
              c.b.tags.put("nofailover", true);
            }),
        row(
            "WARNING version-untested [a, b]",
            c -> {
              for (var node : List.of(c.a, c.b, c.c)) {
                node.status.put("server_version", 200001);
                node.server.put("newest_tested_major", node == c.c ? 20 : 19);
              }
            }),
        row("WARNING versions-differ [a, b, c]", c -> c.b.settings.put("server_version", "18.0")),
        row(
            "WARNING settings-differ [a, b, c]",
            c -> c.b.settings.put("synchronous_commit", "off")),
        row(
            "UNKNOWN store-away []",
            c -> {
              c.keys.inView = false;
              c.store = Optional.empty();
            }),
        row("CRITICAL store-away []", c -> withoutStore(c, c.a, c.b, c.c)),
        row(
            "CRITICAL store-away [], UNKNOWN member-silent [a]",
            c -> withoutStore(c, c.b, c.c).a.silent()),
        row("UNKNOWN store-away []", c -> withoutStore(c, c.a, c.b)),
        row(
            "CRITICAL store-away [], UNKNOWN member-silent [a, c]",
            c -> {
              withoutStore(c, c.b).a.silent();
              c.c.silent();
            }),
        row("UNKNOWN store-unchecked []", c -> c.store = Optional.empty()),
        row("UNKNOWN leader-unlisted []", c -> c.nodes.remove("a")),
        row("UNKNOWN member-silent [b]", c -> c.b.silent()),
        row("UNKNOWN member-silent [b]", c -> c.b.status.put("patroni", Map.of("name", "other"))),
        row(
            "UNKNOWN member-late [b, c]",
            c -> {
              c.synchronous("quorum", 1, "b,c").b.tags.put("stale", true);
              c.c.tags.put("stale", true);
            }),
        row(
            "UNKNOWN member-patroni [b]",
            c -> {
              c.b.patroni = true;
              c.b.facts.clear();
            }),
        row("UNKNOWN member-unchecked [b]", c -> c.b.facts.clear()),
        row("UNKNOWN member-unchecked [b]", c -> c.b.facts.remove("resource")),
        row(
            "WARNING backup-late [a], UNKNOWN member-silent [b]",
            c -> {
              c.b.silent();
              c.a.facts.put("backups", Map.of("late", true));
            }));
  }

  @TestFactory
  Stream<DynamicTest> sites() {
    String[] five = {"n", "s", "w", "n", "s"};
    return Stream.of(
        row("", c -> c.sites(five).synchronous("on", 0, "b")),
        row("", c -> c.sites("n", "n", "n")),
        row(
            "WARNING site-missing [a, b, c]",
            c ->
                c.synchronous("on", 0, "b").keys.config =
                    "{\"synchronous_mode\": true, \"synchronous_cross_site\": \"remote_only\"}"),
        // Two of the five servers have no vote, and may be the two in s.
        loss(
            "If s is lost, a goes on leading. Whether the store keeps its majority is not known.",
            c ->
                c.sites(five)
                    .nodes
                    .values()
                    .forEach(node -> node.knowsStoreOn("a", "b", "c", "d", "e"))),
        row("WARNING site-missing [c]", c -> c.sites("n", "s")),
        row("WARNING store-in-one-site []", c -> c.sites("n", "s", "s")),
        row("WARNING site-not-covered []", c -> c.sites(five).synchronous("on", 0, "d")),
        row("WARNING site-not-covered []", c -> c.sites(five).synchronous("quorum", 3, "b,c,d,e")),
        loss("If n is lost, b" + NO_LOSS, c -> c.sites(five).synchronous("on", 0, "b")),
        loss("If s is lost, a goes on leading.", c -> c.sites(five).synchronous("on", 0, "b")),
        loss(
            "If w is lost, a goes on leading. Whether the store keeps its majority is not known.",
            c -> c.sites("n", "s", "w").c.silent()),
        loss("If n is lost, b or c takes over" + ASYNC, c -> c.sites("n", "s", "w")),
        loss(
            "If s is lost, a goes on leading, but its commits wait for a synchronous standby. Whether the store keeps its majority is not known.",
            c ->
                c.sites("n", "s", "s")
                    .strict()
                    .nodes
                    .values()
                    .forEach(node -> node.knowsStoreOn("a", "b", "elsewhere"))),
        loss(
            "Any one member may fail if the store keeps its majority, but not any two. Set synchronous_node_count to 2 to survive the loss of any two.",
            c -> c.sites(new String[5]).synchronous("quorum", 3, "b,c,d,e")),
        loss(
            "Any 2 members may fail together, if the store keeps its majority.",
            c ->
                c.sites(new String[5]).synchronous("quorum", 2, "b,c,d,e").keys.config =
                    "{\"synchronous_mode\": \"quorum\", \"synchronous_node_count\": 2}"));
  }

  @TestFactory
  Stream<DynamicTest> siteSettings() {
    return Stream.of(
        row("", c -> c.sites("ip-1-11", "ip-11-1", "ip-111").crossSite("prefer_remote", "b")),
        row(
            "",
            c ->
                c.sites("n", "n", "n").crossSite("prefer_remote", "b").a.facts.put("in_pod", true)),
        row("WARNING site-missing [a, b, c]", c -> c.crossSite("prefer_remote", "b")),
        row(
            "WARNING site-not-covered [], WARNING site-names-alike []",
            c -> c.sites("north", "s", "w", "North").crossSite("prefer_remote", "d")),
        says(
            "The similar names DC_1 and dc1 are treated as different",
            c -> c.sites("dc1", "DC_1", "dc2")),
        says(
            "all members are in the site n",
            c -> c.sites("n", "n", "n").crossSite("prefer_remote", "b")),
        says(
            "synchronous_mode is off",
            c -> c.sites("n", "s", "w").keys.config = "{\"synchronous_cross_site\": \"balanced\"}"),
        says(
            "its value is not valid",
            c -> c.a.tags.put("kept_settings", Map.of("synchronous_cross_site", "any"))),
        says(
            "no replica is in a site that prefer_local",
            c -> c.sites("n", "s", "w").crossSite("prefer_local", "b")),
        says(
            "rules out c",
            c -> c.sites("n", "n", "s").crossSite("prefer_remote", "b").c.tags.put("nosync", true)),
        says(
            "rules out c",
            c ->
                c.sites("n", "n", "s")
                    .crossSite("prefer_remote", "b")
                    .c
                    .tags
                    .put("replicatefrom", "b")),
        says(
            "Remove the tag nofailover from a member in another site",
            c -> {
              c.sites("n", "n", "s")
                  .crossSite("prefer_remote", "b,c")
                  .c
                  .tags
                  .put("nofailover", true);
              c.store = Optional.of(StoreServers.UNTOLD);
            }));
  }

  @TestFactory
  Stream<DynamicTest> unprotectedCommits() {
    return Stream.of(
        says(
            "Commits are unprotected",
            c -> {
              c.synchronous("on", 0, "b").keys.sync = "{\"leader\": \"a\", \"sync_standby\": null}";
              c.nodes.keySet().retainAll(Set.of("a"));
            }));
  }

  private static DynamicTest says(String words, Consumer<CheckedCluster> change) {
    return dynamicTest(
        words,
        () ->
            assertThat(changed(change).findings())
                .anyMatch(one -> (one.text() + one.remedy()).contains(words)));
  }

  private static DynamicTest loss(String text, Consumer<CheckedCluster> change) {
    return dynamicTest(
        text,
        () ->
            assertThat(changed(change).losses()).extracting(Assessment.Loss::text).contains(text));
  }

  @TestFactory
  Stream<DynamicTest> majority() {
    return Stream.of(
        row("", c -> c.majority(new String[3])),
        row("", c -> c.majority(new String[4])),
        row("", c -> c.majority(new String[5])),
        row("", c -> c.majority(new String[7])),
        row("", c -> c.majority("north", "south", "west", "north", "south")),
        row("WARNING commits-on-one-disk []", c -> c.mayAdviseMajority = true),
        row("", c -> c.strict().mayAdviseMajority = true),
        says(
            "edit-config -s synchronous_mode=quorum -s synchronous_majority=true.",
            c -> c.synchronous("on", 0, "b").mayAdviseMajority = true),
        says(
            "edit-config -s synchronous_mode_strict=null.",
            c ->
                c.majority(new String[3]).keys.config =
                    c.keys.config.replaceFirst("strict\":true", "strict\":false")),
        says(
            "edit-config -s majority.members.c=null.",
            c ->
                c.majority(new String[3]).keys.config =
                    "{\"synchronous_mode\": \"quorum\", \"synchronous_majority\": true, \"majority\": {\"members\": {\"c\": false}}}"),
        says(
            "edit-config -s majority.members.e=false",
            c -> {
              c.majority(new String[5]).nodes.remove("e");
              c.builtIn = Optional.empty();
            }),
        says("no site has half of them", c -> c.majority("north", "north", "south", "south")),
        says(
            "-s synchronous_mode_strict=false",
            c -> c.majority(new String[3]).a.status.put("commits_blocked", true)));
  }

  @TestFactory
  Stream<DynamicTest> needs() {
    String none = "CRITICAL no-candidate [], ";
    return Stream.of(
        row("", CheckedCluster::strict),
        row("CRITICAL commits-wait [a]", c -> c.a.status.put("commits_blocked", true)),
        row("CRITICAL store-on-primary [b]", c -> c.b.knowsStoreOn("a")),
        row("CRITICAL store-on-primary [b]", c -> c.b.knowsStoreOn("a", "a", "c")),
        row("", c -> c.b.knowsStoreOn("a", "c")),
        row(
            "CRITICAL store-on-primary [b], WARNING store-server-silent []",
            c -> {
              c.store = Optional.of(new StoreServers(3, List.of("c:2379"), List.of(), false));
              c.b.knowsStoreOn("a", "b");
            }),
        row(
            "WARNING store-server-silent []",
            c -> {
              c.store = Optional.of(new StoreServers(3, List.of("a:2379"), List.of(), false));
              c.b.knowsStoreOn("b", "c");
            }),
        row("CRITICAL same-address [b, c]", c -> c.c.host = "B"),
        row("WARNING api-unreachable [b]", c -> c.b.tried(Need.API, "c", Outcome.FAILED)),
        row(
            none + "WARNING api-unreachable [b], WARNING api-unreachable [c]",
            c -> {
              c.synchronous("quorum", 1, "b,c").b.tried(Need.API, "c", Outcome.FAILED);
              c.c.tried(Need.API, "b", Outcome.FAILED);
            }),
        row("WARNING reload-fails [b]", c -> c.b.fails(Need.RELOAD)),
        row(
            none + "CRITICAL reload-fails [b]",
            c -> c.synchronous("quorum", 1, "b,c").b.fails(Need.RELOAD)),
        row("CRITICAL not-writable [b]", c -> c.b.fails(Need.FILES)),
        row("CRITICAL program-missing [b]", c -> c.b.fails(Need.PRE_PROMOTE)),
        row("WARNING program-missing [c]", c -> c.strict().c.fails(Need.PRE_PROMOTE)),
        row("WARNING program-missing [b]", c -> c.b.fails(Need.PROGRAMS)),
        row("CRITICAL disk-full [b]", c -> c.b.disk(31 * MB, 100 * MB)),
        row("WARNING disk-nearly-full [a]", c -> c.a.disk(49 * MB, 1000 * MB)),
        row("", c -> c.a.disk(50 * MB, 1000 * MB)),
        row("", c -> c.a.disk(0, 0)),
        row(
            "WARNING archive-backlog [a]",
            c ->
                c.a.server.putAll(
                    Map.of("archive_keep_bytes", 64 * MB, "unarchived_bytes", 48 * MB))),
        row(
            "",
            c ->
                c.a.server.putAll(
                    Map.of("archive_keep_bytes", 64 * MB, "unarchived_bytes", 32 * MB))),
        row("WARNING cannot-follow [b]", c -> c.a.tried(Need.ADDRESS, "b", Outcome.FAILED)),
        row("WARNING cannot-follow [b]", c -> c.b.tried(Need.ADMISSION, "c", Outcome.FAILED)),
        row(
            "",
            c -> {
              c.c.tried(Need.LOGIN, "b", Outcome.FAILED);
              c.b.tried(Need.ADMISSION, "c", Outcome.SKIPPED);
            }),
        row(
            "WARNING cannot-follow [b]",
            c -> {
              c.c.tried(Need.PASSWORD, "b", Outcome.FAILED);
              c.b.tried(Need.ADMISSION, "c", Outcome.SKIPPED);
            }),
        row(
            "WARNING cannot-follow [b]",
            c -> {
              c.c.tried(Need.LOGIN, "b", Outcome.FAILED);
              c.b.tried(Need.ADMISSION, "c", Outcome.PASSED);
            }),
        row("WARNING reload-fails [b]", c -> c.b.fails(Need.ACCESS_RULES)),
        row("UNKNOWN not-tried [b]", c -> c.c.server.put("trials", List.of())),
        row(
            "UNKNOWN not-tried [b], UNKNOWN no-standby-left [b]",
            c -> c.strict().c.tried(Need.ADDRESS, "b", Outcome.UNKNOWN)),
        row(
            none + "CRITICAL no-standby-left [b], WARNING cannot-follow [b]",
            c -> c.strict().c.tried(Need.LOGIN, "b", Outcome.FAILED)),
        row(none + "CRITICAL no-standby-left [b]", c -> c.strict().nodes.remove("c")),
        row(none + "CRITICAL no-standby-left [b]", c -> c.strict().c.tags.put("nosync", true)),
        row("", c -> c.strict().c.tags.put("replicatefrom", "a")),
        row("CRITICAL no-standby-left [b]", c -> c.b.waitsFor(1, "a", "b")),
        row("CRITICAL no-standby-left [b]", c -> c.b.waitsFor(2, "*")),
        row("", c -> c.b.waitsFor(1, "C")),
        row("WARNING too-few-senders-or-slots [b]", c -> c.b.fails(Need.CAPACITY)),
        row("CRITICAL clients-refused [b]", c -> c.b.fails(Need.CLIENTS)),
        row("CRITICAL read-only-default [b]", c -> c.b.fails(Need.WRITES)),
        row("CRITICAL read-only-default [a]", c -> c.a.fails(Need.WRITES)),
        verdict(
            false,
            "clients get no working primary: b refuses writes",
            c -> List.of(c.a, c.b, c.c).forEach(node -> node.fails(Need.WRITES))),
        row("UNKNOWN member-unchecked [b]", c -> c.b.facts.remove("trials")),
        verdict(null, "c may lose the election to b", c -> c.b.fails(Need.WRITES)),
        verdict(true, "now, c takes over", c -> c.b.behind(10).fails(Need.WRITES)));
  }

  @Test
  void withBackupsTheWayToADroppedTableIsNamed() {
    assertThat(changed(c -> c.keys.config = "{\"backup\": {\"full\": \"weekly\"}}").notChecked())
        .anyMatch(line -> line.contains("matriarchctl restore batman"));
  }

  @Test
  void withoutAScheduleADroppedTableNeedsAnotherBackup() {
    for (String config : List.of("{}", "{\"backup\": {\"hour\": 2}}")) {
      assertThat(changed(c -> c.keys.config = config).notChecked())
          .anyMatch(line -> line.contains("a backup of your own"))
          .noneMatch(line -> line.contains("matriarchctl restore"));
    }
  }

  @Test
  void whatWasNotTriedIsSaid() {
    Assessment report =
        changed(
            c -> {
              c.b.patroni = true;
              c.b.facts.clear();
              c.c.knowsStoreOn("proxy");
              c.c.tried(Need.CLIENTS, "", Outcome.SKIPPED);
            });
    assertThat(report.notChecked())
        .hasSize(5)
        .startsWith(
            "the requirements for a failover on b, because no test results were received from there",
            "whether c would reach the store without the primary's machine",
            "whether c would admit clients, since why");
  }

  @Test
  void serversAreToldByAddressAndOnlyIfTheyAnswer() {
    StoreServers store =
        new StoreServers(
            3,
            List.of("127.0.0.2:1"),
            List.of(),
            false,
            List.of("127.0.0.1:1", "127.0.0.2:1", "[::1]:1"));
    assertThat(
            Machine.facts(
                Optional.of(
                    MemberRecord.addressOnly(NodeName.of("a"), "http://127.0.0.3:1/patroni")),
                store))
        .containsEntry("machine", List.of("127.0.0.3"))
        .containsEntry("store_servers", List.of(List.of("127.0.0.1"), List.of("0:0:0:0:0:0:0:1")));
  }

  @Test
  void anOwnResourceIsAdvisedTheLeashThatItCanHave() {
    Assessment report =
        changed(
            c -> {
              c.b.scheme = "valkey";
              c.b.facts.put("guarded", false);
            });

    assertThat(report.findings())
        .extracting(Finding::remedy)
        .singleElement()
        .asString()
        .contains("HaNodeBuilder.leash");
  }

  private static CheckedCluster withoutStreams(CheckedCluster cluster) {
    cluster.b.status.remove("replication_state");
    cluster.c.status.remove("replication_state");
    return cluster;
  }

  /** b makes the check, and its own read fails. */
  private static CheckedCluster withoutStore(CheckedCluster cluster, CheckedCluster.Node... nodes) {
    cluster.keys.inView = false;
    Stream.of(nodes).forEach(node -> node.facts.put("reads_store", false));
    return cluster;
  }

  @Test
  void aStoreThatIsAwayHasNoServerToSpare() {
    StoreServers twoSilent = new StoreServers(3, List.of("e1", "e2"), List.of(), false);

    assertThat(
            changed(c -> withoutStore(c, c.a, c.b, c.c).store = Optional.of(twoSilent)).findings())
        .extracting(Finding::remedy)
        .hasSize(2)
        .noneMatch(remedy -> remedy.contains("before another store server fails"));
  }

  @TestFactory
  Stream<DynamicTest> verdicts() {
    return Stream.of(
        verdict(false, "so no failover is possible.", c -> withoutStore(c, c.a, c.b, c.c)),
        verdict(
            true,
            "The leader a seems to be gone. When its lock expires, b or c takes over",
            c -> withoutStreams(c).a.silent()),
        verdict(true, "If a is lost now, b or c takes over" + ASYNC, c -> {}),
        verdict(true, "c or b takes over" + ASYNC, c -> c.b.behind(10)),
        verdict(true, "c or b takes over" + ASYNC, c -> c.c.tags.put("failover_priority", 2)),
        verdict(
            true,
            "now, c takes over, and commits that it has not received are lost (1024 kB",
            c -> {
              c.b.behind(MB + 1);
              c.c.behind(MB);
            }),
        verdict(
            true,
            "now, c takes over",
            c -> {
              c.b.tags.put("nofailover", true);
              c.c.behind(10);
            }),
        verdict(
            true,
            "now, c takes over",
            c -> {
              c.keys.config = "{\"failsafe_mode\": true}";
              c.keys.failsafe = "{\"a\": \"x\", \"c\": \"y\"}";
            }),
        verdict(true, "now, b" + NO_LOSS, c -> c.synchronous("on", 0, "b")),
        verdict(
            true,
            "now, c" + NO_LOSS,
            c -> c.synchronous("on", 0, "b").b.tags.put("nofailover", true)),
        verdict(true, "now, c or b" + NO_LOSS, c -> c.synchronous("quorum", 1, "b,c").b.behind(50)),
        verdict(
            true,
            "b takes over" + ASYNC,
            c -> c.synchronous("on", 0, "b").a.settings.put("synchronous_commit", "off")),
        verdict(
            true,
            "b takes over, and commits of roles, databases or subscriptions that turn synchronous_commit off may",
            c -> c.synchronous("on", 0, "b").a.server.put("some_commit_alone", true)),
        verdict(
            true,
            "whether commits are lost is not known",
            c -> c.synchronous("on", 0, "b").a.status.remove("replication")),
        verdict(false, "may lack acknowledged commits", c -> c.synchronous("on", 0, "")),
        verdict(
            true,
            "whether commits are lost is not known",
            c -> c.synchronous("on", 0, "b").a.silent()),
        verdict(
            true,
            "takes over as standby leader.",
            c -> c.keys.config = "{\"standby_cluster\": {\"host\": \"far\"}}"),
        verdict(
            true,
            "Nobody leads, and b or c takes over",
            c -> {
              c.keys.leader = "";
              c.nodes.remove("a");
            }),
        verdict(
            false,
            "no member takes over: the cluster is paused.",
            c -> c.keys.config = "{\"pause\": true}"),
        verdict(
            false,
            "b would log \"my wal position exceeds maximum replication lag",
            c -> {
              c.b.behind(2 * MB);
              c.nodes.remove("c");
            }),
        verdict(
            false,
            "b would log \"I lack acknowledged commits",
            c -> {
              c.synchronous("on", 0, "b").b.behind(200);
              c.nodes.remove("c");
            }),
        verdict(
            false,
            "c would log \"I may lack acknowledged commits",
            c -> c.synchronous("on", 0, "b").nodes.remove("b")),
        verdict(
            false,
            "b would log \"I may lack acknowledged commits",
            c -> c.synchronous("quorum", 1, "b,c").c.stopped()),
        verdict(
            false,
            "b cannot read the store; c yields to b.",
            c -> {
              c.b.facts.put("reads_store", false);
              c.c.behind(10);
            }),
        verdict(false, "b finds no system identifier", c -> c.keys.systemId = ""),
        verdict(
            null,
            "it is not known who takes over: b does not answer",
            c -> {
              c.b.silent();
              c.nodes.remove("c");
            }),
        verdict(
            null,
            "it is not known",
            c -> {
              c.synchronous("quorum", 1, "b,c").c.tags.put("nofailover", true);
              c.c.silent();
            }),
        verdict(
            null,
            "b runs Patroni, which decides by its own rules; c yields to b.",
            c -> {
              c.b.patroni = true;
              c.c.behind(10);
            }),
        verdict(null, "The store does not answer b", c -> c.keys.inView = false));
  }

  @TestFactory
  Stream<DynamicTest> impasses() {
    Map<String, String> stuck = Map.of("reason", "other WAL", "remedy", "Choose.");
    return Stream.of(
        verdict(
            false,
            "Nobody takes over until a or b is back; to go on and lose any commits that c lacks, make sure that no other primary runs, and run matriarchctl failover batman --candidate c.",
            c -> leaderless(c.synchronous("on", 0, "b")).nodes.remove("b")),
        verdict(
            null, "until a or b is back", c -> leaderless(c.synchronous("on", 0, "b")).b.silent()),
        verdict(
            false,
            "until a or a group of 2 among d and e is back",
            c -> leaderless(c.synchronous("quorum", 3, "b,c,d,e"))),
        verdict(false, "--candidate c.", c -> leaderless(c.synchronous("on", 0, "")).b.behind(1)),
        verdict(
            false,
            "query b and c for your latest rows",
            c -> leaderless(c.synchronous("on", 0, "")).b.status.put("timeline", 2)),
        verdict(
            false,
            "query b and c for your latest rows",
            c -> leaderless(c).nodes.values().forEach(n -> n.tags.put("stuck", stuck))),
        verdict(
            false,
            "waits for b to get ready",
            c -> leaderless(c.synchronous("on", 0, "b")).b.stopped()),
        verdict(
            false,
            "until the last primary is back; to go on",
            c -> leaderless(c).nodes.values().forEach(n -> n.behind(2 * MB))),
        verdict(
            false,
            "remove the tag nofailover from b or c",
            c -> leaderless(c).nodes.values().forEach(n -> n.tags.put("nofailover", true))),
        verdict(
            false,
            "matriarchctl resume batman",
            c -> leaderless(c).keys.config = "{\"pause\": true}"),
        verdict(
            false,
            "until the agent of a is back",
            c ->
                leaderless(c).beacon =
                    new LeaderBeacon(0, Map.of(LeaderBeacon.UNGUARDED + "a", 1L), List.of())),
        verdict(
            false,
            "--candidate c.",
            c ->
                leaderless(c.synchronous("on", 0, "c")).nodes.values().forEach(n -> n.behind(200))),
        verdict(
            false,
            "PostgreSQL may still take writes on a: start its agent before",
            c -> {
              leaderless(c).keys.config = "{\"pause\": true}";
              c.beacon = new LeaderBeacon(0, Map.of(LeaderBeacon.UNGUARDED + "a", 1L), List.of());
            }),
        verdict(
            false,
            "there is later WAL on b",
            c -> {
              leaderless(c.synchronous("on", 0, "")).b.tags.put("nofailover", true);
              c.c.behind(1);
            }),
        verdict(
            false,
            "there is later WAL on b",
            c -> {
              leaderless(c.synchronous("on", 0, "b")).b.tags.put("stuck", stuck);
              c.b.facts.put("reads_store", false);
              c.c.behind(1);
            }),
        verdict(
            false,
            "to go on with b, which should have every commit",
            c -> lostInPause(c.synchronous("on", 0, "b"))),
        verdict(
            false,
            "lose any commits that c lacks",
            c -> lostInPause(c.synchronous("quorum", 1, "b,c")).b.behind(1)),
        verdict(
            false,
            "lose any commits that c lacks",
            c -> lostInPause(c.synchronous("quorum", 1, "b,c")).nodes.remove("b")),
        verdict(
            false,
            "lose any commits that c lacks",
            c -> lostInPause(c.synchronous("on", 0, "b")).nodes.remove("b")),
        verdict(false, "lose any commits", CheckTest::lostInPause),
        verdict(
            false,
            "lose any commits that b lacks",
            c -> lostInPause(c.synchronous("on", 0, "b")).b.tags.put("restarted", true)),
        verdict(null, "it is unknown whether a primary runs", c -> withoutStore(c).nodes.clear()),
        verdict(
            null,
            "A member that is unreachable from here may still be the primary",
            c -> {
              withoutStore(c, c.b).a.silent();
              c.c.silent();
            }),
        verdict(false, "no system identifier", c -> leaderless(c).keys.systemId = ""),
        verdict(
            false,
            "a stays the primary only until its lease ends",
            c -> withoutStore(c, c.a, c.b, c.c)),
        verdict(
            false,
            "start a and d and the store",
            c -> {
              withoutStore(c, c.b, c.c).a.silent();
              c.missing = List.of(NodeName.of("d"));
            }),
        verdict(false, "leave the agents running", c -> withoutStore(c, c.a, c.b, c.c).a.stopped()),
        verdict(
            null,
            "start a and c and the store",
            c -> {
              withoutStore(c, c.b).a.silent();
              c.c.silent();
            }));
  }

  private static CheckedCluster lostInPause(CheckedCluster cluster) {
    cluster.beacon = new LeaderBeacon(0, Map.of(LeaderBeacon.UNGUARDED + "a", 1L), List.of());
    return leaderless(cluster);
  }

  private static CheckedCluster leaderless(CheckedCluster cluster) {
    cluster.keys.leader = "";
    cluster.nodes.remove("a");
    return withoutStreams(cluster);
  }

  @Test
  void clientsShareOneCheck() throws Exception {
    FixedNode node = new FixedNode(Statuses.primary().build());
    AtomicInteger reads = new AtomicInteger();
    TestTicker ticker = new TestTicker();
    try (RestServer server = RestServer.start(Loopback.section(), node, ticker)) {
      NodeName name = node.status.name();
      String key = "{\"matriarch\": \"0.1.0\", \"api_url\": \"http://127.0.0.1:%d/patroni\"}";
      node.status =
          Statuses.primary()
              .with(
                  s -> s.members.put(name, MemberCodec.decode(name, key.formatted(server.port()))))
              .build();
      node.reread =
          () -> {
            reads.incrementAndGet();
            return CompletableFuture.completedFuture(node.status);
          };
      Http http = Http.to(server);

      assertThat(http.get("/ha/check").body()).contains("\"CRITICAL\"", "there is no replica");
      assertThat(http.get("/ha/metrics").body())
          .contains(
              "patroni_check_finding{finding=\"no-candidate\",scope=\"batman\",name=\"b\"} 1\n")
          .contains("patroni_check_candidates{scope=\"batman\",name=\"b\"} 0\n");
      assertThat(reads).hasValue(1);

      node.reread = () -> CompletableFuture.failedFuture(new IllegalStateException("away"));
      node.status = Statuses.primary().with(s -> s.inView = false).build();
      ticker.advance(Duration.ofSeconds(2));
      assertThat(http.get("/ha/check").body()).contains("store-away", "\"survives\": null");
      assertThat(http.get("/ha/metrics").body()).doesNotContain("patroni_check_candidates");
      assertThat(http.get("/ha/facts").statusCode()).isEqualTo(200);
    }
  }

  @Test
  void aMemberIsMissedUntilItIsBackOrReplacedOrForgotten() throws Exception {
    FixedNode node = new FixedNode(Statuses.primary().build());
    node.reread = () -> CompletableFuture.completedFuture(node.status);
    TestTicker ticker = new TestTicker();
    RestSection section = Loopback.section();
    try (RestServer server = RestServer.start(section, node, ticker)) {
      Http http = Http.to(server);
      String missed = " down, or cut off";

      assertThat(check(http, node, ticker, "b", "c", "d")).doesNotContain(missed);
      assertThat(check(http, node, ticker, "b", "c")).contains("d is" + missed);
      ticker.advance(Duration.ofDays(30));
      assertThat(check(http, node, ticker, "b")).contains("c and d are" + missed);
      assertThat(check(http, node, ticker, "b", "c")).contains("d is" + missed);
      assertThat(check(http, node, ticker, "b", "c", "new")).doesNotContain(missed);
      assertThat(check(http, node, ticker, "b", "c"))
          .contains("new is" + missed, "matriarchctl reload batman.");
      server.reconfigure(section);
      assertThat(check(http, node, ticker, "b", "c")).doesNotContain(missed);
    }
  }

  @Test
  void aMemberThatReturnsDuringACheckIsStillMissed() throws Exception {
    FixedNode node = new FixedNode(Statuses.primary().build());
    node.reread = () -> CompletableFuture.completedFuture(node.status);
    TestTicker ticker = new TestTicker();
    try (RestServer server = RestServer.start(Loopback.section(), node, ticker)) {
      Http http = Http.to(server);
      check(http, node, ticker, "b", "c");
      NodeStatus back = node.status;
      node.reread =
          () -> {
            NodeStatus read = node.status;
            node.status = back;
            return CompletableFuture.completedFuture(read);
          };

      assertThat(check(http, node, ticker, "b")).contains("c is down, or cut off");
    }
  }

  @Test
  void aNodeOfTheBuiltInStoreIsMissedByAnAgentThatNeverSawIt() throws Exception {
    FixedNode node = new FixedNode(Statuses.primary().build());
    node.reread = () -> CompletableFuture.completedFuture(node.status);
    node.builtInStore = Map.of("members", List.of("b", "c"));
    TestTicker ticker = new TestTicker();
    try (RestServer server = RestServer.start(Loopback.section(), node, ticker)) {
      Http http = Http.to(server);

      assertThat(check(http, node, ticker, "b"))
          .contains("c is down, or cut off", "permanently gone, run matriarch store remove")
          .doesNotContain("matriarchctl reload");
      assertThat(check(http, node, ticker, "b", "c")).doesNotContain("member-missing");
    }
  }

  @Test
  void aMemberTriesTheOthersAddresses() throws Exception {
    FixedNode node = new FixedNode(Statuses.primary().build());
    try (RestServer server = RestServer.start(Loopback.section(), node, new TestTicker())) {
      Statuses keys = Statuses.primary();
      keys.members.clear();
      NodeName other = NodeName.of("other");
      keys.members.put(
          other, MemberRecord.addressOnly(other, "http://127.0.0.1:" + server.port() + "/patroni"));
      node.status = keys.build();
      Map<String, Object> facts =
          Json.object(Http.to(server).get("/ha/facts").body()).orElseThrow();
      assertThat(PrerequisiteResult.decode(facts.get("trials")))
          .singleElement()
          .extracting(
              PrerequisiteResult::need, PrerequisiteResult::peer, PrerequisiteResult::outcome)
          .containsExactly(Need.API, "other", Outcome.FAILED);
    }
  }

  /** The members have no address, so nobody is asked. */
  private static String check(Http http, FixedNode node, TestTicker ticker, String... members)
      throws Exception {
    Statuses keys = Statuses.primary();
    keys.members.clear();
    Stream.of(members)
        .map(NodeName::of)
        .forEach(name -> keys.members.put(name, MemberCodec.decode(name, "{}")));
    node.status = keys.build();
    ticker.advance(Duration.ofSeconds(2));
    return http.get("/ha/check").body();
  }

  private static DynamicTest row(String expected, Consumer<CheckedCluster> change) {
    return dynamicTest(
        expected.isEmpty() ? "OK" : expected,
        () -> {
          Assessment report = changed(change);
          assertThat(
                  report.findings().stream()
                      .map(one -> one.status() + " " + one.id() + " " + one.members())
                      .collect(Collectors.joining(", ")))
              .isEqualTo(expected);
          assertThat(Json.object(Json.compact(report.document())).flatMap(Assessment::decode))
              .contains(report);
          assertThat(report.status().name())
              .isEqualTo(expected.isEmpty() ? "OK" : expected.split(" ", 2)[0]);
          assertThat(report.findings())
              .extracting(Finding::text)
              .allMatch(text -> text.endsWith("."));
        });
  }

  private static DynamicTest verdict(
      Boolean survives, String words, Consumer<CheckedCluster> change) {
    return dynamicTest(
        words,
        () -> {
          Map<String, Object> document = changed(change).document();
          assertThat(document.get("verdict")).asString().contains(words);
          assertThat(document).containsEntry("survives", survives);
        });
  }

  private static Assessment changed(Consumer<CheckedCluster> change) {
    CheckedCluster cluster = new CheckedCluster();
    change.accept(cluster);
    return cluster.report();
  }

  private static Optional<StoreServers> outsideService(String leader) {
    return Optional.of(
        new StoreServers(
            3, List.of(), List.of(), false, List.of(), Optional.of(NodeName.of(leader))));
  }
}
