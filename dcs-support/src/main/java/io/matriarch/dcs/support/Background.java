package io.matriarch.dcs.support;

import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.net.OwnThread;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** One daemon thread for recurring requests; it starts with the first of them. Thread safe. */
final class Background {
  private final Ticker ticker;
  private final ScheduledThreadPoolExecutor executor;

  Background(String name, Ticker ticker) {
    this.ticker = ticker;
    executor =
        new ScheduledThreadPoolExecutor(
            1, task -> OwnThread.create(name, task), new ThreadPoolExecutor.DiscardPolicy());
    executor.setRemoveOnCancelPolicy(true);
  }

  Job job(Runnable work) {
    return new Job(work);
  }

  /** Interrupts the job that runs, and waits a second for it. */
  void close() {
    executor.shutdownNow();
    try {
      executor.awaitTermination(1, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Runs once, at the earliest instant that was asked for since it last started. */
  final class Job {
    private final Runnable work;
    private MonoTime due = MonoTime.MAX;
    private Future<?> timer = CompletableFuture.completedFuture(null);

    private Job(Runnable work) {
      this.work = work;
    }

    synchronized void runBy(MonoTime instant) {
      if (instant.isBefore(due)) {
        due = instant;
        timer.cancel(false);
        long nanos = instant.since(ticker.now()).toNanos();
        timer = executor.schedule(this::run, nanos, TimeUnit.NANOSECONDS);
      }
    }

    private void run() {
      synchronized (this) {
        due = MonoTime.MAX;
        timer.cancel(false);
      }
      work.run();
    }
  }
}
