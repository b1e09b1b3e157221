package io.matriarch.core.api;

import io.matriarch.core.internal.runtime.ServerProcess;
import io.matriarch.core.model.Call;
import io.matriarch.core.model.Endpoint;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Permit;
import io.matriarch.core.model.Position;
import io.matriarch.core.model.ReplicationSource;
import io.matriarch.core.model.Role;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.resource.BootstrappableResource;
import io.matriarch.core.resource.Divergence;
import io.matriarch.core.resource.FollowRequest;
import io.matriarch.core.resource.Registration;
import io.matriarch.core.resource.ReplicatedResource;
import io.matriarch.core.resource.ResourceException;
import io.matriarch.core.resource.ResourceListener;
import io.matriarch.core.resource.ResourceReport;
import io.matriarch.core.resource.ResourceReport.DataState;
import io.matriarch.core.resource.ResourceReport.RunPhase;
import io.matriarch.core.resource.ResourceReportBuilder;
import io.matriarch.core.resource.StartRequest;
import io.matriarch.core.resource.StopMode;
import io.matriarch.core.resource.TaskCancelled;
import io.matriarch.core.resource.TaskContext;
import io.matriarch.core.resource.TaskStage;
import java.io.FileOutputStream;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A base class for managing a Linux server process that uses asynchronous replication. A subclass
 * implements five methods that control the server. This class starts, stops and kills the process,
 * checks permits before a promotion, and detects diverged data. It also assigns the <em>epoch</em>,
 * a number that increases with each promotion like a PostgreSQL timeline.
 *
 * <p>The node can call {@link #state} on several threads at the same time. It calls the other four
 * methods on only one thread at a time. Every method except {@link #copy} must time out after about
 * two seconds. If a method throws, the node logs the exception's message and retries, so the
 * message must not contain secrets.
 */
public abstract class ServerResource implements ReplicatedResource, BootstrappableResource {
  private final Ticker ticker = new SystemTicker();
  private final Path directory;
  private final Endpoint address;
  private final ServerProcess process;

  /** This file exists once there is a whole copy. After an orderly stop it has the position. */
  private final Path copyFile;

  private volatile ResourceListener listener = () -> {};
  private volatile boolean fenced;
  private volatile boolean starting;
  private volatile boolean promoted;
  private volatile MonoTime hungAt = MonoTime.MAX;

  /** A server that an earlier JVM started counts as writable until it has answered. */
  private volatile boolean seenWritable = true;

  /**
   * The state of a running server.
   *
   * @param writable whether the server accepts writes
   * @param label the label that {@link #acceptWrites} stored with this data; an empty string if
   *     there is none
   * @param offset the server's replication position, in the same unit as {@code
   *     maximum_lag_on_failover}. The offset must increase with each write, and must not be reset
   *     by a restart, a copy or a promotion
   * @param source the server that this server is configured to replicate from, if any
   * @param streaming whether the server is connected to that source
   */
  public record State(
      boolean writable, String label, long offset, Optional<Endpoint> source, boolean streaming) {
    private Position position() {
      return new Position(number(0), offset);
    }

    /** A label has its epoch, then epoch and offset of the copy that was promoted. */
    private long number(int index) {
      return label.matches("\\d{1,18}( \\d{1,18}){2}")
          ? Long.parseLong(label.split(" ", -1)[index])
          : 0;
    }

    private boolean contains(Position other) {
      return other.epoch() == number(0)
          ? other.offset() <= offset
          : other.epoch() == number(1) && other.offset() <= number(2);
    }
  }

  /**
   * Creates the resource without accessing any file or process.
   *
   * @param directory the server's working directory, which is created later if necessary. This
   *     class writes the files {@code server.pid}, {@code server.log} and {@code server.copy} there
   * @param address the address on which this member's server listens
   */
  protected ServerResource(Path directory, Endpoint address) {
    this.directory = directory.toAbsolutePath();
    this.address = address;
    this.copyFile = this.directory.resolve("server.copy");
    this.process = new ServerProcess(this.directory.resolve("server.pid"));
  }

  /**
   * {@return the command line that starts the server} The server must run in the foreground, and
   * must start read-only and without a replication source. It must not change its working
   * directory. On SIGTERM, it must send all remaining changes to its replicas, save its data and
   * exit.
   */
  protected abstract List<String> command();

  /**
   * Queries the state of a server.
   *
   * @param server the address of this member's server or of another member's server
   * @return the server's current state
   * @throws IOException if the server is not ready or does not answer. If queries keep failing with
   *     {@link SocketTimeoutException}, the node treats its server as hung
   */
  protected abstract State state(Endpoint server) throws IOException;

  /**
   * Promotes this member's server to primary.
   *
   * @param label a short string of digits and spaces that identifies the new epoch. Store the label
   *     as the first write, so that it is saved and replicated with the data
   * @throws IOException if the call failed. The server may have been promoted nevertheless
   */
  protected abstract void acceptWrites(String label) throws IOException;

  /**
   * Makes this member's server read-only, even if it is a primary, and sets its replication source.
   *
   * @param source the server to replicate from; empty to stop replicating and keep the data
   * @throws IOException if the call failed. The change may have been applied nevertheless
   */
  protected abstract void replicate(Optional<Endpoint> source) throws IOException;

  /**
   * Replaces the files of this member's stopped server with a copy of another server's data. The
   * copy must include the label and the offset. Keep the old files until the new files are
   * complete. This method may block for as long as copying takes.
   *
   * @param source the running server to copy from
   * @throws IOException if the copy could not be completed
   * @throws InterruptedException if the node cancelled the copy
   */
  protected abstract void copy(Endpoint source) throws IOException, InterruptedException;

  /** {@return the server's PID file, by which the node's leash finds the server} */
  public final Path pidFile() {
    return directory.resolve("server.pid");
  }

  @Override
  public ResourceReport observe(Call call) {
    boolean runs = process.find().isPresent();
    if (Files.notExists(copyFile) && !(runs && mayWrite())) {
      return ResourceReport.builder(DataState.EMPTY, RunPhase.STOPPED, Role.UNINITIALIZED).build();
    }
    if (!runs) {
      ResourceReportBuilder report = report(RunPhase.STOPPED, false);
      stoppedAt().ifPresent(end -> report.position(end).cleanShutdown(true));
      return report.build();
    }
    try {
      State state = state(address);
      seenWritable = state.writable();
      hungAt = MonoTime.MAX;
      starting = false;
      ResourceReportBuilder report = report(RunPhase.RUNNING, state.writable());
      state
          .source()
          .ifPresent(it -> report.following(it.host() + ":" + it.port(), state.streaming()));
      return report.position(state.position()).build();
    } catch (IOException e) {
      String problem = "the server does not answer: " + e.getMessage();
      hungAt =
          e instanceof SocketTimeoutException && !starting
              ? MonoTime.earlier(hungAt, ticker.now().plus(ResourceReport.HUNG_AFTER))
              : MonoTime.MAX;
      ResourceReport report =
          report(starting ? RunPhase.STARTING : RunPhase.UNRESPONSIVE, mayWrite())
              .problem(problem)
              .build();
      return ticker.now().hasReached(hungAt) ? report.hung(problem) : report;
    }
  }

  private boolean mayWrite() {
    return promoted || seenWritable;
  }

  private static ResourceReportBuilder report(RunPhase phase, boolean primary) {
    return ResourceReport.builder(DataState.PRESENT, phase, primary ? Role.PRIMARY : Role.REPLICA);
  }

  @Override
  public Divergence compare(ReplicationSource source, Call call) {
    try {
      // The own position comes first: a replica that streams would overtake an older answer.
      Optional<Position> own =
          process.find().isPresent() ? Optional.of(state(address).position()) : stoppedAt();
      State theirs = state(endpoint(source));
      if (!theirs.writable()) {
        // The leader may have crashed and lost data, which is no reason to give this copy up.
        return Divergence.UNKNOWN;
      }
      return own.filter(theirs::contains).isPresent() ? Divergence.IN_LINE : Divergence.DIVERGED;
    } catch (IOException e) {
      return Divergence.UNKNOWN;
    }
  }

  @Override
  public void bootstrap(Permit permit, String clusterConfig, TaskContext task)
      throws ResourceException, TaskCancelled {
    try {
      start(new StartRequest(Optional.of(permit), Optional.empty(), clusterConfig), task);
      attempt("create the server", () -> note(""));
    } catch (ResourceException | TaskCancelled e) {
      fence();
      throw e;
    }
  }

  @Override
  public void start(StartRequest request, TaskContext task)
      throws ResourceException, TaskCancelled {
    Optional<Position> before = stoppedAt().filter(any -> request.permit().isPresent());
    attempt(
        "start the server",
        () -> {
          launch(task);
          if (before.isPresent() && state(address).position().compareTo(before.get()) < 0) {
            throw new IOException("it has less data than at its stop, so it stays read-only");
          }
        });
    if (request.permit().isPresent()) {
      promote(request.permit().get(), task);
    } else if (request.source().isPresent()) {
      follow(new FollowRequest(request.source().get(), request.clusterConfig()), task);
    }
  }

  private void launch(TaskContext task) throws IOException, TaskCancelled {
    task.checkCancelled();
    process.kill();
    awaitEnd(task);
    if (silence().isEmpty()) {
      throw new IOException("another server answers at port " + address.port() + "; stop it");
    }
    Files.createDirectories(directory);
    if (Files.exists(copyFile)) {
      note("");
    }
    fenced = false;
    promoted = false;
    seenWritable = false;
    starting = true;
    Path log = directory.resolve("server.log");
    process.start(command(), log, () -> listener.changed());
    for (Optional<String> why = silence(); why.isPresent(); why = silence()) {
      if (process.find().isEmpty()) {
        throw new IOException("it has ended; see " + log);
      }
      pause(task, why.get());
    }
    starting = false;
    if (state(address).writable()) {
      fence();
      throw new IOException("it accepts writes at once; let command() start it read-only");
    }
  }

  private Optional<String> silence() {
    try {
      state(address);
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of("it does not answer: " + e.getMessage());
    }
  }

  @Override
  public void promote(Permit permit, TaskContext task) throws ResourceException, TaskCancelled {
    long term = permit instanceof Permit.LeasePermit lease ? lease.term().value() : 0;
    attempt(
        "promote the server",
        () -> {
          replicate(Optional.empty());
          Position end = state(address).position();
          task.passPointOfNoReturn(permit);
          if (fenced) {
            process.kill();
            throw new IOException("it was fenced");
          }
          promoted = true;
          acceptWrites(Math.max(term, end.epoch() + 1) + " " + end.epoch() + " " + end.offset());
        });
  }

  @Override
  public void follow(FollowRequest request, TaskContext task)
      throws ResourceException, TaskCancelled {
    attempt(
        "follow " + request.source().name(),
        () -> replicate(Optional.of(endpoint(request.source()))));
  }

  @Override
  public void rebuild(FollowRequest request, TaskContext task)
      throws ResourceException, TaskCancelled {
    stop(StopMode.FAST, task);
    attempt(
        "copy from " + request.source().name(),
        () -> {
          Position least = state(endpoint(request.source())).position();
          Files.createDirectories(directory);
          copy(endpoint(request.source()));
          // Only the running server can tell where the copy ends.
          launch(task);
          Position end = state(address).position();
          process.kill();
          awaitEnd(task);
          if (end.compareTo(least) < 0) {
            throw new IOException(
                "the copy is behind its source; let copy() bring label and offset");
          }
          note(end.epoch() + " " + end.offset());
        });
  }

  @Override
  public void stop(StopMode mode, TaskContext task) throws ResourceException, TaskCancelled {
    attempt(
        "stop the server",
        () -> {
          Optional<Position> end =
              mode == StopMode.IMMEDIATE
                  ? Optional.empty()
                  : process.find().flatMap(any -> endWrites());
          end.ifPresent(last -> task.stage(TaskStage.shutdownCheckpoint(last)));
          if (mode == StopMode.IMMEDIATE) {
            fence();
          }
          process.find().ifPresent(ProcessHandle::destroy);
          awaitEnd(task);
          if (end.isPresent() && !fenced && Files.exists(copyFile)) {
            note(end.get().epoch() + " " + end.get().offset());
          }
        });
  }

  private Optional<Position> endWrites() {
    try {
      replicate(Optional.empty());
      State last = state(address);
      seenWritable = last.writable();
      promoted = false;
      return last.writable() ? Optional.empty() : Optional.of(last.position());
    } catch (IOException unanswered) {
      return Optional.empty();
    }
  }

  @Override
  public void fence() {
    fenced = true;
    process.kill();
  }

  @Override
  public Registration listen(ResourceListener value) {
    listener = value;
    return () -> listener = () -> {};
  }

  @Override
  public void close() {
    process.stopWatching();
  }

  private void awaitEnd(TaskContext task) throws IOException, TaskCancelled {
    while (process.find().isPresent()) {
      pause(task, "its process does not end");
    }
  }

  private void pause(TaskContext task, String complaint) throws IOException, TaskCancelled {
    task.checkCancelled();
    if (ticker.now().hasReached(task.deadline())) {
      throw new IOException(complaint);
    }
    ServerProcess.pause();
  }

  private void note(String position) throws IOException {
    try (FileOutputStream out = new FileOutputStream(copyFile.toFile())) {
      out.write(position.getBytes(StandardCharsets.UTF_8));
      out.getFD().sync();
    }
  }

  private Optional<Position> stoppedAt() {
    try {
      return Optional.of(Files.readString(copyFile).split(" ", -1))
          .filter(words -> words.length == 2)
          .map(words -> new Position(Long.parseLong(words[0]), Long.parseLong(words[1])));
    } catch (IOException | IllegalArgumentException unknown) {
      return Optional.empty();
    }
  }

  private static Endpoint endpoint(ReplicationSource source) {
    return new Endpoint(source.host(), source.port());
  }

  private interface Work {
    void run() throws IOException, InterruptedException, TaskCancelled;
  }

  private static void attempt(String what, Work work) throws ResourceException, TaskCancelled {
    try {
      work.run();
    } catch (IOException e) {
      throw new ResourceException(
          "cannot " + what + ": " + (e.getClass() == IOException.class ? e.getMessage() : e), e);
    } catch (InterruptedException e) {
      throw new TaskCancelled("interrupted");
    }
  }
}
