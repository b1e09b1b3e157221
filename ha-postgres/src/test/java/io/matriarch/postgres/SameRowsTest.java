package io.matriarch.postgres;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.matriarch.core.resource.StopMode;
import io.matriarch.testkit.server.SameRows;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The comparison of rows, by which other tests are judged, notices what is wrong. */
class SameRowsTest {
  @RegisterExtension final PostgresHarness harness = new PostgresHarness();

  private TestNode a;
  private TestNode b;

  @BeforeEach
  void twoNodes() throws Exception {
    a = harness.node("a").primary();
    b = harness.node("b").cloneFrom(a);
  }

  @Test
  void aStreamingReplicaWithOneOtherRowFails() throws Exception {
    a.sql("CREATE UNLOGGED TABLE cache AS SELECT 1");
    a.sql("CREATE DATABASE shop");
    Path table;
    try (Connection shop = a.asMember().login().to("shop");
        Statement statement = shop.createStatement()) {
      statement.execute(
          "CREATE TABLE public.orders AS VALUES (1, 'new'), (2, 'paid'), (3, 'sent')");
      try (ResultSet row = statement.executeQuery("SELECT pg_relation_filepath('public.orders')")) {
        row.next();
        table = b.dataDir.resolve(row.getString(1));
      }
    }
    PostgresHarness.assertSameRows(a, b);
    // Replay must not write the page again.
    a.sql("CHECKPOINT");
    PostgresHarness.assertSameRows(a, b);

    b.stop(StopMode.FAST);
    b.run("pg_checksums", "--disable", "--no-sync", "-D", b.dataDir.toString());
    Files.writeString(
        table, Files.readString(table, ISO_8859_1).replace("paid", "lost"), ISO_8859_1);
    b.startFollowing(a);

    awaitDifference(
        "the rows of public.orders in database shop differ on b:"
            + " only b has (2,lost), and only a has (2,paid)");
    assertThat(b.streams()).isTrue();
  }

  @Test
  void aMemberThatDoesNotFollowFailsEvenWithoutRows() throws Exception {
    b.resource.stopFollowing(b.cluster, new TestTask());
    awaitDifference("b has replayed up to");
    b.promote();
    awaitDifference("one primary is needed, and there are [a, b]");
    b.stop(StopMode.FAST);
    awaitDifference("b cannot be asked");
  }

  /** Each comparison must fail, but on a busy machine the first may do so for another reason. */
  private void awaitDifference(String text) {
    List<SameRows.Member> both = List.of(a.asMember(), b.asMember());
    await()
        .atMost(ThreeNodes.SOON)
        .until(
            () -> SameRows.difference(both, Duration.ZERO).orElseThrow(),
            found -> found.startsWith(text));
  }
}
