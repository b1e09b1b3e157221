package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.resource.Divergence;
import io.matriarch.core.resource.FollowRequest;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.StopMode;
import io.matriarch.core.resource.TaskStage;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A copy remembers its epochs, and no other copy does. */
class EpochsTest {
  private static final String SECOND = "pg_wal/00000002.history";
  private static final String FILE = "pgsql_tmp.matriarch.epochs";

  @RegisterExtension final PostgresHarness harness = new PostgresHarness();

  @Test
  void epochsOutlastCrashesAndBelongToOneMember() throws Exception {
    TestNode a = harness.node("a").primary();
    assertThat(a.look().epochs()).isEqualTo(Epochs.NONE);
    Epochs known = a.join(7);
    assertThat(known.copy()).matches("[0-9a-f]{12}");
    assertThat(known.joined()).isPresent();
    a.resource.remember(new Epochs("", 3, 0, Optional.empty()), TestNode.call());
    a.resource.remember(new Epochs("other", 9, 9, Optional.empty()), TestNode.call());
    assertThat(Files.getOwner(a.dataDir.resolve(FILE))).isEqualTo(Files.getOwner(a.dataDir));

    a.stop(StopMode.IMMEDIATE);
    a.adopt();
    assertThat(a.look().epochs()).isEqualTo(known);
    a.startAsPrimary();
    assertThat(a.look().epochs()).isEqualTo(known);

    TestNode b = harness.node("b");
    b.rebuildFrom(a);
    b.startFollowing(a);
    for (byte[] content :
        List.of(Files.readAllBytes(a.dataDir.resolve(FILE)), new byte[0], new byte[80])) {
      Files.write(b.dataDir.resolve(FILE), content);
      assertThat(b.look().epochs()).isEqualTo(Epochs.NONE);
    }
    assertThat(b.join(7).copy()).isNotEqualTo(known.copy());
  }

  @Test
  void aPrimaryThatIsRenamedWhileItRunsKeepsItsCopyAndItsStandby() throws Exception {
    TestNode a = harness.node("a").primary();
    Epochs known = a.join(7);
    SyncStandbys standby = new SyncStandbys(false, 1, SyncStandbys.names(List.of("b")));
    a.resource.waitFor(Optional.of(standby), TestNode.call());

    a.name = "m";
    a.with(same -> same);
    assertThat(a.look().epochs()).isEqualTo(known);
    a.resource.configure(a.cluster, true, TestNode.call());
    assertThat(Files.readString(a.dataDir.resolve("postgresql.conf")))
        .contains("synchronous_standby_names = 'b'");

    a.resource.remember(known, TestNode.call());
    a.stop(StopMode.FAST);
    a.adopt();
    assertThat(a.look().epochs()).isEqualTo(known);
  }

  @Test
  void aStampTravelsWithItsTimelineAndWithNoOther() throws Exception {
    TestNode a = harness.node("a").primary();
    TestNode b = harness.node("b").cloneFrom(a);
    b.resource.promote(TestNode.permit(), "s 4 b", new TestTask());
    assertThat(stamps(b)).containsExactly("s 4 b");
    assertThat(b.dataDir.resolve("pg_wal/00000001.history")).doesNotExist();

    a.sql("CREATE TABLE t ()");
    b.sql("CHECKPOINT");
    b.retainFor("a");
    a.resource.realign(new FollowRequest(b.asSource(), a.cluster), new TestTask());
    a.startFollowing(b);
    b.sql("CREATE TABLE u ()");
    a.awaitWalOf(b);
    TestNode c = harness.node("c").cloneFrom(b);
    assertThat(stamps(c)).as("a clone").containsExactly("s 4 b");
    PostgresHarness.assertSameRows(a, b, c);
    harness.endsBroken("all three are promoted");

    a.resource.promote(TestNode.permit(), "s 6 a", new TestTask());
    assertThat(stamps(a)).containsExactly("s 4 b", "s 6 a");
    assertThat(a.dataDir.resolve(SECOND)).hasSameBinaryContentAs(b.dataDir.resolve(SECOND));

    c.stop(StopMode.FAST);
    Files.writeString(c.dataDir.resolve(SECOND), "# matriarch s 5 c\n", StandardOpenOption.APPEND);
    c.startFollowing(b);
    c.sql("SELECT pg_promote()");
    assertThat(stamps(c))
        .as("by hand, after a promotion that was cut off")
        .containsExactly("s 4 b", "");
  }

  /** Without the comparison, it would stream one twin and tell the other's rank. */
  @Test
  void aReplicaWithTheHistoryFileOfATwinGetsThatOfItsSource() throws Exception {
    TestNode a = harness.node("a").primary();
    TestNode b = harness.node("b").cloneFrom(a);
    TestNode c = harness.node("c").cloneFrom(a);
    await().until(() -> b.streams() && c.streams());
    a.stop(StopMode.FAST);
    c.stop(StopMode.FAST);
    b.resource.promote(TestNode.permit(), "s 6 b", new TestTask());
    b.sql("CHECKPOINT");
    b.retainFor("c");
    c.leaveLockFile(
        c.dataDir.resolve(SECOND),
        Files.readString(b.dataDir.resolve(SECOND)).replace("s 6 b", "s 4 x"));

    assertThat(c.resource.compare(b.asSource(), TestNode.call())).isEqualTo(Divergence.DIVERGED);
    c.resource.realign(new FollowRequest(b.asSource(), c.cluster), new TestTask());
    c.startFollowing(b);
    c.awaitWalOf(b);
    assertThat(stamps(c)).containsExactly("s 6 b");
  }

  private static List<String> stamps(TestNode node) {
    return node.look().history().stream().map(ResourceReport.HistoryEntry::stamp).toList();
  }

  @Test
  void aReadThatFailsTakesNoVoteBack() throws Exception {
    TestNode a = harness.node("a").primary();
    a.resource.remember(new Epochs("", 4, 4, Optional.empty()), TestNode.call());
    assertThat(a.look().epochs().closed()).isEqualTo(4);

    // Permissions do not stop root, but nobody can read a folder as a file.
    Files.delete(a.dataDir.resolve(FILE));
    Files.createDirectory(a.dataDir.resolve(FILE));

    assertThat(a.look().epochs()).isEqualTo(new Epochs("", 0, 4, Optional.empty()));
  }

  @Test
  void aClonedRestoredOrRewoundCopyIsANewOne() throws Exception {
    TestNode a = harness.node("a").primary();
    TestNode b = harness.node("b").cloneFrom(a);
    b.join(1);
    b.resource.remember(new Epochs("", 4, 4, Optional.empty()), TestNode.call());
    Epochs voted = new Epochs("", 0, 4, Optional.empty());
    byte[] former = Files.readAllBytes(b.dataDir.resolve(FILE));
    List<Throwable> late = new ArrayList<>();
    b.resource.rebuild(
        new FollowRequest(a.asSource(), b.cluster),
        new TestTask() {
          @Override
          public void stage(TaskStage stage) {
            late.add(catchThrowable(() -> b.join(2)));
          }
        });
    assertThat(late).isNotEmpty().allMatch(ResourceException.class::isInstance);
    assertThat(b.dataDir.resolve(FILE)).doesNotExist();

    // A backup tool that leaves nothing out.
    Files.write(b.dataDir.resolve(FILE), former);
    assertThat(b.look().epochs()).as("only its vote outlives a copy").isEqualTo(voted);
    b.startFollowing(a);
    assertThat(b.look().epochs()).isEqualTo(voted);

    await().until(b::streams);
    Epochs known = b.join(1);
    assertThat(known.closed()).isEqualTo(4);
    b.resource.realign(new FollowRequest(a.asSource(), b.cluster), new TestTask());
    assertThat(b.look().epochs()).as("nothing to rewind").isEqualTo(known);

    b.startFollowing(a);
    a.join(1);
    b.promote();
    a.sql("CREATE TABLE t ()");
    b.sql("CHECKPOINT");
    // pg_rewind copies the source's file, whatever it says.
    Files.write(b.dataDir.resolve(FILE), Files.readAllBytes(a.dataDir.resolve(FILE)));
    a.resource.realign(new FollowRequest(b.asSource(), a.cluster), new TestTask());
    assertThat(a.dataDir.resolve(FILE)).doesNotExist();
  }
}
