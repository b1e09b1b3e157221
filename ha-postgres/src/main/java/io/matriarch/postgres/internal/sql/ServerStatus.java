package io.matriarch.postgres.internal.sql;

import io.matriarch.core.model.Lsn;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.postgres.internal.parameters.StandbyNames;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the server says about itself.
 *
 * @param inRecovery it is a replica
 * @param version e.g. 150018
 * @param startedAt when the postmaster started, for status pages
 * @param loadedAt when it last read its configuration files
 * @param systemId identity of the cluster
 * @param timeline a primary's timeline; 0 on a replica
 * @param flushLsn a primary's LSN; 0 on a replica
 * @param replayLsn a replica's LSN in replay
 * @param receiveLsn the further of what a replica flushed and what it wrote
 * @param receivedTimeline timeline that is being received; 0 if nothing is
 * @param checkpointTimeline timeline of the latest checkpoint
 * @param replayedAt commit time of the last replayed transaction
 * @param replayPaused replay stands still by request
 * @param receiverState the stream's state, empty if there is none
 * @param latestEndLsn the source's last reported LSN; 0 if unknown
 * @param primaryConnInfo whom it is set to follow
 * @param restoreCommand how it asks the archive
 * @param hintsLogged {@code pg_rewind} can work with this server's data
 * @param slots by name: restart LSN of a physical slot, confirmed LSN of a logical one
 * @param logicalSlots the logical slots that a consumer could use, were this server the primary
 * @param senders processes that send WAL, with all that is known of them
 * @param standbyNames for whom commits wait: {@code synchronous_standby_names}
 * @param standbyNamesOf the member that has set these, by its slot's name; empty: none
 * @param archiver how it archives
 * @param replayDelay {@code recovery_min_apply_delay}
 * @param commitsWait it is a primary whose {@code synchronous_commit} waits for the named standbys
 * @param waiting a commit or a logical consumer waits for a standby now
 * @param ended changes when a transaction that has written ends, unless a later one has ended
 *     before
 */
public record ServerStatus(
    boolean inRecovery,
    int version,
    String startedAt,
    String loadedAt,
    String systemId,
    long timeline,
    Lsn flushLsn,
    Lsn replayLsn,
    Lsn receiveLsn,
    long receivedTimeline,
    long checkpointTimeline,
    Optional<String> replayedAt,
    boolean replayPaused,
    String receiverState,
    Lsn latestEndLsn,
    String primaryConnInfo,
    String restoreCommand,
    boolean hintsLogged,
    SortedMap<String, Long> slots,
    List<String> logicalSlots,
    List<Map<String, Object>> senders,
    String standbyNames,
    String standbyNamesOf,
    Archiver archiver,
    Duration replayDelay,
    boolean commitsWait,
    boolean waiting,
    String ended) {

  /**
   * The server's archiving.
   *
   * @param mode {@code archive_mode}
   * @param failing its last attempt has failed
   */
  public record Archiver(String mode, boolean failing, long segmentBytes) {}

  private static final String PID = "pid";
  private static final String CONFIRMED = "confirmed";
  private static final String REPLAYED = "replayed";
  private static final String UNASKED = "unasked";

  /** WAL pages have this size, or a multiple of it. */
  private static final int SMALLEST_PAGE = 1024;

  public boolean streaming() {
    return receiverState.equals("streaming");
  }

  /**
   * Commits wait for more standbys than there are. One whose state is hidden may be synchronous.
   */
  public boolean commitsBlocked() {
    long confirming =
        senders.stream()
            .map(sender -> sender.getOrDefault("sync_state", "sync"))
            .filter(Set.of("sync", "quorum")::contains)
            .count();
    return commitsWait
        && confirming < StandbyNames.parse(standbyNames).map(SyncStandbys::count).orElse(1);
  }

  /** Those that stream from here, for status pages. */
  public List<Map<String, Object>> replication() {
    return senders.stream()
        .map(
            sender -> {
              Map<String, Object> shown = new LinkedHashMap<>(sender);
              shown.keySet().removeAll(List.of(PID, CONFIRMED, REPLAYED, UNASKED));
              return shown;
            })
        .toList();
  }

  /**
   * Up to where those that stream have flushed, or with {@code remote_apply} replayed, by the name
   * they give. What is only written does not count: any session may ask for more than {@code
   * remote_write}. Of two with one name, such as a connection that is lost and its successor, the
   * one behind counts, also while it catches up.
   */
  public SortedMap<String, Long> confirmed() {
    SortedMap<String, Long> confirmed = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    upToDate()
        .filter(sender -> sender.containsKey(CONFIRMED))
        .forEach(sender -> confirmed.merge(member(sender), confirmed(sender), Math::min));
    for (Map<String, Object> sender : senders) {
      if ("catchup".equals(sender.get("state"))) {
        confirmed.computeIfPresent(member(sender), (name, at) -> Math.min(at, confirmed(sender)));
      }
    }
    return confirmed;
  }

  /**
   * The end of a whole record that each streaming replica has. WAL is flushed and sent up to the
   * end of a record or of a page, and a page may end inside a record.
   */
  public SortedMap<String, Long> reached() {
    SortedMap<String, Long> reached = confirmed();
    for (Map<String, Object> sender : senders) {
      long replayed = sender.get(REPLAYED) instanceof Number lsn ? lsn.longValue() : 0;
      reached.computeIfPresent(
          member(sender), (name, at) -> at % SMALLEST_PAGE == 0 ? Math.min(at, replayed) : at);
    }
    return reached;
  }

  /** What each replica has confirmed that is connected, but has not begun to stream yet. */
  public SortedMap<String, Long> catchingUp() {
    SortedMap<String, Long> offsets = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    senders.stream()
        .filter(sender -> "catchup".equals(sender.get("state")) && sender.containsKey(CONFIRMED))
        .forEach(sender -> offsets.merge(member(sender), confirmed(sender), Math::max));
    return offsets;
  }

  /** With {@code remote_apply} a replica reports its replay at once only if a commit waits. */
  public boolean confirmsPromptly() {
    return senders.stream().noneMatch(sender -> Boolean.TRUE.equals(sender.get(UNASKED)));
  }

  private static long confirmed(Map<String, Object> sender) {
    return ((Number) sender.getOrDefault(CONFIRMED, 0L)).longValue();
  }

  private static String member(Map<String, Object> sender) {
    return StandbyNames.member((String) sender.get("application_name"));
  }

  /** Their processes. */
  public Set<Long> streamingTo() {
    return upToDate().map(s -> ((Number) s.get(PID)).longValue()).collect(Collectors.toSet());
  }

  /** A role without rights on the others' activity sees no state. */
  private Stream<Map<String, Object>> upToDate() {
    return senders.stream().filter(sender -> "streaming".equals(sender.get("state")));
  }
}
