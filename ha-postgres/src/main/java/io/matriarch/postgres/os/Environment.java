package io.matriarch.postgres.os;

import java.util.Collection;
import java.util.Map;

/** What PostgreSQL's programs may see of this process's environment. */
public final class Environment {
  private Environment() {}

  /**
   * Removes what belongs to the agent (its own settings may hold secrets), what tells libpq where
   * to connect (we always say so; the scores of the server's processes and pgBackRest's settings
   * stay), and what describes the agent's user where another one takes over.
   */
  public static void clean(Map<String, String> environment, boolean otherUser) {
    String arenas = environment.get("PG_MALLOC_ARENA_MAX");
    environment
        .keySet()
        .removeIf(
            name ->
                name.startsWith("PATRONI_")
                    || name.equals("MATRIARCH_TOKEN")
                    || name.startsWith("KUBERNETES_")
                    || name.startsWith("PG") && !name.matches("(PG_OOM_ADJUST|PGBACKREST)_.*")
                    || name.equals("NOTIFY_SOCKET"));
    // What suits the agent need not suit a server.
    environment.remove("MALLOC_ARENA_MAX");
    if (arenas != null && !arenas.isEmpty()) {
      environment.put("MALLOC_ARENA_MAX", arenas);
    }
    restoreLocale(environment);
    removeUser(environment, otherUser);
  }

  /**
   * Removes what belongs to the agent alone: programs of the operator's are configured through
   * their environment, too.
   */
  static void cleanForScripts(Map<String, String> environment, boolean otherUser) {
    environment
        .keySet()
        .removeIf(name -> name.startsWith("PATRONI_") || name.equals("NOTIFY_SOCKET"));
    restoreLocale(environment);
    removeUser(environment, otherUser);
  }

  /**
   * Removes the variables from which a program has taken these passwords. A variable whose name
   * does not speak of a secret stays, because a weak password may equal a harmless value.
   */
  public static void removePasswords(
      Map<String, String> environment, Collection<String> passwords) {
    environment
        .entrySet()
        .removeIf(
            variable ->
                variable.getKey().matches("(?i)(?!PG).*(PASS|SECRET).*")
                    && passwords.contains(variable.getValue()));
  }

  /** Java may need another one than was set, which {@code initdb} gives to a new cluster. */
  private static void restoreLocale(Map<String, String> environment) {
    String all = environment.remove("MATRIARCH_LC_ALL");
    if (all != null) {
      environment.remove("LC_ALL");
      if (!all.isEmpty()) {
        environment.put("LC_ALL", all);
      }
    }
  }

  private static void removeUser(Map<String, String> environment, boolean otherUser) {
    if (otherUser) {
      environment.keySet().removeAll(java.util.Set.of("HOME", "USER", "LOGNAME", "MAIL"));
    }
  }
}
