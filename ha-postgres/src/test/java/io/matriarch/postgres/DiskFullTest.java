package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.matriarch.core.internal.shared.rewind.Stamps;
import io.matriarch.core.model.Role;
import io.matriarch.core.resource.Divergence;
import io.matriarch.core.resource.FollowRequest;
import io.matriarch.core.resource.PromotionRefused;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.ResourceReport.RunPhase;
import io.matriarch.core.resource.StopMode;
import io.matriarch.postgres.internal.control.DataDirectory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A file system that is too small for a second copy, until somebody makes it larger. */
@Tag("modules")
class DiskFullTest {
  private static final Duration LONG = Duration.ofSeconds(20);

  @RegisterExtension final PostgresHarness harness = new PostgresHarness();

  private TestNode a;
  private TestNode b;
  private boolean mounted;

  @BeforeEach
  void aReplicaOnASmallFileSystem() throws Exception {
    a = harness.node("a").primary();
    b = harness.node("b");
    Path folder = Files.createDirectories(b.dataDir.getParent());
    mounted = mount("-t", "tmpfs", "-o", "size=200m", "tmpfs", folder.toString());
    assumeTrue(mounted, "only root can mount a small file system");
    b.cloneFrom(a);
    await().atMost(LONG).until(() -> b.look().streaming());
  }

  @AfterEach
  void unmount() throws Exception {
    if (mounted) {
      a.end();
      b.end();
      run("umount", "-l", b.dataDir.getParent().toString());
    }
  }

  private static boolean mount(String... words) throws Exception {
    return run(Stream.concat(Stream.of("mount"), Stream.of(words)).toArray(String[]::new));
  }

  private static boolean run(String... words) throws Exception {
    Process process = new ProcessBuilder(words).redirectErrorStream(true).start();
    process.getInputStream().readAllBytes();
    return process.waitFor() == 0;
  }

  private void resize(long megabytes) throws Exception {
    assertThat(mount("-o", "remount,size=" + megabytes + "m", b.dataDir.getParent().toString()))
        .isTrue();
  }

  private long usedMegabytes() throws Exception {
    var store = Files.getFileStore(b.dataDir);
    return (store.getTotalSpace() - store.getUsableSpace()) >> 20;
  }

  private List<String> beside() throws Exception {
    try (Stream<Path> files = Files.list(b.dataDir.getParent())) {
      return files
          .map(p -> p.getFileName().toString())
          .filter(
              name ->
                  !List.of(
                          "data", "data.log", "data.pgpass", "data.source.conf", ".data.postmaster")
                      .contains(name))
          .toList();
    }
  }

  @Test
  void aCopyThatDoesNotFitIsNotBegunAndOneThatRunsOutIsNotRepeatedUntilThereIsMore()
      throws Exception {
    resize(usedMegabytes() + 60);
    assertThatThrownBy(() -> b.rebuildFrom(a))
        .isInstanceOf(ResourceException.class)
        .hasMessageContaining("cannot copy from a: no room: ")
        .hasMessageEndingWith("matriarchctl reinit test-cluster b")
        .hasMessageContaining(" MB needed, ");
    assertThat(b.look().running()).as("not even stopped").isEqualTo(RunPhase.RUNNING);

    // Without the source's size the present data are the estimate. A wrong one is tried once.
    b.with(config -> config.rewind(Credentials.of("rewinder", "wrong")));
    assertThatThrownBy(() -> b.rebuildFrom(a)).hasMessageContaining(" MB needed, ");
    a.sql(
        "COPY (SELECT repeat('x', 1000000) FROM generate_series(1, 110)) TO '"
            + a.dataDir
            + "/large'");
    resize(usedMegabytes() + 100);
    assertThatThrownBy(() -> b.rebuildFrom(a)).hasMessageContaining("No space left on device");
    assertThat(beside()).isEmpty();
    assertThat(b.look().spoiled()).isFalse();
    assertThatThrownBy(() -> b.rebuildFrom(a)).hasMessageContaining("did not suffice");
    Files.delete(a.dataDir.resolve("large"));
    b.startFollowing(a);
    await().atMost(LONG).until(() -> b.look().streaming());

    resize(300);
    b.rebuildFrom(a);
    assertThat(beside()).isEmpty();
    b.startFollowing(a);
    await().atMost(LONG).until(() -> b.look().streaming());
  }

  @Test
  void aRewindThatRunsOutLeavesTheFormerDataUntilACopyFits() throws Exception {
    ScriptFolder scripts = new ScriptFolder(harness.folder());
    b.promote();
    b.sql("CREATE TABLE more AS SELECT 1");
    b.stop(StopMode.FAST);
    a.sql("CREATE TABLE others AS SELECT 1");
    FollowRequest fromA = new FollowRequest(a.asSource(), TestNode.CLUSTER);
    resize(usedMegabytes() + 10);
    assertThatThrownBy(() -> b.resource.realign(fromA, new TestTask()))
        .hasMessageContaining("not rewound: no room");
    assertThat(b.look().spoiled()).isFalse();

    resize(usedMegabytes() + 75);
    scripts.script(
        "full",
        "echo 'pg_rewind: need to copy 1 MB'\n"
            + "echo 'pg_rewind: error: could not write file: No space left on device'; exit 1");
    b.with(config -> config.binNames(Map.of("pg_rewind", scripts.path("full").toString())));
    assertThatThrownBy(() -> b.resource.realign(fromA, new TestTask()))
        .hasMessageContaining("No space left on device");
    assertThat(b.look().spoiled()).isTrue();
    assertThatThrownBy(() -> b.resource.rebuild(fromA, new TestTask()))
        .hasMessageContaining("no room");
    assertThat(b.dataDir).isDirectory();

    resize(400);
    b.resource.rebuild(fromA, new TestTask());
    assertThat(beside()).singleElement().asString().startsWith("data.old-");
    assertThat(b.look().spoiled()).isFalse();
  }

  @Test
  void onlyAnOrderDeletesCommitsThatAManualFailoverLost() throws Exception {
    TestNode c = harness.node("c").cloneFrom(a);
    c.resource.stopFollowing(c.cluster, new TestTask());
    a.sql("CREATE TABLE lost AS SELECT 1");
    b.awaitWalOf(a);
    a.stop(StopMode.FAST);
    c.resource.promote(TestNode.permit(), Stamps.forced("s 5 c1"), new TestTask());
    b.with(config -> config.removeDataDirectoryOnDivergedTimelines(true));
    await()
        .atMost(LONG)
        .until(() -> b.resource.compare(c.asSource(), TestNode.call()) == Divergence.DIVERGED);
    resize(usedMegabytes() + 60);

    assertThatThrownBy(() -> b.rebuildFrom(c))
        .hasMessageEndingWith("only this member has: matriarchctl reinit test-cluster b");
    assertThat(b.ask("TABLE lost")).isEqualTo("1");

    Path earlier = Files.createDirectory(b.dataDir.resolveSibling("data.lost-1"));
    reinit(c);
    assertThat(earlier).isDirectory();
    c.retainFor("b");
    b.startFollowing(c);
  }

  @Test
  void anOrderDeletesFirstOnlyIfTheCopyThenFitsAndTheSourceAnswers() throws Exception {
    resize(usedMegabytes() + 2);
    assertThatThrownBy(() -> reinit(a))
        .hasMessageContaining("no room even without the present data");

    resize(usedMegabytes() + 60);
    a.stop(StopMode.FAST);
    assertThatThrownBy(() -> reinit(a)).hasMessageContaining("until the source answers");
    assertThat(b.look().running()).isEqualTo(RunPhase.RUNNING);

    a.startAsPrimary();
    long closed = b.join(5).closed();
    for (String leftover : List.of("data.old-1", "data.failed-1", "data.new")) {
      Files.createDirectory(b.dataDir.resolveSibling(leftover));
    }
    reinit(a);
    assertThat(beside()).containsExactly("data.closed");
    assertThat(b.look().epochs().closed()).isEqualTo(closed);
    b.startFollowing(a);
    await().atMost(LONG).until(() -> b.look().streaming());
  }

  @Test
  void anOrderDeletesNothingForAReplicaThatIsBehind() throws Exception {
    TestNode c = harness.node("c").cloneFrom(a);
    c.resource.stopFollowing(c.cluster, new TestTask());
    a.sql("CREATE TABLE later AS SELECT 1");
    b.awaitWalOf(a);
    resize(usedMegabytes() + 60);

    assertThatThrownBy(() -> reinit(c)).hasMessageEndingWith("--from-leader");
    assertThat(b.look().running()).isEqualTo(RunPhase.RUNNING);
    b.sql("TABLE later");

    // The same order deletes the data once its source has that WAL.
    Path marker = Files.createFile(b.dataDir.resolve("only-in-the-former-data"));
    c.resource.follow(new FollowRequest(a.asSource(), c.cluster), new TestTask());
    c.awaitWalOf(a);
    reinit(c);
    assertThat(marker).doesNotExist();
    b.startFollowing(a);
    b.awaitWalOf(a);
    b.sql("TABLE later");
  }

  /** Diverged data are deleted without a look at the source's WAL. */
  @Test
  void aPromotedReplicaNoLongerCountsAsDiverged() throws Exception {
    TestNode c = harness.node("c").cloneFrom(a);
    TestNode early = harness.node("early").cloneFrom(a);
    c.resource.stopFollowing(c.cluster, new TestTask());
    early.promote();
    a.sql("CREATE TABLE later AS SELECT 1");
    b.awaitWalOf(a);
    await()
        .atMost(LONG)
        .until(() -> b.resource.compare(early.asSource(), TestNode.call()) == Divergence.DIVERGED);

    b.promote();
    assertThat(b.look().role()).isEqualTo(Role.PRIMARY);
    resize(usedMegabytes() + 60);

    assertThatThrownBy(() -> reinit(c)).hasMessageEndingWith("--from-leader");
    b.sql("TABLE later");
  }

  @Test
  void aTablespaceCountsAndIsDeletedWithTheData() throws Exception {
    b.stop(StopMode.FAST);
    Path space = Files.createDirectories(b.dataDir.resolveSibling("space/PG_18_1"));
    Files.write(space.resolve("table"), new byte[30 << 20]);
    Files.createSymbolicLink(b.dataDir.resolve("pg_tblspc/99999"), space.getParent());
    resize(usedMegabytes() + 100);

    assertThatThrownBy(() -> b.rebuildFrom(a)).hasMessageContaining("no room: ");
    reinit(a);
    assertThat(space).doesNotExist();
  }

  @Test
  void aReplicaVotesAndFollowsWithoutAFreeBlock() throws Exception {
    TestNode c = harness.node("c").cloneFrom(a);
    // The copy ended a WAL segment, and the next one needs its room beforehand.
    a.sql("CREATE TABLE in_next_segment ()");
    b.awaitWalOf(a);
    c.awaitWalOf(a);
    b.join(5);
    run("sh", "-c", "cat /dev/zero >$0", b.dataDir.resolveSibling("ballast").toString());

    b.resource.stopFollowing(b.cluster, new TestTask());
    assertThat(b.join(1001).closed()).isEqualTo(1000);
    assertThatThrownBy(b::promote)
        .isInstanceOf(PromotionRefused.class)
        .hasMessageContaining("no room");
    c.retainFor("b");
    b.resource.follow(new FollowRequest(c.asSource(), b.cluster), new TestTask());
    // A receiver that its source refuses also says "streaming" for a moment.
    a.sql("SELECT pg_logical_emit_message(true, 'test', 'WAL that needs no block')");
    b.awaitWalOf(a);

    assertThat(DataDirectory.lacksRoom(b.sourceFile())).isFalse();
    assertThat(DataDirectory.lacksRoom(b.dataDir.resolve("postgresql.base.conf")))
        .as("large")
        .isTrue();
    assertThat(DataDirectory.lacksRoom(b.dataDir.resolve("missing"))).isTrue();
  }

  private void reinit(TestNode source) throws Exception {
    b.resource.rebuild(
        new FollowRequest(source.asSource(), b.cluster),
        new TestTask() {
          @Override
          public boolean mayDeleteFirst() {
            return true;
          }
        });
  }
}
