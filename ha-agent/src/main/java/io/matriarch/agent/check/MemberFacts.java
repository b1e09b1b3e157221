package io.matriarch.agent.check;

import io.matriarch.core.config.Json;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.peer.PeerStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * One member's answers, read as named facts. A fact that a member did not tell is never a risk; the
 * silence itself is a finding.
 *
 * @param published its record in the store
 * @param peer its answer as an election reads it
 * @param status its answer to {@code GET /patroni}; empty without one
 * @param facts its answer to {@code GET /ha/facts}; empty without one
 */
public record MemberFacts(
    MemberRecord published,
    PeerStatus peer,
    Map<String, Object> status,
    Map<String, Object> facts) {

  /**
   * A replication slot.
   *
   * @param managed the agent keeps it on every member that may lead
   * @param ignored {@code ignore_slots} names it
   * @param lost WAL that it needs is gone
   */
  record Slot(
      String name,
      boolean logical,
      boolean managed,
      boolean ignored,
      boolean abandoned,
      boolean lost,
      long walBytes) {}

  /** The time in which the certificate under this setting is valid. */
  record Validity(String setting, Instant from, Instant until) {}

  NodeName name() {
    return published.name();
  }

  boolean answers() {
    return !status.isEmpty();
  }

  boolean runsPatroni() {
    return !published.native_();
  }

  boolean serverRuns() {
    return peer.reachable();
  }

  boolean streams() {
    return serverRuns() && peer.streaming().orElse(true);
  }

  /** From a stream or from the archive. */
  boolean receivesWal() {
    return streams() || status.containsKey("replication_state");
  }

  /** Replay is paused, or has more than {@code max_wal_size} before it. */
  boolean replayBehind() {
    Map<String, Object> xlog = object(status.get("xlog"));
    long replayed = number(xlog, "replayed_location");
    long left = replayed == 0 ? 0 : number(xlog, "received_location") - replayed;
    return flag(xlog, "paused") || (maxWalBytes() > 0 && left > maxWalBytes());
  }

  /** By its own {@code pg_stat_replication}, whatever the store says. */
  boolean hasSynchronousStandby() {
    return Json.asArray(status.get("replication")).orElse(List.of()).stream()
        .map(sender -> String.valueOf(object(sender).get("sync_state")))
        .anyMatch(Set.of("sync", "quorum")::contains);
  }

  /** A role or a database has its own {@code synchronous_commit}, which waits for no standby. */
  boolean someCommitAlone() {
    return flag(server(), "some_commit_alone");
  }

  /** Its LSN is older than the question, so an election would ask again. */
  boolean answersLate() {
    return peer.tags().values().containsKey("stale");
  }

  boolean mayLead() {
    return !published.tags().nofailover();
  }

  /** It told of its agent, and of its server if that runs. */
  boolean inspected() {
    return facts.containsKey("guarded") && (!serverRuns() || facts.containsKey("resource"));
  }

  boolean unguarded() {
    return Boolean.FALSE.equals(facts.get("guarded"));
  }

  boolean lacksStore() {
    return Boolean.FALSE.equals(facts.get("reads_store"));
  }

  boolean apiOpen() {
    return Boolean.TRUE.equals(facts.get("api_open"));
  }

  boolean archivingFails() {
    return Boolean.TRUE.equals(server().get("archiving_fails"));
  }

  /** The LSNs of a gap in the archive, as "from START to END". */
  Optional<String> archiveGap() {
    Map<?, ?> gap = object(status.get("archive_gap"));
    return Optional.ofNullable(gap.get("to")).map(to -> "from " + gap.get("from") + " to " + to);
  }

  Optional<String> agentVersion() {
    return Optional.ofNullable(facts.get("version")).map(String::valueOf);
  }

  Set<String> settingNames() {
    return object(server().get("settings")).keySet();
  }

  Optional<String> setting(String name) {
    return Optional.ofNullable(object(server().get("settings")).get(name)).map(String::valueOf);
  }

  boolean toldSlots() {
    return server().containsKey("slots");
  }

  List<Slot> slots() {
    return Json.asArray(server().get("slots")).orElse(List.of()).stream()
        .map(MemberFacts::object)
        .map(
            slot ->
                new Slot(
                    String.valueOf(slot.get("name")),
                    flag(slot, "logical"),
                    flag(slot, "managed"),
                    flag(slot, "ignored"),
                    flag(slot, "abandoned"),
                    flag(slot, "lost"),
                    number(slot, "wal_bytes")))
        .toList();
  }

  /** A consumer could go on with this slot here after a failover. */
  boolean hasCopyOf(Slot slot) {
    return slot.logical()
        ? Json.asArray(status.get("logical_slots")).orElse(List.of()).contains(slot.name())
        : slots().stream().anyMatch(own -> own.name().equals(slot.name()) && !own.lost());
  }

  long maxWalBytes() {
    return number(server(), "max_wal_bytes");
  }

  List<Validity> certificates() {
    List<Validity> read = new ArrayList<>();
    object(facts.get("certificates"))
        .forEach(
            (setting, times) -> {
              if (!object(times).isEmpty()) {
                read.add(new Validity(setting, instant(times, "from"), instant(times, "until")));
              }
            });
    return read;
  }

  List<String> unreadableCertificates() {
    return object(facts.get("certificates")).entrySet().stream()
        .filter(certificate -> object(certificate.getValue()).isEmpty())
        .map(Map.Entry::getKey)
        .toList();
  }

  private Map<String, Object> server() {
    return object(facts.get("resource"));
  }

  private static Instant instant(Object times, String field) {
    return Instant.ofEpochMilli(number(object(times), field));
  }

  private static Map<String, Object> object(Object value) {
    return Json.asObject(value).orElse(Map.of());
  }

  private static boolean flag(Map<String, Object> object, String field) {
    return Boolean.TRUE.equals(object.get(field));
  }

  private static long number(Map<String, Object> object, String field) {
    return object.get(field) instanceof Number number ? number.longValue() : 0;
  }
}
