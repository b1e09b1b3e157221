package io.matriarch.core.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.matriarch.core.internal.effect.ResourceEffect;
import io.matriarch.core.internal.state.WatchdogState;
import io.matriarch.core.model.Call;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.resource.Divergence;
import io.matriarch.core.resource.SynchronousResource;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class DispatcherTest {
  private static final Duration LONG = Duration.ofMinutes(5);

  /** Otherwise, a new primary's commits would wait until the call to the dead one has timed out. */
  @Test
  void aComparisonThatHangsDelaysNoChangeOfTheStandbys() {
    CompletableFuture<Divergence> deadLeader = new CompletableFuture<>();
    CompletableFuture<Void> changed = new CompletableFuture<>();
    InvocationHandler answers =
        (_, method, _) ->
            method.getName().equals("compare") ? deadLeader.get() : changed.complete(null);
    SynchronousResource resource =
        (SynchronousResource)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {SynchronousResource.class}, answers);
    Plugins plugins =
        new Plugins(
            null,
            resource,
            new NoPeers(),
            Optional.empty(),
            WatchdogState.Need.NONE,
            Optional.empty(),
            new ManualTicker());
    Call call = new Call(new MonoTime(0).plus(LONG), LONG);

    try (ThreadPools pools = ThreadPools.shared("test", 1, 1, ThreadPools.DAEMONS);
        Dispatcher dispatcher =
            new Dispatcher(
                plugins,
                new EventQueue(() -> {}),
                new PermitBoard(),
                new NodeThreads(pools, Settings.of("a")),
                new Counters())) {
      dispatcher.perform(new ResourceEffect.Compare(1, null, call));
      dispatcher.perform(new ResourceEffect.WaitFor(2, Optional.empty(), call));

      assertThat(changed).succeedsWithin(Bench.SOON);
    }
  }
}
