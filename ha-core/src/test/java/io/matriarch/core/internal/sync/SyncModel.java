package io.matriarch.core.internal.sync;

import io.matriarch.core.internal.election.Votes;
import io.matriarch.core.internal.state.SyncState;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.Signal;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.model.Tags;
import io.matriarch.core.peer.PeerStatus;
import io.matriarch.core.resource.Confirmations;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.ResourceReport.DataState;
import io.matriarch.core.resource.ResourceReport.RunPhase;
import io.matriarch.core.wire.SyncCodec.Sync;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Every state that a small cluster can reach under the real {@link SyncState}, {@link SyncSet} and
 * {@link Votes}. Replicas lag, come and go at will. Mode, count, strictness and the choice of
 * standbys may differ at each look. The leader may die or its agent restart between any two steps.
 *
 * <p>A WAL is a text: a dot for a commit, a letter for the promotion that begins a timeline. Two
 * promotions can begin timelines of the same number. A set of members is a bit mask.
 */
final class SyncModel {
  /** A fault that the search has to find. */
  enum Flaw {
    NONE,
    MARK_TAKEN_ONCE,
    VOTES_NOT_COUNTED,
    OPENS_WITHOUT_FORMER_MEMBERS
  }

  private enum Phase {
    LEADERLESS,
    CLAIMED,
    PRIMARY
  }

  /** The members are sorted, since their names do not matter. The first is the last to claim. */
  private record State(
      List<String> wals,
      Phase phase,
      int documentLeader,
      int voters,
      int quorum,
      int awaited,
      int count,
      int mark,
      int seenAcknowledged,
      String acknowledged,
      int commits,
      int elections) {
    /** The hash of a record of small numbers collides too often. */
    String key() {
      StringBuilder key =
          new StringBuilder(String.join(",", wals)).append(',').append(acknowledged).append(phase);
      for (int part :
          new int[] {
            documentLeader,
            voters,
            quorum,
            awaited,
            count,
            mark,
            seenAcknowledged,
            commits,
            elections
          }) {
        key.append((char) ('a' + part));
      }
      return key.toString();
    }
  }

  /** A state that is being changed. */
  private static final class Draft {
    List<String> wals;
    Phase phase = Phase.PRIMARY;
    int documentLeader;
    int voters;
    int quorum;
    int awaited;
    int count;
    int mark;
    int seenAcknowledged;
    String acknowledged = "";
    int commits;
    int elections;

    Draft(List<String> wals) {
      this.wals = new ArrayList<>(wals);
    }

    Draft(State s) {
      this(s.wals());
      phase = s.phase();
      documentLeader = s.documentLeader();
      voters = s.voters();
      quorum = s.quorum();
      awaited = s.awaited();
      count = s.count();
      mark = s.mark();
      seenAcknowledged = s.seenAcknowledged();
      acknowledged = s.acknowledged();
      commits = s.commits();
      elections = s.elections();
    }

    Draft leave(Phase next) {
      phase = next;
      awaited = count = mark = seenAcknowledged = 0;
      return this;
    }

    Draft with(Written written) {
      documentLeader = written.documentLeader();
      voters = written.voters();
      quorum = written.quorum();
      awaited = written.awaited();
      count = written.count();
      return this;
    }

    private boolean before(int one, int other) {
      int byWal = wals.get(one).compareTo(wals.get(other));
      return byWal == 0 ? roles(one) < roles(other) : byWal < 0;
    }

    private int roles(int i) {
      return (i == documentLeader ? 4 : 0) + (has(voters, i) ? 2 : 0) + (has(awaited, i) ? 1 : 0);
    }

    State withFirst(int first) {
      int[] order = new int[wals.size()];
      for (int i = 0; i < order.length; i++) {
        int at = i;
        for (; at > 0 && order[at - 1] != first && (i == first || before(i, order[at - 1])); at--) {
          order[at] = order[at - 1];
        }
        order[at] = i;
      }
      String[] sorted = new String[order.length];
      Arrays.setAll(sorted, i -> wals.get(order[i]));
      return new State(
          List.of(sorted),
          phase,
          Integer.numberOfTrailingZeros(mask(order.length, i -> order[i] == documentLeader)),
          mask(order.length, i -> has(voters, order[i])),
          quorum,
          mask(order.length, i -> has(awaited, order[i])),
          count,
          mark,
          seenAcknowledged,
          acknowledged,
          commits,
          elections);
    }
  }

  /** The document and the setting. */
  record Written(int documentLeader, int voters, int quorum, int awaited, int count) {}

  /** A look at the primary; a replica that does not stream has the offset 0. */
  private record Look(int awaited, int count, int mark, int acknowledged, List<Integer> offsets) {}

  /** What {@link SyncState} makes of a look. */
  private record Seen(int mark, int acknowledged, int complete, int behind) {}

  /** All that the planner is given, but for what is wanted. */
  record Question(Written written, int complete, int behind, int streaming, int fit) {}

  /** A look and the write that it leads to. */
  private record Step(int mark, int acknowledged, Written written) {}

  static final List<String> NAMES = List.of("a", "b", "c", "d");
  static final List<SortedSet<String>> SETS =
      IntStream.range(0, 16)
          .mapToObj(set -> NAMES.stream().filter(name -> has(set, NAMES.indexOf(name))).toList())
          .map(SyncStandbys::names)
          .toList();

  private final int nodes;
  private final int mostCommits;
  private final int mostElections;
  private final Flaw flaw;
  private final Map<Look, Seen> looks = new HashMap<>();
  private final Map<Question, Set<Written>> plans = new HashMap<>();
  private final Map<Written, Set<Written>> preparations = new HashMap<>();
  private final Set<String> known = new HashSet<>();
  private final Deque<State> open = new ArrayDeque<>();

  SyncModel(int nodes, int mostCommits, int mostElections, Flaw flaw) {
    this.nodes = nodes;
    this.mostCommits = mostCommits;
    this.mostElections = mostElections;
    this.flaw = flaw;
  }

  /**
   * A state in which a member can be elected that lacks an acknowledged commit, if there is one.
   */
  Optional<String> findLoss() {
    reach(new Draft(IntStream.range(0, nodes).mapToObj(i -> "").toList()), 0);
    while (!open.isEmpty()) {
      State s = open.remove();
      if (s.phase() == Phase.CLAIMED) {
        prepare(s);
      } else if (s.phase() == Phase.PRIMARY) {
        run(s);
      } else {
        for (int i = 0; i < nodes; i++) {
          if (wins(s, i) && !elect(s, i)) {
            return Optional.of(NAMES.get(i) + " is elected in " + s);
          }
        }
      }
    }
    return Optional.empty();
  }

  int states() {
    return known.size();
  }

  private void reach(Draft next, int first) {
    if (next.phase == Phase.PRIMARY) {
      acknowledge(next);
    }
    State state = next.withFirst(first);
    if (known.add(state.key())) {
      open.add(state);
    }
  }

  private void acknowledge(Draft d) {
    for (String wal = d.wals.get(0); !d.acknowledged.startsWith(wal); wal = cut(wal)) {
      String commit = wal;
      int confirming = mask(nodes, i -> d.wals.get(i).startsWith(commit)) & d.awaited;
      if (commit.endsWith(".") && Integer.bitCount(confirming) >= d.count) {
        d.acknowledged = commit;
        return;
      }
    }
  }

  /** Members that are ahead may be silent, so only the votes hold a candidate back. */
  private boolean wins(State s, int candidate) {
    Sync listed = document(written(s));
    String wal = s.wals().get(candidate);
    NodeName name = NodeName.of(NAMES.get(candidate));
    // A leader names those that stream only once standbys have confirmed something on its timeline.
    boolean followed = s.acknowledged().startsWith(wal.replaceFirst("\\.+$", ""));
    List<PeerStatus> answers =
        IntStream.range(0, nodes).mapToObj(i -> answer(i, s.wals().get(i))).toList();
    return (listed.lists(name) && flaw == Flaw.VOTES_NOT_COUNTED)
        || ((listed.lists(name) || followed)
            && Votes.count(listed, name, position(wal), answers).missing() == 0);
  }

  /** False if the winner lacks an acknowledged commit. */
  private boolean elect(State s, int winner) {
    if (s.elections() < mostElections) {
      Draft next = new Draft(s).leave(Phase.CLAIMED);
      next.elections++;
      reach(next, winner);
    }
    return s.wals().get(winner).startsWith(s.acknowledged());
  }

  private void prepare(State s) {
    reach(new Draft(s).leave(Phase.LEADERLESS), 0);
    for (Written written : preparations.computeIfAbsent(written(s), this::preparations)) {
      Draft next = new Draft(s).with(written);
      if (written.equals(written(s))) {
        next.phase = Phase.PRIMARY;
        next.wals.set(0, s.wals().get(0) + (char) ('A' + s.elections()));
        if (flaw == Flaw.OPENS_WITHOUT_FORMER_MEMBERS) {
          next.count = Math.max(0, next.count - s.quorum());
        }
      }
      reach(next, 0);
    }
  }

  private Set<Written> preparations(Written before) {
    Set<Written> all = new HashSet<>();
    for (SyncSet set : sets(new Question(before, 0, 0, 0, (1 << nodes) - 2))) {
      all.add(set.beforePromotion().map(write -> after(before, write)).orElse(before));
    }
    return all;
  }

  private void run(State s) {
    String own = s.wals().get(0);
    reach(new Draft(s).leave(Phase.LEADERLESS), 0);
    Draft restarted = new Draft(s);
    restarted.mark = restarted.seenAcknowledged = 0;
    reach(restarted, 0);
    if (s.commits() < mostCommits) {
      Draft next = new Draft(s);
      next.wals.set(0, own + ".");
      next.commits++;
      reach(next, 0);
    }
    for (int i = 1; i < nodes; i++) {
      String wal = s.wals().get(i);
      if (!wal.equals(own)) {
        Draft next = new Draft(s);
        next.wals.set(i, own.startsWith(wal) ? own.substring(0, wal.length() + 1) : cut(wal));
        reach(next, 0);
      }
    }
    int inLine = mask(nodes, i -> i > 0 && own.startsWith(s.wals().get(i)));
    int older = mask(nodes, i -> position(s.wals().get(i)).epoch() < position(own).epoch());
    Set<Step> steps = new HashSet<>();
    for (int streaming = 0; streaming <= inLine; streaming++) {
      if ((streaming & inLine) == streaming) {
        List<Integer> offsets = new ArrayList<>();
        for (int i = 0; i < nodes; i++) {
          offsets.add(i == 0 || has(streaming, i) ? 1 + s.wals().get(i).length() : 0);
        }
        Look look = new Look(s.awaited(), s.count(), s.mark(), s.seenAcknowledged(), offsets);
        Seen seen = looks.computeIfAbsent(look, this::see);
        Question question =
            new Question(written(s), seen.complete(), seen.behind(), streaming, inLine | older);
        for (Written written : plans.computeIfAbsent(question, this::plan)) {
          boolean sameSetting = written.awaited() == s.awaited() && written.count() == s.count();
          int mark = sameSetting || flaw == Flaw.MARK_TAKEN_ONCE ? seen.mark() : 0;
          steps.add(new Step(mark, seen.acknowledged(), written));
        }
      }
    }
    for (Step step : steps) {
      Draft next = new Draft(s).with(step.written());
      next.mark = step.mark();
      next.seenAcknowledged = step.acknowledged();
      reach(next, 0);
    }
  }

  private Seen see(Look look) {
    TreeMap<String, Long> confirmed = new TreeMap<>();
    int streaming = mask(nodes, i -> i > 0 && look.offsets().get(i) > 0);
    SETS.get(streaming)
        .forEach(name -> confirmed.put(name, (long) look.offsets().get(NAMES.indexOf(name))));
    SyncStandbys setting = new SyncStandbys(false, look.count(), SETS.get(look.awaited()));
    Confirmations seen = new Confirmations(Optional.of(setting), confirmed);
    SyncState after =
        SyncState.initial()
            .withMark(
                Optional.of(new SyncState.Mark(setting, look.mark())).filter(m -> m.offset() > 0))
            .withAcknowledged(look.acknowledged())
            .seen(
                ResourceReport.builder(DataState.PRESENT, RunPhase.RUNNING, Role.PRIMARY)
                    .position(new Position(1, look.offsets().get(0)))
                    .confirmations(seen)
                    .build(),
                MonoTime.MIN);
    return new Seen(
        (int) after.mark().orElseThrow().offset(),
        (int) after.acknowledged(),
        mask(after.complete(seen)),
        mask(after.behind(seen)));
  }

  private Set<Written> plan(Question question) {
    Set<Written> all = new HashSet<>(Set.of(question.written()));
    sets(question)
        .forEach(set -> set.next().ifPresent(write -> all.add(after(question.written(), write))));
    return all;
  }

  private List<SyncSet> sets(Question question) {
    return sets(question, 0, (1 << nodes) - 2, false);
  }

  /** Whatever the configuration and the members' tags and sites can make of a look. */
  static List<SyncSet> sets(Question question, int self, int others, boolean ranked) {
    List<SyncSet> all = new ArrayList<>();
    for (int names : subsets(question.fit())) {
      int size = Integer.bitCount(names);
      for (int count = Math.min(1, size); count <= size; count++) {
        for (boolean any : count == size ? List.of(false, true) : List.of(true)) {
          SyncStandbys wanted = new SyncStandbys(any, count, SETS.get(names));
          // Sites matter to the order of writes only without a standby, or before the first stream.
          boolean sites = names == 0 || question.streaming() == 0;
          for (int misplaced : subsets(sites ? others & ~names : 0)) {
            all.add(set(question, self, wanted, 0, misplaced, false, ranked));
            subsets(names == 0 ? others : 0)
                .forEach(
                    leaving ->
                        all.add(set(question, self, wanted, leaving, misplaced, true, ranked)));
          }
        }
      }
    }
    return all;
  }

  private static SyncSet set(
      Question question,
      int self,
      SyncStandbys wanted,
      int leaving,
      int misplaced,
      boolean strict,
      boolean ranked) {
    Written written = question.written();
    return new SyncSet(
        NAMES.get(self),
        document(written),
        new SyncStandbys(
            wanted.quorum() && written.count() > 0, written.count(), SETS.get(written.awaited())),
        wanted,
        SETS.get(question.complete()),
        SETS.get(question.behind()),
        SETS.get(question.streaming()),
        SETS.get(leaving),
        SETS.get(misplaced),
        strict ? 1 : 0,
        ranked);
  }

  static Written after(Written before, SyncSet.Write write) {
    if (write instanceof SyncSet.Document document) {
      Sync sync = document.sync();
      return new Written(
          NAMES.indexOf(sync.leader()),
          mask(SyncStandbys.names(sync.standbys())),
          (int) sync.quorum(),
          before.awaited(),
          before.count());
    }
    SyncStandbys setting = ((SyncSet.Setting) write).standbys();
    return new Written(
        before.documentLeader(),
        before.voters(),
        before.quorum(),
        mask(setting.names()),
        setting.count());
  }

  private static Written written(State s) {
    return new Written(s.documentLeader(), s.voters(), s.quorum(), s.awaited(), s.count());
  }

  private static Sync document(Written written) {
    return new Sync(
        NAMES.get(written.documentLeader()),
        List.copyOf(SETS.get(written.voters())),
        written.quorum());
  }

  private static PeerStatus answer(int member, String wal) {
    return new PeerStatus(
        NodeName.of(NAMES.get(member)),
        true,
        false,
        Optional.of(position(wal)),
        new Tags(Map.of(Signal.VOTING.tag(), true)),
        false,
        Optional.empty());
  }

  private static Position position(String wal) {
    return new Position(1L + wal.replace(".", "").length(), 1L + wal.length());
  }

  private static String cut(String wal) {
    return wal.substring(0, wal.length() - 1);
  }

  static boolean has(int set, int member) {
    return ((set >> member) & 1) == 1;
  }

  static List<Integer> subsets(int set) {
    return IntStream.rangeClosed(0, set).filter(some -> (some & set) == some).boxed().toList();
  }

  private static int mask(SortedSet<String> names) {
    return mask(NAMES.size(), i -> names.contains(NAMES.get(i)));
  }

  static int mask(int size, IntPredicate member) {
    int set = 0;
    for (int i = 0; i < size; i++) {
      set |= member.test(i) ? 1 << i : 0;
    }
    return set;
  }
}
