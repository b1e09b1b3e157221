package io.matriarch.examples.notes;

import io.matriarch.core.model.Call;
import io.matriarch.core.model.Permit;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.SyncStandbys;
import io.matriarch.core.resource.BootstrappableResource;
import io.matriarch.core.resource.Confirmations;
import io.matriarch.core.resource.Divergence;
import io.matriarch.core.resource.FollowRequest;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.ResourceReport.DataState;
import io.matriarch.core.resource.ResourceReport.RunPhase;
import io.matriarch.core.resource.ResourceReportBuilder;
import io.matriarch.core.resource.StartRequest;
import io.matriarch.core.resource.StopMode;
import io.matriarch.core.resource.SynchronousResource;
import io.matriarch.core.resource.TaskCancelled;
import io.matriarch.core.resource.TaskContext;
import io.matriarch.core.resource.TaskStage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** A replicated list in memory. A map from ports to copies stands in for the network. */
class Notes implements SynchronousResource, BootstrappableResource {
  record Note(long epoch, String text) {}

  private volatile List<Note> notes = List.of();
  private volatile boolean running;
  private volatile boolean primary;
  private volatile Optional<ReplicationSource> source = Optional.empty();
  private volatile Optional<SyncStandbys> standbys = Optional.empty();

  private final String name;
  private final Map<Integer, Notes> network;
  volatile BooleanSupplier leaseHolds = () -> true;

  Notes(String name, Map<Integer, Notes> network) {
    this.name = name;
    this.network = network;
  }

  List<String> texts() {
    return notes.stream().map(Note::text).filter(text -> !text.isEmpty()).toList();
  }

  private Position position() {
    List<Note> now = notes;
    return new Position(now.isEmpty() ? 0 : now.get(now.size() - 1).epoch(), now.size());
  }

  private synchronized long append(long epoch, String text) {
    notes = Stream.concat(notes.stream(), Stream.of(new Note(epoch, text))).toList();
    return notes.size();
  }

  @Override
  public ResourceReport observe(Call call) {
    if (notes.isEmpty()) {
      return ResourceReport.builder(DataState.EMPTY, RunPhase.STOPPED, Role.UNINITIALIZED).build();
    }
    boolean runs = running;
    RunPhase phase = runs ? RunPhase.RUNNING : RunPhase.STOPPED;
    ResourceReportBuilder report =
        ResourceReport.builder(DataState.PRESENT, phase, primary ? Role.PRIMARY : Role.REPLICA);
    if (runs) {
      source.ifPresent(from -> report.following(from.address(), receive().isPresent()));
      report.confirmations(new Confirmations(standbys, confirmed()));
    }
    return report.cleanShutdown(!runs).position(position()).build();
  }

  @Override
  public synchronized void bootstrap(Permit permit, String clusterConfig, TaskContext task)
      throws ResourceException, TaskCancelled {
    start(new StartRequest(Optional.of(permit), Optional.empty(), clusterConfig), task);
  }

  @Override
  public synchronized void start(StartRequest request, TaskContext task)
      throws ResourceException, TaskCancelled {
    running = true;
    source = request.source();
    if (request.permit().isPresent()) {
      promote(request.permit().get(), task);
    }
  }

  @Override
  public synchronized void promote(Permit permit, TaskContext task)
      throws ResourceException, TaskCancelled {
    task.passPointOfNoReturn(permit);
    if (!running) {
      throw new ResourceException("the notes were fenced");
    }
    source = Optional.empty();
    append(Math.max(permit.term().value(), position().epoch() + 1), "");
    primary = true;
  }

  @Override
  public synchronized void fence() {
    running = false;
    primary = false;
  }

  @Override
  public void stop(StopMode mode, TaskContext task) {
    primary = false;
    confirmed(); // Sends the rest to the replicas.
    fence();
    task.stage(TaskStage.shutdownCheckpoint(position()));
  }

  @Override
  public synchronized void rebuild(FollowRequest request, TaskContext task)
      throws ResourceException {
    fence();
    notes = reach(request.source()).orElseThrow(() -> new ResourceException("no answer")).notes;
  }

  @Override
  public Divergence compare(ReplicationSource other, Call call) {
    return reach(other)
        .map(copy -> isPrefixOf(copy.notes) ? Divergence.IN_LINE : Divergence.DIVERGED)
        .orElse(Divergence.UNKNOWN);
  }

  @Override
  public synchronized void follow(FollowRequest request, TaskContext task) {
    source = Optional.of(request.source());
  }

  /** Gets the news of the copy that this one follows, and returns that copy. */
  private synchronized Optional<Notes> receive() {
    Optional<Notes> from = source.filter(any -> running).flatMap(this::reach);
    from = from.filter(copy -> isPrefixOf(copy.notes));
    from.ifPresent(copy -> notes = copy.notes);
    return from;
  }

  private Optional<Notes> reach(ReplicationSource other) {
    return Optional.ofNullable(network.get(other.port())).filter(copy -> copy.running);
  }

  private boolean isPrefixOf(List<Note> theirs) {
    List<Note> own = notes;
    return own.size() <= theirs.size() && own.equals(theirs.subList(0, own.size()));
  }

  @Override
  public void waitFor(Optional<SyncStandbys> wanted, Call call) {
    standbys = wanted;
  }

  /** Sends the news to the replicas, and returns how much each one has. */
  private SortedMap<String, Long> confirmed() {
    SortedMap<String, Long> offsets = new TreeMap<>();
    for (Notes replica : network.values()) {
      if (replica.receive().equals(Optional.of(this))) {
        offsets.put(replica.name, replica.position().offset());
      }
    }
    return offsets;
  }

  /** Returns whether the note is acknowledged. If not, it may survive or be lost. */
  boolean write(String text) {
    long offset;
    synchronized (this) {
      if (!primary || !leaseHolds.getAsBoolean()) {
        return false;
      }
      offset = append(position().epoch(), text);
    }
    while (!isConfirmed(offset) && primary) {
      LockSupport.parkNanos(1_000_000);
    }
    return primary && leaseHolds.getAsBoolean();
  }

  private boolean isConfirmed(long offset) {
    SyncStandbys needed = standbys.orElse(SyncStandbys.NONE);
    SortedMap<String, Long> has = confirmed();
    return needed.names().stream().filter(n -> has.getOrDefault(n, 0L) >= offset).count()
        >= needed.count();
  }

  @Override
  public void close() {
    fence();
  }
}
