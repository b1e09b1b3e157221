package io.matriarch.core.internal.runtime;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The waits of {@code close()}. They are bounded, go on when the caller is interrupted and keep its
 * interrupt. They give up on a thread in {@code System.exit}: that waits for the shutdown hooks,
 * and the caller may be one.
 */
public final class Waits {
  /** No event tells that a thread has called {@code System.exit}. */
  private static final Duration LOOK_EVERY = Duration.ofMillis(50);

  private Waits() {}

  /** Blocks for some nanoseconds at most. */
  interface Pause {
    void atMost(long nanos) throws InterruptedException, ExecutionException, TimeoutException;
  }

  /** True if the future is done; false if the time is up, or the thread it needs is exiting. */
  public static boolean forFuture(
      Future<?> future, Duration timeout, Supplier<Optional<Thread>> needs) {
    return until(future::isDone, nanos -> future.get(nanos, TimeUnit.NANOSECONDS), timeout, needs);
  }

  /** Waits for the end of all but the caller's own. */
  static void forThreads(List<Thread> threads, Duration timeout) {
    long begun = System.nanoTime();
    for (Thread thread : threads) {
      until(
          () -> !thread.isAlive() || thread.equals(Thread.currentThread()),
          nanos -> TimeUnit.NANOSECONDS.timedJoin(thread, nanos),
          timeout.minusNanos(System.nanoTime() - begun),
          () -> Optional.of(thread));
    }
  }

  static boolean until(
      BooleanSupplier done, Pause pause, Duration timeout, Supplier<Optional<Thread>> needs) {
    long end = System.nanoTime() + timeout.toNanos();
    boolean interrupted = false;
    for (long left = timeout.toNanos();
        left > 0 && !done.getAsBoolean();
        left = end - System.nanoTime()) {
      try {
        pause.atMost(Math.min(left, LOOK_EVERY.toNanos()));
      } catch (InterruptedException e) {
        interrupted = true;
      } catch (ExecutionException | TimeoutException e) {
        // The condition tells which.
      }
      if (!done.getAsBoolean() && needs.get().filter(Waits::isExiting).isPresent()) {
        break;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return done.getAsBoolean();
  }

  static boolean isExiting(Thread thread) {
    return Arrays.stream(thread.getStackTrace())
        .anyMatch(
            frame ->
                frame.getClassName().equals("java.lang.Runtime")
                    && frame.getMethodName().equals("exit"));
  }
}
