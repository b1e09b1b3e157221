package io.matriarch.core.wire;

import io.matriarch.core.config.Json;
import io.matriarch.core.model.LeaderBeacon;
import io.matriarch.core.model.Position;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The leader's beacon in the status key. */
public final class StatusCodec {
  private static final String POSITION = "optime";
  private static final String SLOTS = "slots";
  private static final String RETAIN_SLOTS = "retain_slots";
  private static final String REQUIRED = "required";
  private static final String STREAMING = "streaming";
  private static final String SITE = "current_site";

  /**
   * The position once more, from a leader in failsafe mode. On Kubernetes a later leader leaves the
   * fields that it does not know, so this one counts only while the two positions agree.
   */
  private static final String FAILSAFE_AT = "failsafe_at";

  private StatusCodec() {}

  /**
   * Slots are written in the order of their names.
   *
   * @param beacon what to publish
   * @return value of the status key
   */
  public static String encode(LeaderBeacon beacon) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put(POSITION, beacon.position());
    if (!beacon.slots().isEmpty()) {
      fields.put(SLOTS, beacon.slots());
    }
    if (!beacon.retainSlots().isEmpty()) {
      fields.put(RETAIN_SLOTS, beacon.retainSlots());
    }
    beacon.required().ifPresent(at -> fields.put(REQUIRED, List.of(at.epoch(), at.offset())));
    if (!beacon.streaming().isEmpty()) {
      fields.put(STREAMING, beacon.streaming());
    }
    beacon.site().ifPresent(site -> fields.put(SITE, site));
    if (beacon.failsafeMode()) {
      fields.put(FAILSAFE_AT, beacon.position());
    }
    return Json.compact(fields);
  }

  /**
   * Reads what a leader published last.
   *
   * @param status value of the status key; empty if it is absent
   * @param legacyOptime value of the older key, which counts only then
   * @return the beacon; what cannot be read is left out
   */
  public static LeaderBeacon decode(String status, String legacyOptime) {
    if (status.isEmpty()) {
      return ofPosition(legacyOptime);
    }
    Optional<Object> value = Json.value(status);
    if (value.isPresent() && value.get() instanceof Number number) {
      return ofPosition(number);
    }
    Map<String, Object> fields = value.flatMap(Json::asObject).orElse(Map.of());
    long position = position(fields.get(POSITION));
    return new LeaderBeacon(position, slots(fields.get(SLOTS)), names(fields.get(RETAIN_SLOTS)))
        .withRequired(required(fields.get(REQUIRED)), names(fields.get(STREAMING)))
        .withSite(Fields.site(fields.get(SITE)))
        .withFailsafeMode(position > 0 && position == position(fields.get(FAILSAFE_AT)));
  }

  private static Optional<Position> required(Object field) {
    return unwrapped(field)
        .flatMap(Json::asArray)
        .filter(pair -> pair.size() == 2)
        .map(pair -> new Position(position(pair.get(0)), position(pair.get(1))));
  }

  private static LeaderBeacon ofPosition(Object value) {
    return LeaderBeacon.EMPTY.withPosition(position(value));
  }

  private static long position(Object field) {
    return Fields.number(field, 0).orElse(0);
  }

  private static TreeMap<String, Long> slots(Object field) {
    TreeMap<String, Long> slots = new TreeMap<>();
    unwrapped(field)
        .flatMap(Json::asObject)
        .orElse(Map.of())
        .forEach((slot, position) -> slots.put(slot, position(position)));
    return slots;
  }

  private static List<String> names(Object field) {
    return unwrapped(field).flatMap(Json::asArray).orElse(List.of()).stream()
        .filter(String.class::isInstance)
        .map(String.class::cast)
        .toList();
  }

  /** Some stores hold nothing but text, so a nested document arrives as text of its own. */
  private static Optional<Object> unwrapped(Object field) {
    return field instanceof String text ? Json.value(text) : Optional.ofNullable(field);
  }
}
