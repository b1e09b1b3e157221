package io.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.model.Epochs;
import io.matriarch.core.resource.FollowRequest;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.StopMode;
import io.matriarch.core.resource.TaskStage;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A copy remembers its epochs, and no other copy does. */
class EpochsTest {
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
