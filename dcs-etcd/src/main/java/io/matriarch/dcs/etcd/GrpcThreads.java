package io.matriarch.dcs.etcd;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.Status;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutorService;

/**
 * The threads that gRPC shares among its clients. They end about two seconds after the last client,
 * and load classes to do so; jetcd has no way to end them sooner. Thread safe.
 */
final class GrpcThreads {
  private GrpcThreads() {}

  /**
   * A connection's own thread. It shows the other connections of its class loader that gRPC is in
   * use.
   */
  static final class TimerThread extends Thread {
    private final ExecutorService timer;

    TimerThread(Runnable task, ExecutorService timer) {
      super(task, "matriarch-etcd-timer");
      this.timer = timer;
      setDaemon(true);
    }
  }

  /** Waits for them only where a redeployment may take their classes away next. */
  static void awaitEnd(Duration timeout) {
    if (ClassLoader.getSystemClassLoader().equals(Status.class.getClassLoader())
        || jvmExits()
        || inUse()) {
      return;
    }
    long end = System.nanoTime() + timeout.toNanos();
    for (Optional<Thread> left = any();
        left.isPresent() && end - System.nanoTime() > 0;
        left = any()) {
      Uninterruptibles.joinUninterruptibly(left.get(), Duration.ofNanos(end - System.nanoTime()));
    }
  }

  private static boolean inUse() {
    return Thread.getAllStackTraces().keySet().stream()
        .anyMatch(thread -> thread instanceof TimerThread other && !other.timer.isShutdown());
  }

  private static Optional<Thread> any() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(
            thread ->
                thread.getName().startsWith("grpc-")
                    || thread.getName().startsWith("globalEventExecutor"))
        .findAny();
  }

  private static boolean jvmExits() {
    try {
      Runtime.getRuntime().removeShutdownHook(new Thread(() -> {}));
      return false;
    } catch (IllegalStateException hooksRun) {
      return true;
    }
  }
}
