package io.matriarch.core.wire;

import io.matriarch.core.config.Json;
import io.matriarch.core.config.Values;
import io.matriarch.core.model.NodeName;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The state of synchronous replication. */
public final class SyncCodec {
  private SyncCodec() {}

  /**
   * @param leader who owns the state
   * @param standbys who may take over, or votes
   * @param quorum how many votes a candidate needs; 0 in priority mode
   */
  public record Sync(String leader, List<String> standbys, long quorum) {
    /** Keeps a copy of the standbys. */
    public Sync {
      standbys = List.copyOf(standbys);
    }

    /**
     * {@return whether it is leader or standby; PostgreSQL compares these names without regard to
     * case}
     *
     * @param name a member
     */
    public boolean lists(NodeName name) {
      return leader.equalsIgnoreCase(name.value())
          || standbys.stream().anyMatch(name.value()::equalsIgnoreCase);
    }

    /**
     * {@return whether the state alone proves that the member has every acknowledged commit}
     *
     * @param name a member
     */
    public boolean provesComplete(NodeName name) {
      return quorum == 0 ? lists(name) : leader.equalsIgnoreCase(name.value());
    }
  }

  /**
   * {@return the document that says this}
   *
   * @param sync the state
   */
  public static String encode(Sync sync) {
    Map<String, Object> fields = new TreeMap<>();
    fields.put("leader", sync.leader());
    fields.put("quorum", sync.quorum());
    List<String> sorted = sync.standbys().stream().sorted().toList();
    fields.put("sync_standby", sorted.isEmpty() ? null : String.join(",", sorted));
    return Json.compact(fields);
  }

  /**
   * {@return the state; empty if nobody owns it, or it cannot be read}
   *
   * @param text value of the key
   */
  public static Optional<Sync> decode(String text) {
    return Json.object(text)
        .filter(fields -> !Fields.text(fields.get("leader")).isEmpty())
        .map(
            fields ->
                new Sync(
                    Fields.text(fields.get("leader")),
                    Arrays.stream(Fields.text(fields.get("sync_standby")).split(","))
                        .map(String::strip)
                        .filter(name -> !name.isEmpty())
                        .toList(),
                    Values.integer(fields.get("quorum"), "").orElse(0)));
  }
}
