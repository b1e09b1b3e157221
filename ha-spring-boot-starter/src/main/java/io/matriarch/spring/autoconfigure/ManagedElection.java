package io.matriarch.spring.autoconfigure;

import io.matriarch.core.api.ElectionStatus;
import io.matriarch.core.api.ExitReason;
import io.matriarch.core.api.Explanation;
import io.matriarch.core.api.JournalEntry;
import io.matriarch.core.api.LeaderElection;
import io.matriarch.core.api.LeaderElectionBuilder;
import io.matriarch.core.api.LeadershipListener;
import io.matriarch.core.api.LeadershipPermit;
import io.matriarch.core.api.RevocationReason;
import io.matriarch.core.api.StepDownOutcome;
import io.matriarch.core.model.MonoTime;
import io.matriarch.spring.ElectedEvent;
import io.matriarch.spring.RevokedEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.SmartLifecycle;

/**
 * An election that starts after the application's other beans and stops before them. It can be
 * injected before it runs, and started again.
 */
final class ManagedElection implements LeaderElection, SmartLifecycle {
  private final String name;
  private final String participant;
  private final Supplier<LeaderElectionBuilder> builder;
  private final ApplicationEventPublisher events;

  /** The threads in leader-only methods, once for each call. Its own lock. */
  private final List<Thread> working = new ArrayList<>();

  private volatile Optional<LeadershipPermit> permit = Optional.empty();
  private volatile Optional<LeaderElection> election = Optional.empty();
  private final CompletableFuture<ExitReason> firstEnd = new CompletableFuture<>();
  private volatile boolean running;

  ManagedElection(
      String name,
      String participant,
      Supplier<LeaderElectionBuilder> builder,
      ApplicationEventPublisher events) {
    this.name = name;
    this.participant = participant;
    this.builder = builder;
    this.events = events;
  }

  String name() {
    return name;
  }

  @Override
  public String participant() {
    return participant;
  }

  @Override
  public synchronized void start() {
    if (running) {
      return;
    }
    try {
      LeaderElection started =
          builder.get().of(name).as(participant).listener(new Listener()).start();
      started.ended().thenAccept(firstEnd::complete);
      election = Optional.of(started);
      running = true;
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("matriarch.elections." + name + ": " + e.getMessage(), e);
    }
  }

  @Override
  public void stop() {
    running = false;
    election.ifPresent(LeaderElection::close);
  }

  @Override
  public void close() {
    stop();
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  /** Admits the calling thread if this process leads; it then has to {@link #leave}. */
  Optional<LeadershipPermit> enter() {
    synchronized (working) {
      Optional<LeadershipPermit> valid = permit();
      valid.ifPresent(admitted -> working.add(Thread.currentThread()));
      return valid;
    }
  }

  void leave() {
    synchronized (working) {
      working.remove(Thread.currentThread());
      if (permit.isEmpty() && !working.contains(Thread.currentThread())) {
        Thread.interrupted(); // The revocation meant the method, not what its caller does next.
      }
      working.notifyAll();
    }
  }

  @Override
  public Optional<LeadershipPermit> permit() {
    return permit.filter(LeadershipPermit::isValid);
  }

  @Override
  public ElectionStatus status() {
    return election
        .map(LeaderElection::status)
        .orElseGet(
            () ->
                new ElectionStatus(
                    false,
                    Optional.empty(),
                    OptionalLong.empty(),
                    Optional.empty(),
                    false,
                    Duration.ZERO,
                    Collections.emptySortedSet()));
  }

  @Override
  public Explanation why() {
    return election
        .map(LeaderElection::why)
        .orElseGet(
            () ->
                new Explanation(
                    "",
                    "Not started",
                    "the application is still starting",
                    List.of(),
                    List.of(),
                    List.of(),
                    Optional.empty(),
                    List.of(),
                    MonoTime.MIN,
                    MonoTime.MAX));
  }

  @Override
  public List<JournalEntry> journal() {
    return election.map(LeaderElection::journal).orElse(List.of());
  }

  @Override
  public CompletionStage<StepDownOutcome> stepDown() {
    return election
        .map(LeaderElection::stepDown)
        .orElseGet(() -> CompletableFuture.completedStage(StepDownOutcome.NOT_LEADING));
  }

  @Override
  public CompletionStage<ExitReason> ended() {
    return election.map(LeaderElection::ended).orElseGet(firstEnd::minimalCompletionStage);
  }

  private final class Listener implements LeadershipListener {
    @Override
    public void elected(LeadershipPermit granted) {
      synchronized (ManagedElection.this) { // Listeners of the event find start() complete.
        permit = Optional.of(granted);
      }
      events.publishEvent(new ElectedEvent(name, granted));
    }

    @Override
    public void revoked(RevocationReason reason) throws InterruptedException {
      synchronized (working) {
        permit = Optional.empty();
        working.forEach(Thread::interrupt);
      }
      try {
        events.publishEvent(new RevokedEvent(name, reason));
      } finally {
        // The deadline is the election's: it lets the lease lapse if this takes too long.
        synchronized (working) {
          while (!working.isEmpty()) {
            working.wait();
          }
        }
      }
    }
  }
}
