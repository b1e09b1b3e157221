package io.matriarch.core.internal.sync;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.internal.sync.SyncModel.Flaw;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each letter is a member, and a leads. */
@Tag("modules")
class SyncSetTest {
  private static final int MOST_WRITES = 6;
  private static final List<String> SETS = List.of("-", "b", "c", "d", "bc", "bd", "cd", "bcd");

  /** Nodes, commits and elections; {@code -Dsync.search=4,2,2} asks for another size. */
  static Stream<Arguments> sizes() {
    String usual = Boolean.getBoolean("long") ? "2,2,2 3,2,2 4,1,1" : "2,2,2 3,2,2";
    return Stream.of(System.getProperty("sync.search", usual).split(" ", -1))
        .map(size -> Arguments.of((Object[]) size.split(",", -1)));
  }

  @ParameterizedTest
  @MethodSource("sizes")
  void nobodyIsElectedWithoutEveryAcknowledgedCommit(int nodes, int commits, int elections) {
    SyncModel model = new SyncModel(nodes, commits, elections, Flaw.NONE);
    assertThat(model.findLoss()).isEmpty();
    assertThat(model.states()).isGreaterThan(1000);
    System.out.printf(
        "%d nodes, %d commits, %d elections: %d states%n",
        nodes, commits, elections, model.states());
  }

  @ParameterizedTest
  @CsvSource({"MARK_TAKEN_ONCE", "VOTES_NOT_COUNTED", "OPENS_WITHOUT_FORMER_MEMBERS"})
  void theSearchFindsAFlaw(Flaw flaw) {
    assertThat(new SyncModel(3, 2, 2, flaw).findLoss()).isPresent();
  }

  /** The columns: document, setting, what is wanted, complete replicas, the writes. */
  @ParameterizedTest
  @CsvSource({
    "0 -,   0 -,       1 b,       -,   wait 1 b",
    "0 -,   1 b,       1 b,       b,   list 0 b",
    "0 b,   1 b,       1 c,       b,   wait 2 bc", // b stays until c has confirmed
    "0 b,   2 bc,      1 c,       bc,  list 0 c; wait 1 c",
    "0 b,   0 -,       1 b,       b,   list 0 -; wait 1 b", // the setting was emptied by hand
    "0 b,   1 b,       0 -,       -,   list 0 -; wait 0 -",
    "0 b,   any 1 b,   any 1 bc,  b,   list 1 bc; wait 1 bc",
    "1 bc,  any 1 bc,  any 1 b,   b,   wait 1 b", // c may have what b lacks
    "1 bc,  any 1 b,   any 1 b,   b,   list 0 b",
    "1 bc,  any 1 bc,  any 2 bc,  bc,  wait 2 bc",
    "1 bc,  any 2 bc,  any 2 bc,  b,   none",
    "1 bc,  any 2 bc,  any 2 bc,  bc,  list 0 bc",
    "0 bc,  any 2 bc,  any 1 b,   -,   list 0 b; wait 1 b",
    "1 bc,  any 1 bc,  any 1 bd,  -,   list 2 bcd; wait 1 bd",
    "1 bc,  any 1 bc,  1 b,       bc,  wait 1 b",
    // b has stopped or died, and stays listed until c has confirmed.
    "0 b,   1 b,       1 c,       -,   wait 2 bc",
    "0 b,   2 bc,      1 c,       -,   none",
    "0 b,   2 bc,      1 c,       c,   list 0 c; wait 1 c",
    "0 b,   any 1 b,   any 1 c,   -,   wait 2 bc",
    "0 b,   any 2 bc,  any 1 c,   -,   none",
    "0 b,   any 2 bc,  any 1 c,   c,   list 0 c; wait 1 c",
    "1 bc,  any 1 c,   any 1 c,   -,   none",
    "1 bc,  any 1 c,   any 1 c,   c,   list 0 c",
    // After a promotion c may have a twin timeline. Only with epochs may commits go on without c.
    "1 bc,  any 2 bc,  any 1 b,   -,   none",
    "1 bc ranked,  any 2 bc,  any 1 b,  -,  wait 1 b",
    "1 bc ranked,  any 2 bc,  1 b,      -,  wait 1 b",
    "1 bc ranked,  any 1 b,   any 1 b,  b,  list 0 b",
    "0 bc ranked,  any 2 bc,  any 1 b,  -,  list 0 b; wait 1 b",
    "0 b ranked,   1 b,       1 c,      -,  wait 2 bc",
    "0 b ranked,   any 1 b,   any 1 c,  -,  wait 2 bc",
  })
  void theWritesUntilReplicasHaveToConfirm(
      String document, String setting, String wanted, String complete, String expected) {
    Sync listed = document(document.replace(" ranked", ""));
    SyncSet set =
        set(
            listed,
            setting(setting),
            setting(wanted),
            names(complete),
            document.endsWith("ranked"));
    List<String> writes = new ArrayList<>();
    for (Optional<SyncSet.Write> next = set.next(); next.isPresent(); next = set.next()) {
      writes.add(text(next.get()));
      set = after(set, next.get(), next.get() instanceof SyncSet.Setting ? "-" : complete);
    }
    assertThat(writes.isEmpty() ? "none" : String.join("; ", writes)).isEqualTo(expected);
  }

  /** Also from what somebody has written by hand. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onceReplicasConfirmAllIsAsWanted(boolean ranked) {
    List<SyncStandbys> settings = new ArrayList<>(List.of(SyncStandbys.NONE));
    List<Sync> documents = new ArrayList<>();
    for (String set : SETS) {
      for (int number = 0; number <= names(set).size(); number++) {
        documents.add(document(number + " " + set));
        if (number > 0) {
          settings.add(setting("any " + number + " " + set));
        }
      }
      if (!set.equals("-")) {
        settings.add(setting(set.length() + " " + set));
      }
    }
    for (Sync document : documents) {
      for (SyncStandbys inForce : settings) {
        for (SyncStandbys wanted : settings) {
          SyncSet first = set(document, inForce, wanted, wanted.names(), ranked);
          SyncSet set = first;
          for (int i = 0; i < MOST_WRITES && set.next().isPresent(); i++) {
            set = after(set, set.next().orElseThrow(), letters(wanted.names()));
          }
          assertThat(List.of(set.inForce(), set.listed(), set.next()))
              .as("from %s", first)
              .containsExactly(
                  wanted,
                  new Sync(
                      "a", List.copyOf(wanted.names()), wanted.names().size() - wanted.count()),
                  Optional.empty());
        }
      }
    }
  }

  @Test
  void aListedCopyThatHasLostCommitsIsUnlisted() {
    SyncSet set =
        new SyncSet(
            "a",
            document("0 b"),
            setting("1 b"),
            setting("1 b"),
            names("-"),
            names("b"),
            names("b"),
            names("-"),
            names("-"),
            1,
            false);
    assertThat(set.next().map(SyncSetTest::text)).contains("list 0 -");
  }

  /** Member b is in the wrong site. The columns: document, setting, what is wanted, the write. */
  @ParameterizedTest
  @CsvSource({
    "0 b,  1 b,       0 -, wait 1 -",
    "1 bc, any 1 bc,  0 -, wait 1 -",
    "0 b,  1 -,       0 -, none",
    "0 -,  3 bcd,     1 c, wait 1 cd", // after a promotion, before anybody streams
  })
  void aMisplacedStandbyNeverConfirmsAlone(
      String document, String setting, String wanted, String expected) {
    SortedSet<String> none = names("-");
    SyncSet set =
        new SyncSet(
            "a",
            document(document),
            setting(setting),
            setting(wanted),
            none,
            none,
            none,
            none,
            names("b"),
            1,
            true);
    assertThat(set.next().map(SyncSetTest::text).orElse("none")).isEqualTo(expected);
  }

  /** Two confirmations are required, and too few replicas stream. */
  @ParameterizedTest
  @CsvSource({
    "1 bcd, any 2 bcd, none",
    "0 b,   any 1 -,   none",
    "2 bcd, any 1 bcd, wait 3 bcd",
    "0 b,   any 1 b,   wait 1 -",
  })
  void theSettingNeverAsksForLessThanTheMajority(String document, String setting, String expected) {
    SortedSet<String> none = names("-");
    SyncSet set =
        new SyncSet(
            "a",
            document(document),
            setting(setting),
            setting("any 0 -"),
            none,
            none,
            none,
            none,
            none,
            2,
            true);
    assertThat(set.next().map(SyncSetTest::text).orElse("none")).isEqualTo(expected);
  }

  /** Member c is about to be cloned, and b alone is no majority. */
  @ParameterizedTest
  @CsvSource({"any 2 bcd, b, wait 1 -", "any 1 -, -, none", "any 1 -, b, list 0 b"})
  void theLastStreamingStandbyStaysListed(String setting, String complete, String expected) {
    SortedSet<String> none = names("-");
    SyncSet set =
        new SyncSet(
            "a",
            document("1 bc"),
            setting(setting),
            setting("any 0 -"),
            names(complete),
            none,
            names("b"),
            names("c"),
            none,
            2,
            true);
    assertThat(set.next().map(SyncSetTest::text).orElse("none")).isEqualTo(expected);
  }

  private static SyncSet set(
      Sync listed,
      SyncStandbys inForce,
      SyncStandbys wanted,
      SortedSet<String> complete,
      boolean ranked) {
    List<String> streaming = new ArrayList<>(wanted.names());
    streaming.addAll(complete);
    return new SyncSet(
        "a",
        listed,
        inForce,
        wanted,
        complete,
        names("-"),
        SyncStandbys.names(streaming),
        names("-"),
        names("-"),
        0,
        ranked);
  }

  private static SyncSet after(SyncSet set, SyncSet.Write write, String complete) {
    return new SyncSet(
        "a",
        write instanceof SyncSet.Document document ? document.sync() : set.listed(),
        write instanceof SyncSet.Setting setting ? setting.standbys() : set.inForce(),
        set.wanted(),
        names(complete),
        set.behind(),
        set.streaming(),
        set.leaving(),
        set.misplaced(),
        set.fewest(),
        set.ranked());
  }

  private static Sync document(String text) {
    return new Sync("a", List.copyOf(names(text.substring(2))), text.charAt(0) - '0');
  }

  private static SyncStandbys setting(String text) {
    String rest = text.replace("any ", "");
    return new SyncStandbys(text.startsWith("any"), rest.charAt(0) - '0', names(rest.substring(2)));
  }

  private static String text(SyncSet.Write write) {
    if (write instanceof SyncSet.Document document) {
      return "list " + document.sync().quorum() + " " + letters(document.sync().standbys());
    }
    SyncStandbys standbys = ((SyncSet.Setting) write).standbys();
    return "wait " + standbys.count() + " " + letters(standbys.names());
  }

  private static SortedSet<String> names(String letters) {
    return SyncStandbys.names(
        letters.chars().filter(Character::isLetter).mapToObj(Character::toString).toList());
  }

  private static String letters(Collection<String> names) {
    return names.isEmpty() ? "-" : String.join("", names);
  }
}
