package io.matriarch.agent.rest;

import io.matriarch.agent.backup.BackupService;
import io.matriarch.agent.backup.Restores;
import io.matriarch.agent.page.MemberSurvey;
import io.matriarch.agent.peers.Peers;
import io.matriarch.agent.peers.Roster;
import io.matriarch.agent.rolling.RollingDriver;
import io.matriarch.agent.upgrade.Upgrades;
import io.matriarch.core.model.ClusterView;
import io.matriarch.core.model.Ticker;
import java.io.IOException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** The route table: which request is answered by whom. Thread safe. */
final class Router {
  static final String INSTANCE_HEADER = "Matriarch-Instance";

  private final NodeView node;
  private final StatusRoutes status;
  private final Peers peers;
  private final RollingDriver rolling;
  private final Upgrades upgrades;
  private final BackupService backups;
  private final CheckRoutes check;
  private final MemberSurvey survey;
  private final PageRoutes page;
  private final Map<String, Route> table = new LinkedHashMap<>();
  private final Roster roster = new Roster();
  private volatile Optional<ClusterView> lastView = Optional.empty();

  /**
   * @param instance tells this process from every other one
   */
  Router(NodeView node, Ticker ticker, String instance) {
    this.node = node;
    this.status =
        new StatusRoutes(node, this::lastView, ticker, instance, () -> backups().health());
    this.peers = Peers.ofAgent(PeerAccess.open().caller(), () -> node.status().cluster().scope());
    this.rolling =
        new RollingDriver(
            new RollingDriver.Node(
                node::status,
                node::reread,
                node::nextConfigChange,
                node::configHistory,
                node::submit),
            peers,
            roster,
            ticker);
    Upgrades.Node calls =
        new Upgrades.Node(
            node::status, node::reread, node::nextConfigChange, node::submit, node::upgradeSteps);
    this.upgrades = new Upgrades(calls, peers, roster, ticker);
    this.backups = new BackupService(calls, peers, ticker);
    this.check = new CheckRoutes(node, this::lastView, roster, ticker, peers, backups::health);
    this.survey = new MemberSurvey(node::status, this::lastView, roster, peers, ticker);
    this.page =
        new PageRoutes(
            node, status, rolling, survey, peers, (method, path) -> table.get(key(method, path)));
    Stream.of(
            status.routes(),
            new ClusterRoutes(node, this::lastView).routes(),
            new FailsafeRoutes(node, this::lastView).routes(),
            new ConfigHistoryRoutes(node).routes(),
            new PeerLeaseRoute(node).routes(),
            new CommandRoutes(node).routes(),
            page.routes(),
            new RollingRoutes(node, rolling, ticker).routes(),
            new UpgradeRoutes(upgrades).routes(),
            new BackupRoutes(new Restores(backups, upgrades, roster, ticker)).routes(),
            check.routes(),
            new HaRoutes(node, status::now).routes())
        .flatMap(List::stream)
        .forEach(route -> table.put(key(route.method(), route.path()), route));
  }

  Peers peers() {
    return peers;
  }

  RollingDriver rolling() {
    return rolling;
  }

  BackupService backups() {
    return backups;
  }

  Upgrades upgrades() {
    return upgrades;
  }

  CheckRoutes check() {
    return check;
  }

  MemberSurvey survey() {
    return survey;
  }

  PageRoutes page() {
    return page;
  }

  /** Every line; health checks, which answer whatever else is read, are not in it. */
  Collection<Route> table() {
    return table.values();
  }

  /**
   * What the store said last, also while it cannot be read: who asks for documents then is better
   * served with the last known ones.
   */
  Optional<ClusterView> lastView() {
    Optional<ClusterView> now = node.status().view();
    if (now.isPresent()) {
      lastView = now;
      roster.note(now.get());
    }
    return lastView;
  }

  /**
   * @throws RefusedRequest it is answered without having been carried out
   * @throws IOException the client is gone
   */
  CompletionStage<Answer> route(Request request, AccessControl access) throws IOException {
    Optional<Answer> misdirected = Envelope.refusal(request, node::status);
    if (misdirected.isPresent()) {
      return CompletableFuture.completedFuture(misdirected.get());
    }
    return switch (request.method()) {
      case "HEAD", "OPTIONS" -> CompletableFuture.completedFuture(status.health(request));
      case "GET" -> {
        Optional<Route> route = find(request);
        yield route.isPresent()
            ? guarded(route.get(), request, access)
            : CompletableFuture.completedFuture(status.health(request));
      }
      default -> changing(request, access);
    };
  }

  private CompletionStage<Answer> changing(Request request, AccessControl access)
      throws IOException {
    Route route =
        find(request)
            .orElseThrow(
                () -> RefusedRequest.page(501, "There is nothing of this kind at this path."));
    return guarded(route, request, access);
  }

  private static CompletionStage<Answer> guarded(Route route, Request request, AccessControl access)
      throws IOException {
    Optional<Answer> refusal = access.refusal(request, route.guard());
    return refusal.isPresent()
        ? CompletableFuture.completedFuture(refusal.get())
        : route.handler().handle(request);
  }

  private Optional<Route> find(Request request) {
    String[] segments = request.path().split("/", -1);
    String first = segments.length > 1 ? segments[1] : "";
    boolean two = first.equals("ha") && segments.length > 2;
    String path = two ? first + "/" + segments[2] : first;
    return Optional.ofNullable(table.get(key(request.method(), path)));
  }

  private static String key(String method, String path) {
    return method + " " + path;
  }
}
