package io.matriarch.core.internal.machine;

import io.matriarch.core.config.ClusterConfig;
import io.matriarch.core.internal.plan.TaskSpec;
import io.matriarch.core.internal.policy.TaskFacts;
import io.matriarch.core.internal.state.LeaseTimes;
import java.time.Duration;
import java.util.Optional;

/** How long each kind of task may take before it is ended, unless it reports progress. */
final class TaskLimits {
  private static final Duration COPYING = Duration.ofDays(7);
  private static final Duration RECOVERING = Duration.ofDays(1);
  private static final Duration ORDERLY_STOP = Duration.ofMinutes(5);
  private static final Duration UPGRADE_STEP = Duration.ofMinutes(10);
  private static final Duration QUICK = Duration.ofMinutes(1);
  private static final Duration FETCHING = Duration.ofSeconds(10);
  private static final Duration SHORTEST_START = TaskFacts.SHORTEST_START;

  private TaskLimits() {}

  static Duration ofPrimaryStart(ClusterConfig config) {
    return LeaseTimes.longer(config.failover().primaryStartTimeout(), SHORTEST_START);
  }

  /** A short {@code primary_start_timeout} cuts neither the stop short nor a replica's start. */
  static Duration ofRestart(Optional<Duration> timeout, ClusterConfig config) {
    return timeout.orElse(LeaseTimes.longer(ofPrimaryStart(config), ORDERLY_STOP));
  }

  static Duration of(TaskSpec spec, ClusterConfig config, boolean stateless) {
    if (spec instanceof TaskSpec.Start start) {
      return start.makesPrimary() ? ofPrimaryStart(config) : RECOVERING;
    }
    if (spec instanceof TaskSpec.Restart restart) {
      return LeaseTimes.longer(ofRestart(restart.timeout(), config), SHORTEST_START);
    }
    if (spec instanceof TaskSpec.Stop) {
      return stateless ? config.timing().ttl() : ORDERLY_STOP;
    }
    if (spec instanceof TaskSpec.Promote) {
      Duration given = config.failover().primaryStartTimeout();
      return given.compareTo(QUICK) < 0 ? QUICK : given;
    }
    if (spec instanceof TaskSpec.Fetch) {
      return FETCHING;
    }
    if (spec instanceof TaskSpec.Follow || spec instanceof TaskSpec.Detach) {
      return QUICK;
    }
    return spec instanceof TaskSpec.Upgrade ? UPGRADE_STEP : COPYING;
  }
}
