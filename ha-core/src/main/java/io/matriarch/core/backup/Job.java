package io.matriarch.core.backup;

import io.matriarch.core.config.Json;
import io.matriarch.core.config.Values;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The last backup, drill or copy of one member.
 *
 * @param id when it began, in milliseconds since 1970
 * @param message its progress, its result or its failure
 */
public record Job(long id, String member, State state, String message) {
  public static final String BACKUP = "backup";
  public static final String DRILL = "drill";
  public static final String BESIDE = "beside";

  public enum State {
    RUNNING,
    DONE,
    FAILED,
    /** The agent has ended it, which says nothing about the backups. */
    CANCELLED
  }

  /** It has ended without its result. */
  public boolean isUnfinished() {
    return state == State.FAILED || state == State.CANCELLED;
  }

  public Instant began() {
    return Instant.ofEpochMilli(id);
  }

  public Job with(State next, String text) {
    return new Job(id, member, next, text);
  }

  public Map<String, Object> encode() {
    return new TreeMap<>(
        Map.of(
            "id",
            id,
            "member",
            member,
            "state",
            state.name().toLowerCase(Locale.ROOT),
            "message",
            message));
  }

  public static Optional<Job> decode(Object field) {
    Map<String, Object> json = Json.asObject(field).orElse(Map.of());
    return Stream.of(State.values())
        .filter(state -> state.name().equalsIgnoreCase(String.valueOf(json.get("state"))))
        .findFirst()
        .map(
            state ->
                new Job(
                    Values.integer(json.get("id"), "").orElse(0),
                    String.valueOf(json.get("member")),
                    state,
                    String.valueOf(json.get("message"))));
  }
}
