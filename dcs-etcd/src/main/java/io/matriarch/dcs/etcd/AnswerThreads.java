package io.matriarch.dcs.etcd;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.matriarch.core.net.OwnThread;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Takes one client's answers in on two threads, which end when they are idle. gRPC's own pool makes
 * dozens for a burst of answers, and keeps them for a minute. Nothing that runs here may block.
 */
final class AnswerThreads implements ClientInterceptor {
  private final ThreadPoolExecutor pool =
      new ThreadPoolExecutor(
          2, 2, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), AnswerThreads::daemon);

  AnswerThreads() {
    pool.allowCoreThreadTimeOut(true);
  }

  /** {@link GrpcThreads} finds it by its name. */
  private static Thread daemon(Runnable work) {
    return OwnThread.create("grpc-matriarch-answers", work);
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    return next.newCall(
        method, options.getExecutor() == null ? options.withExecutor(pool) : options);
  }
}
