package io.matriarch.core.internal.runtime;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the embedder's own code: listeners, and what hangs on stages. It may block; whoever waits
 * behind it gets another thread after a short while.
 */
final class Callbacks implements Executor {
  private static final Logger LOG = LoggerFactory.getLogger(Callbacks.class);
  private static final Duration TIMEOUT = Duration.ofMillis(100);

  private final Workers workers;
  private final ScheduledExecutorService timer;
  private final Executor starting;

  Callbacks(Workers workers, ScheduledExecutorService timer, Executor starting) {
    this.starting = starting;
    this.workers = workers;
    this.timer = timer;
  }

  @Override
  public void execute(Runnable work) {
    // The time counts from now, or the last of many blocked callbacks would wait for each in turn.
    Watch watch = new Watch();
    ScheduledFuture<?> late =
        timer.schedule(
            () -> starting.execute(watch::late), TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
    Runnable over =
        () -> {
          late.cancel(false);
          watch.over();
        };
    try {
      workers.execute(() -> run(work, over));
    } catch (RuntimeException | Error noThread) {
      over.run();
      throw noThread;
    }
  }

  private void run(Runnable work, Runnable over) {
    try {
      work.run();
    } catch (RuntimeException | Error e) {
      LOG.warn("a callback failed: {}", e.toString(), e);
    } finally {
      over.run();
      Thread.interrupted();
    }
  }

  /** One piece of work, as seen by the timer. */
  private final class Watch {
    private boolean late;
    private boolean over;

    private synchronized void late() {
      if (!over) {
        late = true;
        workers.stuck();
      }
    }

    private synchronized void over() {
      over = true;
      if (late) {
        workers.returned();
      }
    }
  }
}
