package io.matriarch.dcs.etcd;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.Status;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The threads that gRPC shares among its clients. They end about two seconds after the last client,
 * and load classes to do so; jetcd has no way to end them sooner. Thread safe.
 */
final class GrpcThreads {
  private static final AtomicInteger CONNECTIONS = new AtomicInteger();

  private GrpcThreads() {}

  static void opened() {
    CONNECTIONS.incrementAndGet();
  }

  static void closed() {
    CONNECTIONS.decrementAndGet();
  }

  /** Waits for them only where a redeployment may take their classes away next. */
  static void awaitEnd(Duration patience) {
    if (CONNECTIONS.get() > 0
        || ClassLoader.getSystemClassLoader().equals(Status.class.getClassLoader())
        || jvmExits()) {
      return;
    }
    long end = System.nanoTime() + patience.toNanos();
    for (Optional<Thread> left = any();
        left.isPresent() && end - System.nanoTime() > 0;
        left = any()) {
      Uninterruptibles.joinUninterruptibly(left.get(), Duration.ofNanos(end - System.nanoTime()));
    }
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
