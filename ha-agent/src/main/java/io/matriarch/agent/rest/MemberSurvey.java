package io.matriarch.agent.rest;

import io.matriarch.core.api.NodeStatus;
import io.matriarch.core.api.StatusNow;
import io.matriarch.core.config.Json;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.MemberRecord;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.NodeName;
import io.matriarch.core.model.Ticker;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Asks the members for the page. All open pages share one round, which costs each member one
 * request and one status query, and the store nothing. Thread safe; never blocks.
 */
final class MemberSurvey implements AutoCloseable {
  /** Patroni and older agents take this path for a health check, and send their status. */
  static final String PATH = "ha/member";

  private static final Duration ANSWER_WITHIN = Duration.ofSeconds(2);
  private static final Duration ROUND_KEPT = Duration.ofSeconds(1);
  private static final Duration BETWEEN_NOTES = Duration.ofSeconds(5);

  private final NodeView node;
  private final Ticker ticker;
  private final StatusRoutes status;
  private final RollingDriver rolling;
  private final Supplier<Optional<ClusterView>> lastView;
  private final Roster roster;
  private final BoundedWaits waits = new BoundedWaits(32);
  private volatile MonoTime roundEnded = MonoTime.MIN;
  private volatile boolean closed;

  // Guarded by this.
  private Optional<CompletableFuture<Overview>> round = Optional.empty();
  private Optional<PeerClient> client = Optional.empty();
  private Optional<Supplier<PeerAccess>> access = Optional.empty();

  MemberSurvey(
      NodeView node,
      Ticker ticker,
      StatusRoutes status,
      RollingDriver rolling,
      Supplier<Optional<ClusterView>> lastView,
      Roster roster) {
    this.node = node;
    this.ticker = ticker;
    this.status = status;
    this.rolling = rolling;
    this.lastView = lastView;
    this.roster = roster;
  }

  /**
   * Notes the members from the node's snapshot until {@link #close}, for a page that is first
   * opened after a member or the store has gone. {@link NodeView} has no event for members.
   */
  void watch() {
    if (!closed) {
      // The whole process shares this timer thread, so it must not wait for this object's lock.
      CompletableFuture.delayedExecutor(BETWEEN_NOTES.toSeconds(), TimeUnit.SECONDS, Runnable::run)
          .execute(this::noteAndWatch);
    }
  }

  private void noteAndWatch() {
    watch();
    lastView.get().ifPresent(roster::note);
  }

  /** The members that are listed, and those that are missing. */
  private List<MemberRecord> known(Optional<ClusterView> view) {
    Map<NodeName, MemberRecord> all = new TreeMap<>();
    roster.missing().forEach(member -> all.put(member.name(), member));
    view.map(ClusterView::members).ifPresent(all::putAll);
    return List.copyOf(all.values());
  }

  Optional<MemberRecord> member(String name) {
    return listed().stream().filter(member -> member.name().value().equals(name)).findFirst();
  }

  private List<MemberRecord> listed() {
    return lastView.get().map(view -> List.copyOf(view.members().values())).orElse(List.of());
  }

  /** This node's status document, with its reasons and the changes of leader that it saw. */
  CompletionStage<Map<String, Object>> own() {
    return status.fresh().thenApplyAsync(this::own); // not on the thread of the node
  }

  private Map<String, Object> own(StatusNow at) {
    NodeStatus now = at.status();
    Map<String, Object> json = StatusJson.document(at);
    json.put("reason", now.why().reason());
    json.put("task", now.why().task().orElse(null));
    json.put("hung", at.hung());
    json.put("store_answers", now.view().isPresent());
    json.put("changes", LeaderChanges.told(now.name(), node.journal()));
    json.put(
        "rolling_restart",
        rolling.progress(StoredRun.of(now).flatMap(StoredRun::run)).orElse(null));
    return json;
  }

  /** Known within two seconds. */
  synchronized CompletionStage<Overview> overview() {
    if (round.isEmpty()
        || (round.get().isDone() && ticker.now().hasReached(roundEnded.plus(ROUND_KEPT)))) {
      round = Optional.of(ask().whenComplete((any, failure) -> roundEnded = ticker.now()));
    }
    return round.get();
  }

  private CompletableFuture<Overview> ask() {
    NodeName self = node.status().name();
    Map<NodeName, CompletableFuture<Map<String, Object>>> asked = new HashMap<>();
    asked.put(self, own().toCompletableFuture());
    // Also those whose record has expired: a primary without the store may still take writes.
    for (MemberRecord member : known(lastView.get())) {
      if (!member.name().equals(self)) {
        asked.put(member.name(), ask(member));
      }
    }
    // The last answer may come on a timer thread that all of the process shares.
    return CompletableFuture.allOf(asked.values().toArray(CompletableFuture<?>[]::new))
        .thenApplyAsync(
            all -> {
              Map<NodeName, Map<String, Object>> answers = new TreeMap<>();
              asked.forEach((name, answer) -> answers.put(name, answer.join()));
              Optional<ClusterView> view = lastView.get();
              return new Overview(node.status(), view, known(view), answers, ticker.wallClock());
            });
  }

  /** An empty answer is none. */
  private CompletableFuture<Map<String, Object>> ask(MemberRecord member) {
    return call(member, PATH, ANSWER_WITHIN, address -> client().get(address, ANSWER_WITHIN))
        .thenApply(
            response ->
                response
                    .flatMap(answer -> Json.object(text(answer)))
                    .filter(
                        json -> json.containsKey("state") && PeerAnswer.isOf(member.name(), json))
                    .orElse(Map.of()));
  }

  /** Calls {@code POST /restart} of another member as a rolling restart does. */
  CompletionStage<Answer> restart(MemberRecord member, String conditions) {
    Duration longest = CommandHandler.LONGEST;
    Answer unknown =
        Answer.plain(502, member.name() + " gave no answer; the restart may be under way");
    synchronized (this) {
      access = Optional.empty(); // a reload may have changed the credentials
    }
    return waits
        .await(
            longest,
            () ->
                call(
                    member,
                    "restart",
                    longest,
                    to -> client().post(to, Map.of(), conditions, longest)))
        .orElseThrow(() -> new RefusedRequest(Answer.plain(503, "too many commands are waiting")))
        .thenApply(
            response -> response.flatMap(any -> any).map(r -> relayed(member, r)).orElse(unknown));
  }

  private Answer relayed(MemberRecord member, HttpResponse<byte[]> response) {
    return response.statusCode() == 401 || response.statusCode() == 403
        ? Answer.plain(
            502,
            "%s refuses the agent of %s: %s; members must be allowed to call each other"
                .formatted(member.name(), node.status().name(), text(response)))
        : Answer.plain(response.statusCode(), text(response));
  }

  private static CompletableFuture<Optional<HttpResponse<byte[]>>> call(
      MemberRecord member,
      String path,
      Duration longest,
      Function<URI, CompletableFuture<HttpResponse<byte[]>>> send) {
    try {
      CompletableFuture<HttpResponse<byte[]>> request =
          send.apply(URI.create(member.apiUrl()).resolve("/" + path));
      return request
          .handle((response, failure) -> Optional.ofNullable(response))
          .completeOnTimeout(Optional.empty(), longest.toMillis(), TimeUnit.MILLISECONDS)
          .whenComplete((response, failure) -> request.cancel(true));
    } catch (IllegalArgumentException noUsableAddress) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
  }

  private static String text(HttpResponse<byte[]> response) {
    return new String(response.body(), StandardCharsets.UTF_8);
  }

  /** Made when the first page is opened. */
  private synchronized PeerClient client() {
    Supplier<PeerAccess> now = rolling.access();
    if (client.isEmpty()) {
      client = Optional.of(new PeerClient(now.get()));
    } else if (!access.equals(Optional.of(now))) {
      client.get().reconfigure(now.get());
    }
    access = Optional.of(now);
    return client.get();
  }

  @Override
  public synchronized void close() {
    closed = true;
    client.ifPresent(PeerClient::close);
  }
}
