package io.matriarch.core.wire;

import io.matriarch.core.config.Json;
import io.matriarch.core.model.MemberTls;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Converts {@link MemberTls} to and from a JSON object. */
public final class TlsCodec {
  /** The field that must not be shown to callers without credentials. */
  public static final String ENCRYPTED_KEY = "encrypted_key";

  private TlsCodec() {}

  /**
   * {@return the JSON object}
   *
   * @param tls what a member publishes
   */
  public static Map<String, Object> encode(MemberTls tls) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("ca", tls.certificate());
    fields.put(ENCRYPTED_KEY, tls.encryptedKey());
    fields.put("serving", tls.serving());
    return fields;
  }

  /**
   * {@return what the value says; empty if it contains no certificate}
   *
   * @param value any JSON value, or null
   */
  public static Optional<MemberTls> decode(Object value) {
    return Json.asObject(value)
        .map(
            fields ->
                new MemberTls(
                    Fields.text(fields.get("ca")),
                    Fields.text(fields.get(ENCRYPTED_KEY)),
                    Boolean.TRUE.equals(fields.get("serving"))))
        .filter(tls -> !tls.certificate().isEmpty());
  }
}
