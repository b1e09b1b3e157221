package io.matriarch.spring.autoconfigure;

import static org.springframework.scheduling.config.TaskManagementConfigUtils.SCHEDULED_ANNOTATION_PROCESSOR_BEAN_NAME;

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
import io.matriarch.core.net.OwnThread;
import io.matriarch.core.store.StoreException;
import io.matriarch.core.store.StoreUnavailableException;
import io.matriarch.spring.ElectedEvent;
import io.matriarch.spring.RevokedEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.SmartLifecycle;
import org.springframework.scheduling.TaskScheduler;

/**
 * An election that starts after the application's other beans, and stops before them unless a job
 * is running. It can be injected before it runs, and started again.
 */
final class ManagedElection implements LeaderElection, SmartLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(ManagedElection.class);
  private static final String ABSTAINS =
      "this process takes no part, because it runs no @LeaderOnly method";

  private final String name;
  private final String participant;
  private final Supplier<LeaderElectionBuilder> builder;
  private final ApplicationEventPublisher events;
  private final ConfigurableListableBeanFactory beans;
  private final ServiceName service;
  private final BooleanSupplier wanted;
  private final List<Job> jobs = new CopyOnWriteArrayList<>();

  /** The threads in leader-only methods, once for each call. Its own lock. */
  private final List<Thread> working = new ArrayList<>();

  // Guarded by working: how many of those calls are scheduled, and whether a stop waits for them.
  private int runningJobs;
  private boolean draining;

  /** Keeps a restart from overtaking the end of a drained election. */
  private final Object restart = new Object();

  private volatile Instant electedAt = Instant.EPOCH;
  private volatile Optional<LeadershipPermit> permit = Optional.empty();
  private volatile Optional<LeaderElection> election = Optional.empty();
  private final CompletableFuture<ExitReason> firstEnd = new CompletableFuture<>();
  private volatile boolean running;
  private volatile boolean abstains;

  ManagedElection(
      String name,
      String participant,
      Supplier<LeaderElectionBuilder> builder,
      ApplicationEventPublisher events,
      ConfigurableListableBeanFactory beans,
      Optional<String> application,
      BooleanSupplier wanted) {
    this.wanted = wanted;
    this.name = name;
    this.participant = participant;
    this.builder = builder;
    this.events = events;
    this.beans = beans;
    service = new ServiceName(application, this);
  }

  String name() {
    return name;
  }

  @Override
  public String participant() {
    return participant;
  }

  @Override
  public void start() {
    abstains = !wanted.getAsBoolean();
    if (abstains) {
      LOG.info(
          "election {}: {}; to take part anyway, set {}.ttl",
          name,
          ABSTAINS,
          ElectionRegistrar.beanName(name));
      return;
    }
    synchronized (restart) {
      synchronized (working) {
        running |= draining;
        draining = false;
      }
      join();
    }
    wakeJobs();
    service.check();
  }

  private synchronized void join() {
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

  /**
   * A running job keeps the lease for as long as its scheduler waits for it. The last job to return
   * ends the election, or else the destruction of this bean does, which follows the scheduler's.
   */
  @Override
  public void stop() {
    boolean wait;
    abstains = false;
    synchronized (working) {
      running = false;
      wait = runningJobs > 0;
      draining = wait;
      jobs.forEach(Job::cancel);
    }
    if (!wait) {
      close();
      return;
    }
    LOG.info("election {}: the lease is kept while a job is running", name);
    for (Class<?> type : List.of(TaskScheduler.class, Executor.class)) {
      for (String scheduler : beans.getBeanNamesForType(type, false, false)) {
        beans.registerDependentBean(ElectionRegistrar.beanName(name), scheduler);
      }
    }
  }

  @Override
  public void close() {
    synchronized (working) {
      running = false;
      draining = false;
      jobs.forEach(Job::cancel);
    }
    election.ifPresent(LeaderElection::close);
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  /** Admits the calling thread if this process leads; it then has to {@link #leave}. */
  Optional<LeadershipPermit> enter(boolean job) {
    if (abstains && wanted.getAsBoolean()) {
      start(); // The method's bean was made lazily.
    }
    synchronized (working) {
      Optional<LeadershipPermit> valid = permit();
      // A running job may call leader-only methods, also on other threads, but no job begins.
      if (valid.isPresent() && (running || !job || working.contains(Thread.currentThread()))) {
        working.add(Thread.currentThread());
        runningJobs += job ? 1 : 0;
        return valid;
      }
    }
    if (running) {
      service.check();
    }
    return Optional.empty();
  }

  void leave(boolean job) {
    synchronized (working) {
      runningJobs -= job ? 1 : 0;
      working.remove(Thread.currentThread());
      if (permit.isEmpty() && !working.contains(Thread.currentThread())) {
        Thread.interrupted(); // The revocation meant the method, not what its caller does next.
      }
      working.notifyAll();
      if (!draining || runningJobs > 0 || working.contains(Thread.currentThread())) {
        return;
      }
    }
    synchronized (restart) {
      if (!running) {
        close();
      }
    }
  }

  void add(Job job) {
    if (job.election().equals(name)) {
      jobs.add(job);
      wake(job, Instant.now());
    }
  }

  /** Lets each job look whether a turn is overdue. */
  void wakeJobs() {
    jobs.forEach(job -> wake(job, Instant.now()));
  }

  void wake(Job job, Instant at) {
    synchronized (working) {
      if (running && permit.isPresent()) {
        job.wake(at);
      }
    }
  }

  /** A web process may share its properties with the workers, but not their jobs. */
  private void warnOfIdleJobs() {
    try {
      if (!jobs.isEmpty()
          || notes().keySet().stream().anyMatch(k -> k.startsWith(Job.NOTE_PREFIX))) {
        LOG.warn(
            "election {}: this process leads but schedules none of its jobs, so nobody runs them;"
                + " unless they were removed, enable them here or give this process another"
                + " matriarch.namespace",
            name);
      }
    } catch (StoreException e) {
      LOG.debug("election {}: its jobs were not looked up", name, e);
    }
  }

  /** A process without work for a leader would keep the lead from those that have some. */
  boolean abstains() {
    return abstains;
  }

  Instant electedAt() {
    return electedAt;
  }

  @Override
  public Optional<LeadershipPermit> permit() {
    return permit.filter(LeadershipPermit::isValid);
  }

  @Override
  public Map<String, String> notes() throws StoreException {
    return election
        .orElseThrow(() -> new StoreUnavailableException("the application is still starting", null))
        .notes();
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
                    abstains ? ABSTAINS : "the application is still starting",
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
        electedAt = Instant.now();
        permit = Optional.of(granted);
      }
      wakeJobs();
      service.announce(granted);
      if (jobs.isEmpty() || !beans.containsBean(SCHEDULED_ANNOTATION_PROCESSOR_BEAN_NAME)) {
        OwnThread.start("ha-idle-jobs", ManagedElection.this::warnOfIdleJobs);
      }
      events.publishEvent(new ElectedEvent(name, granted));
    }

    @Override
    public void revoked(RevocationReason reason) throws InterruptedException {
      synchronized (working) {
        permit = Optional.empty();
        working.forEach(Thread::interrupt);
        jobs.forEach(Job::cancel);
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
