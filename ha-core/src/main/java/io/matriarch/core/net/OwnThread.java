package io.matriarch.core.net;

import io.matriarch.core.internal.runtime.ThreadCall;
import io.matriarch.core.internal.runtime.ThreadPools;
import java.util.concurrent.CompletionStage;

/**
 * Runs a blocking call on a daemon thread that ends with it. The JDK's {@code HttpClient.sendAsync}
 * and {@code Process.onExit} deliver their results on the common pool, whatever executor a client
 * has, and an application's parallel stream can occupy that pool for as long as it likes.
 */
public final class OwnThread {
  private OwnThread() {}

  /**
   * A blocking call.
   *
   * @param <T> its result
   */
  @FunctionalInterface
  public interface Work<T> {
    /**
     * {@return the result}
     *
     * @throws Exception fails the stage
     */
    T run() throws Exception;
  }

  /**
   * Begins the call, and does not block. Any thread.
   *
   * @param <T> its result
   * @param name of the thread
   * @param work is interrupted if the stage, or one that depends on it, is cancelled
   * @return completes on that thread; a failure is the cause of a {@code CompletionException}
   */
  public static <T> CompletionStage<T> call(String name, Work<T> work) {
    return ThreadCall.begin(name, work);
  }

  /**
   * Begins work without a result, as an executor does. Any thread.
   *
   * @param name of the thread
   * @param work runs once
   */
  public static void start(String name, Runnable work) {
    ThreadPools.once(name, work);
  }
}
