package io.matriarch.core.config;

import io.matriarch.core.config.SynchronousReplication.CrossSite;
import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.shared.config.MajorityKeys;
import io.matriarch.core.internal.shared.config.Values;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** Takes one document apart, collecting what it could not use. */
final class ClusterConfigReader {
  private final Map<String, Object> document;
  private final boolean mixed;
  private final List<ConfigProblem> problems = new ArrayList<>();

  private ClusterConfigReader(Map<String, Object> document, boolean mixed) {
    this.document = document;
    this.mixed = mixed;
  }

  static ClusterConfig read(String json, boolean mixed) {
    Optional<Map<String, Object>> object = Json.object(json);
    ClusterConfigReader reader = new ClusterConfigReader(object.orElse(Map.of()), mixed);
    if (object.isEmpty()) {
      reader.problems.add(
          new ConfigProblem(
              ConfigProblem.Kind.UNUSABLE,
              "config",
              json.length() + " characters",
              "are not a JSON object",
              "the defaults",
              "write a valid document"));
    }
    return reader.toConfig(json);
  }

  private ClusterConfig toConfig(String text) {
    Timing timing = timing();
    FailoverPolicy failover = failoverPolicy();
    SynchronousReplication synchronous = synchronous();
    return new ClusterConfig(
        text,
        mixed,
        timing,
        failover,
        flag("pause"),
        flag("failsafe_mode"),
        synchronous,
        flag(MajorityKeys.ENABLED) && synchronous.mode() != Mode.OFF
            ? Optional.of(MajorityKeys.read(document))
            : Optional.empty(),
        standbyCluster(),
        document.get("citus") instanceof Map ? List.of("citus") : List.of(),
        problems);
  }

  private Timing timing() {
    return new TimingRules(mixed, problems)
        .adjust(
            seconds("ttl", Timing.DEFAULT.ttl()),
            seconds("loop_wait", Timing.DEFAULT.loopWait()),
            seconds("retry_timeout", Timing.DEFAULT.retryTimeout()));
  }

  private FailoverPolicy failoverPolicy() {
    FailoverPolicy byDefault = FailoverPolicy.DEFAULT;
    String startTimeout =
        document.containsKey("primary_start_timeout")
            ? "primary_start_timeout"
            : "master_start_timeout";
    return new FailoverPolicy(
        number("maximum_lag_on_failover", "bytes", byDefault.maximumLag(), Long.MAX_VALUE),
        flag("check_timeline"),
        Duration.ofSeconds(seconds(startTimeout, byDefault.primaryStartTimeout())),
        (int)
            number(
                "max_timelines_history",
                "entries",
                byDefault.maxTimelinesHistory(),
                Integer.MAX_VALUE),
        Duration.ofSeconds(seconds("primary_hang_timeout", byDefault.primaryHangTimeout())),
        peerLease());
  }

  /** A stored scale is rounded up: a shorter lease than intended causes needless failovers. */
  private Optional<Duration> peerLease() {
    Object given = document.get("fast_failover_scale");
    double wanted = Values.real(given, "").orElse(0);
    long scale = (long) Math.max(1, Math.min(10, Math.ceil(wanted)));
    if (given != null && scale != wanted) {
      unusable(
          "fast_failover_scale",
          given,
          "is not a usable factor",
          Long.toString(scale),
          "write a whole number from 1 to 10");
    }
    return flag("fast_failover") ? Optional.of(Duration.ofSeconds(scale)) : Optional.empty();
  }

  private SynchronousReplication synchronous() {
    boolean quorum = "quorum".equalsIgnoreCase(String.valueOf(document.get("synchronous_mode")));
    Mode mode =
        quorum
            ? Mode.QUORUM
            : flag("synchronous_mode", "write true, false or quorum") ? Mode.ON : Mode.OFF;
    CrossSite crossSite = crossSite();
    if (mode == Mode.OFF) {
      return SynchronousReplication.OFF;
    }
    Object lag = document.get("maximum_lag_on_syncnode");
    return new SynchronousReplication(
        mode,
        flag("synchronous_mode_strict"),
        (int) Math.max(1, number("synchronous_node_count", "replicas", 1, Integer.MAX_VALUE)),
        // -1 is the usual way to say that there is none.
        Math.max(0, Values.integer(lag, "").orElse(0)),
        crossSite);
  }

  private CrossSite crossSite() {
    Object value = document.get("synchronous_cross_site");
    for (CrossSite known : CrossSite.values()) {
      if (known.text().equalsIgnoreCase(String.valueOf(value))) {
        return known;
      }
    }
    if (value != null) {
      unusable(
          "synchronous_cross_site",
          value,
          "is not a known value",
          "any",
          "write any, prefer_remote, remote_only, prefer_local, local_only or balanced");
    }
    return CrossSite.ANY;
  }

  /** One without a place to follow is none; a port that cannot be read is a place all the same. */
  private Optional<StandbyCluster> standbyCluster() {
    Object given = document.get("standby_cluster");
    if (!(given instanceof Map) && !text(given).isEmpty()) {
      unusable(
          "standby_cluster",
          given,
          "is not an object",
          "none",
          "write host, port or restore_command below it");
    }
    return Json.asObject(given)
        .filter(
            section ->
                Stream.of("host", "port", "restore_command")
                    .anyMatch(key -> !text(section.get(key)).isEmpty()))
        .map(
            section ->
                new StandbyCluster(
                    text(section.get("host")),
                    port(section.get("port")),
                    text(section.get("restore_command"))));
  }

  private static String text(Object value) {
    return value == null || value.equals(false) || value.equals(0) ? "" : value.toString();
  }

  private OptionalInt port(Object value) {
    long number = Values.integer(value, "").orElse(0);
    if (number >= 1 && number <= 65535) {
      return OptionalInt.of((int) number);
    }
    if (!text(value).isEmpty()) {
      unusable(
          "standby_cluster.port",
          value,
          "is not a port",
          "5432",
          "write one number, or host:port in standby_cluster.host");
      return OptionalInt.of(5432);
    }
    return OptionalInt.empty();
  }

  private boolean flag(String key) {
    return flag(key, "write true or false");
  }

  private boolean flag(String key, String remedy) {
    Object value = document.get(key);
    Optional<Boolean> flag = Values.bool(value);
    if (value != null && flag.isEmpty()) {
      unusable(key, value, "is not a boolean", "false", remedy);
    }
    return flag.orElse(false);
  }

  private long seconds(String key, Duration byDefault) {
    return number(key, "seconds", byDefault.toSeconds(), Integer.MAX_VALUE);
  }

  private long number(String key, String unit, long byDefault, long maximum) {
    Object value = document.get(key);
    OptionalLong number = Values.integer(value, "");
    if (number.isPresent() && number.getAsLong() >= 0 && number.getAsLong() <= maximum) {
      return number.getAsLong();
    }
    if (value != null) {
      unusable(
          key,
          value,
          "is not a usable number",
          Long.toString(byDefault),
          "write " + unit + " as a plain number");
    }
    return byDefault;
  }

  private void unusable(String key, Object value, String wrong, String instead, String remedy) {
    // A nested value under a wrong key may hold anything, a password included.
    boolean plain = !(value instanceof Map) && !(value instanceof List);
    problems.add(
        new ConfigProblem(
            ConfigProblem.Kind.UNUSABLE,
            key,
            plain ? String.valueOf(value) : "(a nested value)",
            wrong,
            instead,
            remedy));
  }
}
