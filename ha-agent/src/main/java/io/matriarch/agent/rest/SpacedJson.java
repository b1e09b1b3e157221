package io.matriarch.agent.rest;

import io.matriarch.core.config.Json;
import java.nio.charset.StandardCharsets;

/**
 * JSON on one line with a blank after each comma and colon and everything outside ASCII escaped,
 * the form that scripts know.
 */
public final class SpacedJson {
  private SpacedJson() {}

  /**
   * Of maps (in their own order), lists, text, numbers, booleans and nulls.
   *
   * @param document a value made of maps, lists, text, numbers and booleans
   * @return the document
   */
  public static String text(Object document) {
    return Json.spaced(document);
  }

  static byte[] bytes(Object document) {
    return text(document).getBytes(StandardCharsets.UTF_8);
  }
}
