package io.matriarch.core.internal.state;

import io.matriarch.core.internal.plan.TaskSpec;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Position;
import java.time.Duration;
import java.util.Optional;

/**
 * The one place for whatever touches the resource's processes or data.
 *
 * @param running the task under way
 * @param failures how often in a row the same kind of task has failed
 * @param repeats how often in a row the same task has succeeded
 */
public record TaskSlot(
    Optional<Running> running, Optional<Failures> failures, Optional<Repeats> repeats) {
  public TaskSlot(Optional<Running> running, Optional<Failures> failures) {
    this(running, failures, Optional.empty());
  }

  /** The stage of a task that has reported none yet. */
  public static final String BEGUN = "begun";

  public static final TaskSlot IDLE = new TaskSlot(Optional.empty(), Optional.empty());

  /**
   * @param id of the effect that started it
   * @param deadline when it should be over
   * @param stage last stage reported, for people
   * @param plan what it is going to do, for people; empty if it has not said
   * @param pastNoReturn cancelling cannot undo it any more
   * @param finalPosition the shutdown's last position, once it stands
   * @param cancelledAt when it was told to end, if it was
   * @param advanced it has reported progress of a long recovery
   */
  public record Running(
      long id,
      TaskSpec spec,
      MonoTime startedAt,
      MonoTime deadline,
      String stage,
      String plan,
      boolean pastNoReturn,
      Optional<Position> finalPosition,
      Optional<MonoTime> cancelledAt,
      boolean advanced) {

    /** The least time that a task has after it has reported progress. */
    private static final Duration AFTER_PROGRESS = Duration.ofMinutes(1);

    /** The deadline of a task with this time limit that reports progress now. */
    public static MonoTime extended(Duration limit, MonoTime now) {
      return now.plus(LeaseTimes.longer(limit, AFTER_PROGRESS));
    }

    /** It has reported progress, and has time until then. */
    public Running advancedUntil(MonoTime until) {
      return new Running(
          id, spec, startedAt, until, stage, plan, pastNoReturn, finalPosition, cancelledAt, true);
    }

    public Running cancelled(MonoTime now) {
      return new Running(
          id,
          spec,
          startedAt,
          deadline,
          stage,
          plan,
          pastNoReturn,
          finalPosition,
          Optional.of(now),
          advanced);
    }

    public boolean cancelled() {
      return cancelledAt.isPresent();
    }
  }

  /** The running task was told to end. */
  public TaskSlot cancelled(MonoTime now) {
    return new TaskSlot(running.map(task -> task.cancelled(now)), failures, repeats);
  }

  /** A new leadership is not burdened with how often an earlier one failed. */
  public TaskSlot forgetting(Class<? extends TaskSpec> kind) {
    return new TaskSlot(running, failures.filter(f -> !f.of(kind)), repeats);
  }

  /**
   * @param kind class of the task's spec
   * @param count failures in a row
   * @param message the last one's, for people
   * @param fatal repeating cannot help
   * @param at when the last one came
   */
  public record Failures(
      Class<? extends TaskSpec> kind, int count, String message, boolean fatal, MonoTime at) {

    public boolean of(Class<? extends TaskSpec> task) {
      return kind == task;
    }
  }

  /**
   * A task that is wanted again as soon as it has succeeded has changed nothing.
   *
   * @param task its label and source
   * @param count successes in a row
   * @param at when the last one came
   */
  public record Repeats(String task, int count, MonoTime at) {
    private static final int WITHOUT_PAUSE = 4;
    private static final Duration AT_ONCE = Duration.ofSeconds(1);
    private static final Duration FIRST_PAUSE = Duration.ofMillis(300);
    private static final int MOST_DOUBLINGS = 5;

    public static Repeats after(Optional<Repeats> before, Running done, MonoTime now) {
      int count =
          before
              .filter(last -> last.of(done.spec()))
              .filter(last -> done.startedAt().isBefore(last.nextAt().plus(AT_ONCE)))
              .map(Repeats::count)
              .orElse(0);
      return new Repeats(name(done.spec()), count + 1, now);
    }

    private static String name(TaskSpec spec) {
      return spec.label() + spec.source().map(source -> " " + source.address()).orElse("");
    }

    public boolean of(TaskSpec spec) {
      return task.equals(name(spec));
    }

    public boolean areMany() {
      return count >= WITHOUT_PAUSE;
    }

    /** When it may be begun again. */
    public MonoTime nextAt() {
      int doublings = Math.min(count - WITHOUT_PAUSE, MOST_DOUBLINGS);
      return areMany() ? at.plus(FIRST_PAUSE.multipliedBy(1L << doublings)) : at;
    }
  }
}
