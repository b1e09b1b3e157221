package io.matriarch.core.wire;

import io.matriarch.core.config.Json;
import io.matriarch.core.model.Epochs;
import io.matriarch.core.model.Epochs.Opening;
import io.matriarch.core.model.Position;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Converts {@link Epochs} to and from a JSON object. The same format is used in a member's key in
 * the store, in its REST responses, and on its disk.
 */
public final class EpochsCodec {
  private EpochsCodec() {}

  /**
   * {@return the fields of the JSON object that represents the epochs}
   *
   * @param epochs the epochs to encode
   */
  public static Map<String, Object> encode(Epochs epochs) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("copy", epochs.copy());
    fields.put("seen", epochs.seen());
    fields.put("closed", epochs.closed());
    epochs.joined().ifPresent(opening -> fields.put("joined", encode(opening)));
    return fields;
  }

  private static List<Long> encode(Opening opening) {
    return List.of(opening.epoch(), opening.start().epoch(), opening.start().offset());
  }

  /**
   * {@return the epochs that a JSON value represents; empty if the value is not an object}
   *
   * @param value any JSON value, or null
   */
  public static Optional<Epochs> decode(Object value) {
    return Json.asObject(value)
        .map(
            fields ->
                new Epochs(
                    Fields.text(fields.get("copy")),
                    number(fields.get("seen")),
                    number(fields.get("closed")),
                    opening(fields.get("joined"))));
  }

  private static Optional<Opening> opening(Object field) {
    return Json.asArray(field)
        .filter(parts -> parts.size() == 3)
        .map(
            parts ->
                new Opening(
                    number(parts.get(0)),
                    new Position(number(parts.get(1)), number(parts.get(2)))));
  }

  private static long number(Object field) {
    return Fields.number(field, 0).orElse(0);
  }
}
