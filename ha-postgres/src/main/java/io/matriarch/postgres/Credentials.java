package io.matriarch.postgres;

import io.matriarch.core.model.ClusterId;
import io.matriarch.core.settings.Section;
import io.matriarch.core.tls.ClusterKey;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * A database role and how it proves itself.
 *
 * @param user role name
 * @param password empty if the server asks for none
 * @param connection how its connections are secured, by libpq's names, e.g. {@code sslmode}; names
 *     that do not belong there are dropped
 */
public record Credentials(String user, Optional<String> password, Map<String, String> connection) {

  /** What {@link #connection} may hold. */
  public static final Set<String> CONNECTION_KEYS =
      Set.of(
          "sslmode",
          "sslcert",
          "sslkey",
          "sslpassword",
          "sslrootcert",
          "sslcrl",
          "sslcrldir",
          "gssencmode",
          "channel_binding",
          "sslnegotiation");

  /** Drops what does not belong into a connection's options. */
  public Credentials {
    Map<String, String> known = new TreeMap<>(connection);
    known.keySet().retainAll(CONNECTION_KEYS);
    connection = Map.copyOf(known);
  }

  /**
   * A role whose connections are not secured in any particular way.
   *
   * @param user role name
   * @param password empty if the server asks for none
   */
  public Credentials(String user, Optional<String> password) {
    this(user, password, Map.of());
  }

  /**
   * {@return a role with a password}
   *
   * @param user role name
   * @param password its password
   */
  public static Credentials of(String user, String password) {
    return new Credentials(user, Optional.of(password));
  }

  /**
   * {@return a role that the server trusts, or that has a file of passwords}
   *
   * @param user role name
   */
  public static Credentials withoutPassword(String user) {
    return new Credentials(user, Optional.empty());
  }

  /**
   * {@return the same role, connecting like this}
   *
   * @param options as {@link #connection}
   */
  public Credentials connecting(Map<String, String> options) {
    return new Credentials(user, password, options);
  }

  /**
   * {@return the key that this role's password gives in a cluster; empty without a password} Does
   * not block.
   *
   * @param cluster the salt of the key
   */
  public Optional<ClusterKey> clusterKey(ClusterId cluster) {
    return password.filter(text -> !text.isEmpty()).map(text -> ClusterKey.derive(text, cluster));
  }

  /** Reads one role of {@code postgresql.authentication}. */
  static Credentials read(Section users, String role) {
    Section section = users.section(role, "add it with a username");
    Map<String, String> connection = new TreeMap<>();
    for (String key : CONNECTION_KEYS) {
      section
          .text(key)
          .filter(text -> !text.isEmpty())
          .ifPresent(text -> connection.put(key, text));
    }
    String user = section.required("username", "name the database user").orElse("");
    return new Credentials(user, section.text("password"), connection);
  }

  /** Very old files have the roles directly below {@code postgresql}. */
  static Section users(Section postgresql) {
    boolean old = postgresql.has("superuser") && postgresql.has("replication");
    return old && !postgresql.has("authentication")
        ? postgresql
        : postgresql.section("authentication", "give superuser and replication a username each");
  }

  /** Names the role only. */
  @Override
  public String toString() {
    return "role " + user;
  }
}
