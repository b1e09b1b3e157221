package io.matriarch.core.internal.runtime;

import io.matriarch.core.config.ConfigProblem;
import io.matriarch.core.config.SynchronousReplication.Mode;
import io.matriarch.core.internal.effect.Effect;
import io.matriarch.core.internal.effect.ResourceEffect;
import io.matriarch.core.internal.effect.StoreEffect;
import io.matriarch.core.internal.effect.TaskEffect;
import io.matriarch.core.internal.election.Situation;
import io.matriarch.core.internal.event.Event;
import io.matriarch.core.internal.event.Failure;
import io.matriarch.core.internal.event.LeaseEvent;
import io.matriarch.core.internal.event.StoreEvent;
import io.matriarch.core.internal.event.TaskEvent;
import io.matriarch.core.internal.machine.Step;
import io.matriarch.core.internal.plan.Decision;
import io.matriarch.core.internal.plan.Intent;
import io.matriarch.core.internal.state.LeaseState;
import io.matriarch.core.internal.state.LeaseTimes;
import io.matriarch.core.internal.state.NodeState;
import io.matriarch.core.internal.sync.InForce;
import io.matriarch.core.internal.sync.SyncPlanner;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Signal;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.model.Tags;
import io.matriarch.core.model.Versioned;
import io.matriarch.core.settings.LastGoodConfig;
import io.matriarch.core.wire.SyncCodec;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes down what changed: one line per changed decision, and a heartbeat. */
final class DecisionLog implements StepLog {
  private static final Duration HEARTBEAT = Duration.ofSeconds(60);
  private static final String LEASE_FAILED = "lease request failed";
  private static final String WRITE_FAILED = "write to the DCS failed";

  private final Logger log = LoggerFactory.getLogger("io.matriarch.node");
  private final DutyLog duties = new DutyLog(log::warn);
  private final DurabilityLog durability = new DurabilityLog(log::warn, log::info);
  private Duration keptTtl = Duration.ZERO;
  private String last = "";
  private final Map<String, String> failing = new HashMap<>();
  private Tags tags = Tags.NONE;
  private boolean commitsBlocked;
  private MonoTime lastAt = MonoTime.MIN;

  @Override
  public void refused(String message) {
    log.warn("{}", message);
  }

  @Override
  public void stepped(NodeState before, Event event, Step step) {
    NodeState after = step.next();
    failures(before, event);
    lease(before.lease(), after.lease());
    store(before, after);
    config(before, after);
    ttl(after);
    tags(after.settings().tags());
    refusal(before, after);
    commits(after);
    duties.stepped(before, event, after);
    for (Effect effect : step.effects()) {
      if (effect instanceof TaskEffect.Start start) {
        log.info("task begun: {}", start.spec().label());
      } else if (effect instanceof ResourceEffect.WaitFor order) {
        boolean primary = after.resource().mayWrite();
        log.info(
            "{}commits are to wait for {}", primary ? "" : "after a promotion, ", awaited(order));
      } else if (effect instanceof StoreEffect.PutSync put && !put.text().equals(members(before))) {
        log.info(
            "synchronous members from now on: {}",
            put.text()
                .flatMap(SyncCodec::decode)
                .map(DecisionLog::listed)
                .orElse("none, it is off"));
      } else {
        log.debug("effect {}", effect);
      }
    }
    after.decision().ifPresent(decision -> decided(decision, after));
  }

  private static Optional<String> members(NodeState state) {
    return state.store().view().flatMap(ClusterView::sync).map(Versioned::value);
  }

  private void tags(Tags configured) {
    if (!configured.equals(tags)) {
      tags = configured;
      tags.values().keySet().stream()
          .filter(name -> Signal.ofTag(name).isPresent())
          .forEach(
              name ->
                  log.warn(
                      "tags.{} is left out, because the agents use this name; rename the tag",
                      name));
    }
  }

  private void commits(NodeState after) {
    Situation s = new Situation(after, after.now());
    durability.stepped(
        s.lease().isPresent() && after.config().synchronous().mode() != Mode.OFF,
        InForce.durability(s));
    Optional<String> now = SyncPlanner.blocked(s);
    now.filter(any -> !commitsBlocked).ifPresent(log::warn);
    commitsBlocked = now.isPresent();
  }

  static String awaited(ResourceEffect.WaitFor order) {
    return order
        .standbys()
        .map(SyncStandbys::toString)
        .orElse("the standbys in the server's own setting");
  }

  private void decided(Decision decision, NodeState state) {
    MonoTime at = state.decidedAt();
    if (decision.plan().intent() instanceof Intent.AskFailsafe) {
      log.debug("{}", decision.plan().reason());
      return;
    }
    String line =
        DutyLog.worded(decision.plan().reason(), state) + " [" + decision.rule().id() + "]";
    boolean due = !lastAt.isFinite() || at.hasReached(lastAt.plus(HEARTBEAT));
    if (!line.equals(last) || due) {
      log.info("{}", line);
      last = line;
      lastAt = at;
    }
  }

  private void failures(NodeState before, Event event) {
    if (event instanceof TaskEvent.Finished finished) {
      String task =
          before.tasks().running().map(running -> running.spec().label()).orElse("an earlier one");
      if (finished.outcome() instanceof TaskEvent.Outcome.Failed failed) {
        log.warn("task failed: {} (task: {})", failed.message(), task);
      } else if (finished.outcome() instanceof TaskEvent.Outcome.Refused refused) {
        log.warn("task refused: {} (task: {})", refused.message(), task);
      } else if (finished.outcome() instanceof TaskEvent.Outcome.Cancelled cancelled) {
        log.info("task ended early: {} (task: {})", cancelled.reason(), task);
      } else {
        log.info("task done: {}", task);
      }
    } else if (event instanceof LeaseEvent.Failed failed && !Refusals.isRefusal(failed.failure())) {
      failed(LEASE_FAILED, failed.failure());
    } else if (event instanceof LeaseEvent) {
      failing.remove(LEASE_FAILED);
    } else if (event instanceof StoreEvent.WriteFailed failed
        && !Refusals.isRefusal(failed.failure())) {
      failed(WRITE_FAILED, failed.failure());
    } else if (event instanceof StoreEvent.Written) {
      failing.remove(WRITE_FAILED);
    }
  }

  /** A call is repeated every second; its failure is logged when it begins or changes. */
  private void failed(String what, Failure failure) {
    if (!failure.message().equals(failing.put(what, failure.message()))) {
      log.warn("{} ({}): {}", what, failure.knowledge(), failure.message());
    }
  }

  private void lease(LeaseState before, LeaseState after) {
    boolean held = before instanceof LeaseState.Held;
    if (!held && after instanceof LeaseState.Held now) {
      log.info("acquired session lock as a leader, term {}", now.token().term());
    } else if (held && after instanceof LeaseState.None none) {
      log.warn("lost the leader lock: {}", none.lost().orElse(LeaseState.VACANT));
    } else if (held && after instanceof LeaseState.Releasing) {
      log.info("releasing the leader lock");
    }
  }

  private void store(NodeState before, NodeState after) {
    boolean was = before.store().failure().isEmpty();
    boolean is = after.store().failure().isEmpty();
    if (was && !is) {
      log.warn("DCS is not accessible: {}", after.store().failure().get());
    } else if (!was && is) {
      log.info("DCS is accessible again");
    }
  }

  private void config(NodeState before, NodeState after) {
    if (!before.config().text().equals(after.config().text())
        || !LastGoodConfig.unusable(before.config())
            .equals(LastGoodConfig.unusable(after.config()))) {
      log.info("dynamic configuration changed");
    } else if (before.config().mixed() != after.config().mixed()) {
      log.info(
          after.config().mixed()
              ? "the cluster has a Patroni member: Patroni's minimum timeouts apply"
              : "the cluster has no Patroni member any more");
    } else {
      return;
    }
    for (ConfigProblem problem : after.config().problems()) {
      log.warn("dynamic configuration: {}", problem);
    }
  }

  private void ttl(NodeState after) {
    Duration asked = after.config().timing().ttl();
    Duration kept = LeaseTimes.kept(asked, after.traits().longestRenewInterval());
    if (kept.compareTo(asked) > 0 && !kept.equals(keptTtl)) {
      log.warn(
          "ttl: {} s needs a store with steps of {} s, and {}'s are said to be {} s; leases last"
              + " {} s, please shorten its steps and say so in its section, or write a longer ttl",
          seconds(asked),
          seconds(LeaseTimes.interval(asked)),
          after.traits().name(),
          seconds(after.traits().longestRenewInterval()),
          seconds(kept));
    }
    keptTtl = kept;
  }

  /** Whoever stops for it is to know who did not agree, and why. */
  private void refusal(NodeState before, NodeState after) {
    after
        .failsafe()
        .refusal()
        .filter(why -> !before.failsafe().refusal().equals(Optional.of(why)))
        .ifPresent(
            why ->
                log.warn("failsafe mode does not allow this node to remain the primary: {}", why));
  }

  private static String seconds(Duration duration) {
    return new BigDecimal(duration.toMillis())
        .movePointLeft(3)
        .stripTrailingZeros()
        .toPlainString();
  }

  private static String listed(SyncCodec.Sync sync) {
    return "leader %s, standbys %s, quorum %d%s"
        .formatted(
            sync.leader(),
            sync.standbys(),
            sync.quorum(),
            sync.epoch().isPresent() ? ", epoch " + sync.number() : "");
  }
}
