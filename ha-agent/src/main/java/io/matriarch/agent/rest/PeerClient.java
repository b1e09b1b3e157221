package io.matriarch.agent.rest;

import io.matriarch.agent.input.BoundedBody;
import io.matriarch.core.net.HostNames;
import io.matriarch.core.peer.PeerUrl;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Asks peers plainly: directly, without redirects, from daemon threads. Thread safe. */
final class PeerClient implements AutoCloseable {
  private static final int THREADS = 2;
  private static final int LONGEST_ANSWER = 512 << 10;

  private final ThreadPoolExecutor threads = threads();
  private final Set<CompletableFuture<?>> underWay = ConcurrentHashMap.newKeySet();
  private final HostNames names = new HostNames();
  private PeerAccess access;
  private Optional<HttpClient> client = Optional.empty();

  PeerClient(PeerAccess access) {
    this.access = access;
  }

  /** Asks with these credentials and certificates from now on. */
  synchronized void reconfigure(PeerAccess next) {
    access = next;
    client = Optional.empty();
  }

  /**
   * @param timeout until the headers are there; a body may take longer
   * @throws IllegalArgumentException nobody can be asked at this address
   */
  CompletableFuture<HttpResponse<byte[]>> get(URI address, Duration timeout) {
    return get(address, Map.of(), timeout);
  }

  /** The same with further headers. */
  CompletableFuture<HttpResponse<byte[]>> get(
      URI address, Map<String, String> headers, Duration timeout) {
    return send(address, uri -> request(uri, headers, timeout).GET());
  }

  private static HttpRequest.Builder request(
      URI uri, Map<String, String> headers, Duration timeout) {
    HttpRequest.Builder request = HttpRequest.newBuilder(uri).timeout(timeout);
    headers.forEach(request::header);
    return request;
  }

  /** The same with a document, and with the own credentials. */
  CompletableFuture<HttpResponse<byte[]>> post(
      URI address, Map<String, String> headers, String json, Duration timeout) {
    Optional<String> authorization = authorization();
    return send(
        address,
        uri -> {
          HttpRequest.Builder request =
              request(uri, headers, timeout)
                  .header("Content-Type", "application/json")
                  .POST(HttpRequest.BodyPublishers.ofString(json));
          authorization.ifPresent(header -> request.header("Authorization", header));
          return request;
        });
  }

  /** A host name that the client refuses is looked up before. */
  private CompletableFuture<HttpResponse<byte[]>> send(
      URI published, Function<URI, HttpRequest.Builder> request) {
    URI address = names.toDial(published);
    CompletableFuture<HttpResponse<byte[]>> answer;
    if (address.getHost() != null || address.getRawAuthority() == null) {
      answer = send(request.apply(address));
    } else {
      answer = new CompletableFuture<>();
      CompletableFuture.supplyAsync(() -> request.apply(lookedUp(address)), threads)
          .thenCompose(
              made -> {
                CompletableFuture<HttpResponse<byte[]>> sent = send(made);
                answer.whenComplete((response, failure) -> sent.cancel(true));
                return sent;
              })
          .whenComplete(
              (response, failure) -> {
                if (failure == null) {
                  answer.complete(response);
                } else {
                  answer.completeExceptionally(failure);
                }
              });
    }
    underWay.add(answer);
    answer.whenComplete(
        (response, failure) -> {
          underWay.remove(answer);
          if (failure != null) {
            names.failed(address);
          }
        });
    return answer;
  }

  private CompletableFuture<HttpResponse<byte[]>> send(HttpRequest.Builder request) {
    return client().sendAsync(request.build(), BoundedBody.ofAtMost(LONGEST_ANSWER));
  }

  private static URI lookedUp(URI address) {
    try {
      return PeerUrl.forHttpClient(address);
    } catch (UnknownHostException e) {
      throw new CompletionException(e);
    }
  }

  private synchronized Optional<String> authorization() {
    return access.authorization();
  }

  /** Made when first needed: a client costs megabytes. */
  private synchronized HttpClient client() {
    if (client.isEmpty()) {
      client =
          Optional.of(
              HttpClient.newBuilder()
                  .executor(threads)
                  .sslContext(access.tls())
                  .version(HttpClient.Version.HTTP_1_1)
                  .followRedirects(HttpClient.Redirect.NEVER)
                  .proxy(HttpClient.Builder.NO_PROXY)
                  .build());
    }
    return client.get();
  }

  private static ThreadPoolExecutor threads() {
    ThreadPoolExecutor threads =
        new ThreadPoolExecutor(
            THREADS,
            THREADS,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            work -> {
              Thread thread = Executors.defaultThreadFactory().newThread(work);
              thread.setName("peer-client");
              thread.setDaemon(true);
              return thread;
            });
    threads.allowCoreThreadTimeOut(true);
    return threads;
  }

  @Override
  public void close() {
    underWay.forEach(request -> request.cancel(true));
    threads.shutdown();
  }
}
