package io.matriarch.dcs.etcd;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.cluster.MemberListResponse;
import io.etcd.jetcd.maintenance.StatusResponse;
import io.grpc.Context;
import io.matriarch.core.model.Call;
import io.matriarch.core.store.StoreException;
import io.matriarch.core.store.StoreServers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Asks etcd about its own servers. It goes past {@link Calls}, so that its short deadline never
 * moves the lease to another server.
 */
final class ServerStates {
  private ServerStates() {}

  /** Blocks until the deadline at most. */
  static StoreServers ask(EtcdConnection connection, Call call) throws StoreException {
    Duration within = call.remaining(connection.ticker().now());
    try {
      List<Server> servers = connection.servers().inOrder(within);
      Client client = servers.get(0).client();
      within = call.remaining(connection.ticker().now());
      CompletableFuture<MemberListResponse> members =
          limited(connection.timer(), within, () -> client.getClusterClient().listMember());
      Map<Server, CompletableFuture<StatusResponse>> states = new LinkedHashMap<>();
      for (Server server : servers) {
        states.put(
            server,
            limited(
                connection.timer(),
                within,
                () -> client.getMaintenanceClient().statusMember(server.target())));
      }
      long voters = members.join().getMembers().stream().filter(one -> !one.isLearner()).count();
      return judged((int) voters, states);
    } catch (Failure failure) {
      throw EtcdFailures.ofRead(failure, "its members");
    } catch (CompletionException | CancellationException e) {
      throw EtcdFailures.ofRead(Failure.of(e), "its members");
    }
  }

  private static StoreServers judged(
      int voters, Map<Server, CompletableFuture<StatusResponse>> states) {
    List<String> silent = new ArrayList<>();
    List<String> faulty = new ArrayList<>();
    boolean full = false;
    for (Map.Entry<Server, CompletableFuture<StatusResponse>> state : states.entrySet()) {
      try {
        StatusResponse status = state.getValue().join();
        full |= status.getErrorList().stream().anyMatch(error -> error.contains("NOSPACE"));
        if (!VersionCheck.isSafe(status.getVersion())) {
          faulty.add("etcd " + status.getVersion() + " at " + state.getKey());
        }
      } catch (CompletionException | CancellationException e) {
        // A server that tells its status to root alone has answered all the same.
        if (!Failure.of(e).is(Failure.Kind.REJECTED)) {
          silent.add(state.getKey().toString());
        }
      }
    }
    Collections.sort(silent);
    Collections.sort(faulty);
    return new StoreServers(
        voters,
        silent,
        faulty,
        full,
        states.keySet().stream().map(Server::toString).sorted().toList());
  }

  static <T> CompletableFuture<T> limited(
      ScheduledExecutorService timer, Duration within, Supplier<CompletableFuture<T>> request) {
    Context.CancellableContext limit =
        Context.ROOT.withDeadlineAfter(within.toNanos(), TimeUnit.NANOSECONDS, timer);
    Context before = limit.attach();
    try {
      return request
          .get()
          .copy()
          .orTimeout(within.toNanos(), TimeUnit.NANOSECONDS)
          .whenComplete((answer, failure) -> limit.cancel(null));
    } finally {
      limit.detach(before);
    }
  }
}
