package io.matriarch.agent.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.matriarch.core.model.Lsn;
import io.matriarch.core.model.NodeName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A client takes a member's answer only from that member. */
class MemberAnswersTest {
  private final StubCluster cluster = new StubCluster();
  private final ClusterClient client = cluster.fromStore().scope("herd").build();

  MemberAnswersTest() throws Exception {}

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void aStatusComesOnlyFromTheMemberThatWasAsked() throws Exception {
    answer("GET /patroni", "{'xlog':{'location':16},'patroni':{'name':'a','scope':'herd'}}");
    answer("c GET /patroni", "{'xlog':{},'patroni':{'name':'c','scope':'other'}}");

    assertThat(client.status(member("a")).lsn()).contains(new Lsn(16));
    assertThatThrownBy(() -> client.status(member("b"))).hasMessageContaining("this is a of herd");
    assertThatThrownBy(() -> client.status(member("c"))).hasMessageContaining("this is c of other");
    assertThat(client.statuses(client.read())).containsOnlyKeys(NodeName.of("a"));
  }

  @Test
  void anotherNodesExplanationIsNotTheMembers() throws Exception {
    answer("GET /ha/explain", "{'cluster':'herd','node':'a','rule':'700.90'}");

    assertThat(client.why(member("a"))).isPresent();
    assertThatThrownBy(() -> client.why(member("b"))).hasMessageContaining("this is a of herd");
  }

  @Test
  void aReportWithTheStoreIsPreferred() throws Exception {
    answer(
        "a GET /ha/check",
        "{'cluster':'herd','node':'a','status':'CRITICAL',"
            + "'findings':[{'id':'store-away','status':'CRITICAL'}]}");
    assertThat(client.assess().node()).isEqualTo("a");

    answer("c GET /ha/check", "{'cluster':'herd','node':'c','status':'OK'}");
    assertThat(client.assess().node()).isEqualTo("c");
  }

  @Test
  void aReportNeedsNoListOfMembersUnlessTheGivenOneHasNone() throws Exception {
    answer("c GET /ha/check", "{'cluster':'herd','node':'c','status':'OK'}");
    try (ClusterClient direct = cluster.fromRest("c").build();
        ClusterClient viaPatroni = cluster.fromRest("b").build()) {
      assertThat(direct.assess().status()).isEqualTo(Assessment.Status.OK);

      cluster.serveCluster("a");
      assertThat(viaPatroni.assess().node()).isEqualTo("c");
    }
  }

  private void answer(String request, String json) {
    cluster.answer(request, 200, json.replace('\'', '"'));
  }

  private Member member(String name) throws ClusterException {
    return client.read().member(name).orElseThrow();
  }
}
