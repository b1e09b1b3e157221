package io.matriarch.core.config;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Finds the mistakes in a document that is about to be stored: wrong values of Matriarch's own
 * keys, and keys that are misspelt or in the wrong section. Any other unknown key passes, because
 * other tools keep theirs in the same document. PostgreSQL judges its own parameters.
 */
final class ConfigKeys {
  /** Checks one value, which is not null. */
  private interface Check {
    void of(ConfigKeys found, String path, Object value);
  }

  /** Also for the keys that {@link ClusterConfigReader} checks in every document. */
  private static final Check ANY = (found, path, value) -> {};

  private static final Check FLAG = ConfigKeys::flag;
  private static final Check TEXT = ConfigKeys::text;
  private static final Check SECONDS = (found, path, value) -> found.time(path, value, "s");
  private static final Check SLOT_TYPE = oneOf("physical", "logical");

  private static final Map<String, Check> SLOT =
      keys(
          Map.of(
              "type", SLOT_TYPE,
              "database plugin", TEXT,
              "cluster_type", oneOf("primary", "standby")));

  private static final Map<String, Check> IGNORED_SLOT =
      keys(Map.of("type", SLOT_TYPE, "name database plugin", TEXT));

  private static final Map<String, Check> STANDBY_CLUSTER =
      keys(
          Map.of(
              "port create_replica_methods create_replica_method", ANY,
              "host primary_slot_name restore_command archive_cleanup_command", TEXT,
              "recovery_min_apply_delay", (found, path, value) -> found.time(path, value, "ms")));

  private static final Map<String, Check> POSTGRESQL =
      keys(
          Map.of(
              "use_slots use_pg_rewind",
              FLAG,
              "pg_ctl_timeout",
              SECONDS,
              "custom_conf pre_promote before_stop",
              TEXT,
              "create_replica_methods create_replica_method basebackup rewind",
              ANY,
              withRoles("parameters"),
              ConfigKeys::parameters,
              withRoles("pg_hba") + " " + withRoles("pg_ident"),
              ConfigKeys::lines,
              "callbacks",
              section(keys(Map.of("on_start on_stop on_restart on_reload on_role_change", TEXT))),
              "recovery_conf",
              section(
                  keys(
                      Map.of(
                          "restore_command archive_cleanup_command recovery_end_command"
                              + " recovery_min_apply_delay",
                          TEXT)))));

  private static final Map<String, Check> TOP =
      keys(
          Map.of(
              """
              ttl loop_wait retry_timeout maximum_lag_on_failover check_timeline pause citus
              primary_start_timeout primary_hang_timeout max_timelines_history failsafe_mode
              fast_failover fast_failover_scale rolling_restart
              """,
              ANY,
              "synchronous_mode_strict synchronous_hide_unconfirmed drop_unmanaged_slots",
              FLAG,
              "master_start_timeout synchronous_node_count maximum_lag_on_syncnode",
              ConfigKeys::number,
              "primary_stop_timeout master_stop_timeout primary_race_backoff member_slots_ttl"
                  + " primary_drain_timeout",
              SECONDS,
              "archive_patience archive_keep_size archive_gap_dismissed",
              ConfigKeys::archive,
              "synchronous_mode",
              ConfigKeys::synchronousMode,
              "slots permanent_slots permanent_replication_slots",
              ConfigKeys::slots,
              "ignore_slots",
              ConfigKeys::ignoredSlots,
              "standby_cluster",
              ConfigKeys::standbyCluster,
              "postgresql",
              section(POSTGRESQL)));

  /**
   * The parameters of PostgreSQL that operators set, by family. Words that another tool may use as
   * well, such as {@code port} and {@code log_level}, are left out.
   */
  private static final Pattern PARAMETER =
      Pattern.compile(
          """
          (?x) (auto_explain|autovacuum|bgwriter|geqo|jit|pg_stat_statements|tcp_keepalives).*
          | archive_(command|library|mode|timeout) | checkpoint_(completion_target|timeout|warning)
          | (\\w+_)?work_mem | (shared|temp|wal)_buffers | \\w+_preload_libraries
          | (cpu|parallel|random_page|seq_page)\\w*_cost | effective_(cache_size|io_concurrency)
          | (deadlock|idle_in_transaction_session|idle_session|statement)_timeout
          | default_(statistics_target|transaction_\\w+) | hot_standby(_feedback)? | huge_pages
          | log_(checkpoints|(dis)?connections|line_prefix|lock_waits|min_\\w+|statement|temp_files)
          | max_(connections|worker_processes|replication_slots|prepared_transactions)
          | max_(locks|parallel|pred_locks|slot_wal|standby|wal)_\\w+ | min_wal_size
          | logging_collector | password_encryption | full_page_writes | search_path
          | superuser_reserved_connections | synchronous_(commit|standby_names)
          | track_(activities|activity_query_size|commit_timestamp|functions|io_timing)
          | vacuum_(cost|freeze)_\\w+
          | wal_(compression|keep_\\w+|level|log_hints|(receiver|sender|writer)_\\w+)
          """);

  /** At the top level of a cluster without PostgreSQL, these may be its resource's own. */
  private static final Set<String> COMMON_WORDS =
      words("max_connections parameters callbacks rewind before_stop pre_promote custom_conf");

  private static final Set<String> MODES = words("log_file_mode unix_socket_permissions");

  private final List<ConfigProblem> problems = new ArrayList<>();
  private final boolean ofPostgres;

  private ConfigKeys(boolean ofPostgres) {
    this.ofPostgres = ofPostgres;
  }

  /** In the order of the document. */
  static List<ConfigProblem> problems(Map<String, Object> document) {
    ConfigKeys found = new ConfigKeys(document.containsKey("postgresql"));
    found.visit("", document, TOP);
    return found.problems;
  }

  private void visit(String prefix, Map<String, Object> section, Map<String, Check> known) {
    section.forEach(
        (key, value) -> {
          if (value != null && known.containsKey(key)) {
            known.get(key).of(this, prefix + key, value);
          } else if (value != null && !isReplicaMethod(prefix, value)) {
            unknown(prefix, key, value, known.keySet());
          }
        });
  }

  /** The operator chooses the names of these sections. */
  private static boolean isReplicaMethod(String prefix, Object value) {
    return prefix.equals("postgresql.")
        && value instanceof Map<?, ?> section
        && section.containsKey("command");
  }

  private void unknown(String prefix, String key, Object value, Set<String> known) {
    boolean sorted =
        prefix.isEmpty() ? ofPostgres || !COMMON_WORDS.contains(key) : prefix.equals("postgresql.");
    if (sorted && misplaced(prefix, key, value)) {
      return;
    }
    if (key.contains(".") && known.contains(key.substring(0, key.indexOf('.')))) {
      add(prefix + key, value, "is one key with dots", "write each part as a section of its own");
    } else {
      UnknownSettings.nearest(key, known)
          .ifPresent(
              meant -> add(prefix + key, value, "is under an unknown key", didYouMean(meant)));
    }
  }

  private boolean misplaced(String prefix, String key, Object value) {
    String remedy;
    if (TOP.containsKey(key)) {
      remedy = "set it at the top level";
    } else if (POSTGRESQL.containsKey(key)) {
      remedy = didYouMean("postgresql." + key);
    } else if (PARAMETER.matcher(key).matches() && !prefix.startsWith("postgresql.parameters")) {
      remedy = didYouMean("postgresql.parameters." + key);
    } else {
      return false;
    }
    add(prefix + key, value, "has no effect here", remedy);
    return true;
  }

  private void flag(String path, Object value) {
    if (Values.bool(value).isEmpty()) {
      add(path, value, "is not a boolean", "write true or false");
    }
  }

  private void number(String path, Object value) {
    if (Values.integer(value, "").isEmpty()) {
      add(path, value, "is not a usable number", "write a plain number");
    }
  }

  private void time(String path, Object value, String unit) {
    if (Values.integer(value, unit).isEmpty()) {
      add(path, value, "is not a time", "write e.g. 30s or 30min");
    }
  }

  private void archive(String path, Object value) {
    switch (path) {
      case "archive_patience" -> {
        long seconds = Values.integer(value, "s").orElse(0);
        if (seconds < 1 || seconds >= 86_400) {
          add(path, value, "is not a usable time", "use 1 second to less than a day");
        }
      }
      case "archive_keep_size" -> {
        long megabytes = Values.integer(value, "MB").orElse(-1);
        if (megabytes < 0 || megabytes > Integer.MAX_VALUE) {
          add(path, value, "is not a size", "write for example 2GB");
        }
      }
      default -> {
        if (!value.toString().matches("\\p{XDigit}{1,8}/\\p{XDigit}{1,8}")) {
          add(path, value, "is not an LSN", "write the gap's end that check names");
        }
      }
    }
  }

  private void text(String path, Object value) {
    if (isNested(value)) {
      add(path, value, "is not a single value", "write a text in quotes");
    }
  }

  private void lines(String path, Object value) {
    if (!(value instanceof List<?> lines && lines.stream().allMatch(String.class::isInstance))) {
      add(path, value, "is not a list of lines", "write [\"...\", \"...\"]");
    }
  }

  private void synchronousMode(String path, Object value) {
    if (Values.bool(value).isEmpty() && !value.toString().equalsIgnoreCase("quorum")) {
      notOneOf(path, value, List.of("on", "off", "quorum"));
    }
  }

  /** The reader refuses what is no section; {@code false} and an empty text switch it off. */
  private void standbyCluster(String path, Object value) {
    Json.asObject(value).ifPresent(section -> visit(path + ".", section, STANDBY_CLUSTER));
  }

  private void parameters(String path, Object value) {
    Map<String, Object> parameters = object(path, value);
    parameters.forEach(
        (name, given) -> {
          if (given == null || misplaced(path + ".", name, given)) {
            return;
          }
          text(path + "." + name, given);
          // PostgreSQL ignores case, and takes whichever of the two it reads last.
          String lower = name.toLowerCase(Locale.ROOT);
          if (!name.equals(lower)
              && parameters.entrySet().stream()
                  .anyMatch(
                      other ->
                          other.getValue() != null
                              && !other.getKey().equals(name)
                              && other.getKey().equalsIgnoreCase(name))) {
            add(path + "." + name, given, "is set in another spelling too", "keep only " + lower);
          }
          // Without its zero a mode is decimal, and 440 lets the group write and execute.
          if (MODES.contains(lower) && given.toString().matches("[67][0-7][0-7]|4[04][04]")) {
            add(path + "." + name, given, "is a decimal number", didYouMean("0" + given));
          }
        });
  }

  private void slots(String path, Object value) {
    object(path, value)
        .forEach(
            (name, slot) -> {
              if (!name.matches("[a-z0-9_]{1,63}")) {
                add(path, name, "is not a slot name", "use a-z, 0-9 and _, at most 63 of them");
              } else if (slot != null && Values.bool(slot).orElse(true)) {
                slot(path + "." + name, slot);
              }
            });
  }

  private void slot(String path, Object value) {
    if (!(value instanceof Map)) {
      add(path, value, "is not a slot", "write {\"type\": \"physical\"}, or database and plugin");
      return;
    }
    Map<String, Object> slot = object(path, value);
    visit(path + ".", slot, SLOT);
    if ("logical".equals(slot.get("type"))
        && (slot.get("database") == null || slot.get("plugin") == null)) {
      add(path, "logical", "is incomplete", "name its database and its plugin");
    }
  }

  private void ignoredSlots(String path, Object value) {
    if (value instanceof List<?> list && list.stream().allMatch(Map.class::isInstance)) {
      list.forEach(matcher -> visit(path + ".", object(path, matcher), IGNORED_SLOT));
    } else {
      add(path, value, "is not a list of objects", "write [{\"name\": \"...\"}]");
    }
  }

  private Map<String, Object> object(String path, Object value) {
    Optional<Map<String, Object>> object = Json.asObject(value);
    if (object.isEmpty()) {
      add(path, value, "is not an object", "write {...}");
    }
    return object.orElse(Map.of());
  }

  private void notOneOf(String path, Object value, List<String> words) {
    add(
        path,
        value,
        "is not one of " + String.join(", ", words),
        UnknownSettings.nearest(value.toString(), words)
            .map(ConfigKeys::didYouMean)
            .orElse("write one of them"));
  }

  /** Shows single words only: a command or a section may hold a password. */
  private void add(String path, Object value, String wrong, String remedy) {
    boolean word = !isNested(value) && value.toString().matches("[\\w.+-]{0,63}");
    problems.add(
        new ConfigProblem(
            ConfigProblem.Kind.UNUSABLE,
            path.replaceAll("\\p{Cntrl}", "?"),
            word ? value.toString() : "...",
            wrong,
            "the last good value",
            remedy));
  }

  private static boolean isNested(Object value) {
    return value instanceof Map || value instanceof Collection;
  }

  private static String didYouMean(String meant) {
    return "did you mean " + meant + "?";
  }

  private static Check oneOf(String... words) {
    return (found, path, value) -> {
      if (!List.of(words).contains(value.toString())) {
        found.notOneOf(path, value, List.of(words));
      }
    };
  }

  private static Check section(Map<String, Check> known) {
    return (found, path, value) -> found.visit(path + ".", found.object(path, value), known);
  }

  private static String withRoles(String key) {
    return "%1$s %1$s_primary %1$s_replica %1$s_standby_leader".formatted(key);
  }

  /** Each key of the table is several names with blanks between them. */
  private static Map<String, Check> keys(Map<String, Check> table) {
    Map<String, Check> checks = new TreeMap<>();
    table.forEach((names, check) -> words(names).forEach(name -> checks.put(name, check)));
    return Map.copyOf(checks);
  }

  private static Set<String> words(String text) {
    return Set.of(text.strip().split("\\s+"));
  }
}
