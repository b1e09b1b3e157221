package io.matriarch.dcs.kubernetes;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.http.AsyncBody;
import io.fabric8.kubernetes.client.http.HttpClient;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.HttpResponse;
import io.fabric8.kubernetes.client.jdkhttp.JdkHttpClientFactory;
import io.matriarch.core.config.Json;
import io.matriarch.core.model.Call;
import io.matriarch.core.model.MonoTime;
import io.matriarch.core.model.Ticker;
import io.matriarch.core.store.OutcomeUnknownException;
import io.matriarch.core.store.StoreException;
import io.matriarch.core.store.StoreRejectedException;
import io.matriarch.core.store.StoreUnavailableException;
import io.matriarch.dcs.support.SectionReader;
import io.matriarch.dcs.support.ServerWatch;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.net.ConnectException;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import javax.net.ssl.SSLHandshakeException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Requests to the API server; the only class that knows fabric8, which finds and renews the
 * credentials. Its retries are off: the last attempt would hide that the first was applied.
 * HTTP/1.1 is used, so that a dead connection costs one call and not all. Thread safe.
 */
final class ApiClient {
  static final Duration ANSWER = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(ApiClient.class);
  private static final String JSON = "application/json";
  private static final Duration WATCH = Duration.ofMinutes(5);
  private static final Duration BETWEEN_DISCOVERIES = Duration.ofMinutes(1);

  final Ticker ticker;
  final String namespace;

  /** All Leases of the namespace. */
  final ServerWatch<ApiObject> leases =
      new ServerWatch<>(
          "kubernetes",
          ApiObject.ABSENT,
          changes -> follow(path("leases") + "?labelSelector=", changes));

  private final String service;
  private final HttpClient http;
  private final List<String> passingCodes;

  /** With {@code bypass_api_service}: the servers that have not failed since they were found. */
  private final Deque<String> servers = new ConcurrentLinkedDeque<>();

  private volatile MonoTime discoverAt;

  ApiClient(SectionReader section, Ticker ticker) {
    this.ticker = ticker;
    passingCodes = section.list("retriable_http_codes");
    discoverAt = section.flag("bypass_api_service", false) ? MonoTime.MIN : MonoTime.MAX;
    Config config = credentials(section);
    // An election runs where its pod does; a cluster's default is Patroni's.
    namespace =
        section
            .text("namespace")
            .orElse(
                section.flag("use_lease", false)
                    ? Objects.toString(config.getNamespace(), "default")
                    : "default");
    section
        .text("cacert")
        .ifPresent(
            file -> {
              config.setCaCertData(null);
              config.setCaCertFile(file);
            });
    config.setRequestRetryBackoffLimit(0);
    config.setHttp2Disable(true);
    service = config.getMasterUrl().replaceFirst("/$", "");
    try {
      http = new JdkHttpClientFactory().newBuilder(config).build();
    } catch (RuntimeException e) {
      throw section.wrong(
          "cacert",
          "the certificates for "
              + service
              + " cannot be read; name PEM files that this user can read");
    }
  }

  private static Config credentials(SectionReader section) {
    String context = section.text("context").orElse(null);
    Optional<String> file = section.text("kubeconfig");
    Config config;
    try {
      config =
          file.isPresent()
              ? Config.fromKubeconfig(context, new File(file.get()))
              : Config.autoConfigure(context);
    } catch (RuntimeException e) {
      // The parser's message may quote a token.
      throw section.wrong(
          "kubeconfig",
          "'" + file.orElse("$KUBECONFIG") + "' cannot be read; name a kubeconfig file");
    }
    if (config.getCurrentContext() == null
        && (file.isPresent() || System.getenv("KUBERNETES_SERVICE_HOST") == null)) {
      throw section.wrong(
          "kubeconfig",
          "no cluster is configured; run in a pod, or name a kubeconfig file and its context");
    }
    if (context != null
        && config.getCurrentContext() != null
        && !context.equals(config.getCurrentContext().getName())) {
      throw section.wrong(
          "context", "'" + context + "' is not in the kubeconfig file; name one of its contexts");
    }
    return config;
  }

  static String escaped(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }

  /** The path of all objects of a kind, such as {@code pods}. */
  String path(String kind) {
    return (kind.equals("leases") ? "/apis/coordination.k8s.io/v1" : "/api/v1")
        + "/namespaces/"
        + escaped(namespace)
        + "/"
        + kind;
  }

  /** Reads through the quorum; absent if there is no such object. */
  ApiObject get(String path, Call call) throws StoreException {
    return send("GET", path, Map.of(), call);
  }

  ApiObject list(String path, Call call) throws StoreException {
    return list(path, JSON, call);
  }

  /** Without spec and status, which are half of a pod. */
  ApiObject listMetadata(String path, Call call) throws StoreException {
    return list(path, JSON + ";as=PartialObjectMetadataList;g=meta.k8s.io;v=v1," + JSON, call);
  }

  private ApiObject list(String path, String accept, Call call) throws StoreException {
    ApiObject list = send("GET", path, accept, Map.of(), call);
    if (list.version().isEmpty()) {
      throw new StoreUnavailableException(service + " does not answer as an API server", null);
    }
    return list;
  }

  /** A PATCH is a JSON merge patch. Absent if the object is missing, or a version conflicts. */
  ApiObject send(String method, String path, Map<String, ?> body, Call call) throws StoreException {
    return send(method, path, JSON, body, call);
  }

  private ApiObject send(String method, String path, String accept, Map<String, ?> body, Call call)
      throws StoreException {
    boolean writes = !method.equals("GET");
    String server = server();
    HttpRequest.Builder request =
        http.newHttpRequestBuilder()
            .uri(server + path)
            .header("Accept", accept)
            .timeout(call.remaining(ticker.now()).toMillis(), TimeUnit.MILLISECONDS);
    if (writes) {
      request.method(
          method,
          method.equals("PATCH") ? "application/merge-patch+json" : JSON,
          Json.compact(body));
    }
    HttpResponse<byte[]> response =
        await(http.sendAsync(request.build(), byte[].class), server, writes, call.deadline());
    ApiObject answer = parse(response.body());
    int code = response.code();
    if (response.isSuccessful() && answer.exists()) {
      return answer;
    }
    if (code == 409 || code == 404 && !method.equals("POST")) {
      return ApiObject.ABSENT;
    }
    String line =
        "Kubernetes at "
            + server
            + ": "
            + code
            + " "
            + answer.text("message").replaceAll("\\s+", " ");
    if (code / 100 == 4
        && code != 408
        && code != 429
        && !passingCodes.contains(String.valueOf(code))) {
      throw new StoreRejectedException(line, null);
    }
    servers.remove(server);
    throw failure(writes, line);
  }

  /**
   * Hands each event on, until the server ends the watch. An error such as 410 Gone ends it, too.
   */
  void watch(String list, String version, Consumer<ApiObject> events) throws StoreException {
    String server = server();
    HttpRequest request =
        http.newHttpRequestBuilder()
            .uri(
                server
                    + list
                    + "&watch=true&timeoutSeconds="
                    + WATCH.toSeconds()
                    + "&resourceVersion="
                    + escaped(version))
            .forStreaming()
            .build();
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    CompletableFuture<HttpResponse<AsyncBody>> opened =
        http.consumeBytes(
            request,
            (buffers, body) -> {
              for (ByteBuffer buffer : buffers) {
                while (buffer.hasRemaining()) {
                  byte next = buffer.get();
                  line.write(next);
                  if (next == '\n') {
                    events.accept(parse(line.toByteArray()));
                    line.reset();
                  }
                }
              }
              body.consume();
            });
    try {
      AsyncBody body = await(opened, server, false, ticker.now().plus(ANSWER)).body();
      body.consume();
      await(body.done(), server, false, ticker.now().plus(WATCH).plus(ANSWER));
    } finally {
      opened.thenAccept(response -> response.body().cancel());
    }
  }

  /** Hands on all objects of a list, then each that changes; a deleted one as absent. */
  void follow(String path, Consumer<Map<String, ApiObject>> changes) throws StoreException {
    ApiObject list = list(path, new Call(ticker.now().plus(ANSWER), Duration.ZERO));
    changes.accept(list.items());
    AtomicBoolean open = new AtomicBoolean(true);
    try {
      watch(
          path,
          list.version(),
          event -> {
            ApiObject object = event.part("object");
            if (open.get()) {
              changes.accept(
                  Map.of(
                      object.name(),
                      event.text("type").equals("DELETED") ? ApiObject.ABSENT : object));
            }
          });
    } finally {
      open.set(false);
    }
  }

  private static ApiObject parse(byte[] json) {
    return Json.object(json == null ? "" : new String(json, StandardCharsets.UTF_8))
        .map(ApiObject::new)
        .orElse(ApiObject.ABSENT);
  }

  private <T> T await(CompletableFuture<T> answer, String server, boolean writes, MonoTime deadline)
      throws StoreException {
    try {
      return answer.get(deadline.since(ticker.now()).toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw failure(writes, "interrupted");
    } catch (TimeoutException | ExecutionException e) {
      boolean sent = true;
      String problem = "no answer in time";
      for (Throwable cause = e.getCause(); cause != null; cause = cause.getCause()) {
        sent &= !(cause instanceof ConnectException);
        problem = Objects.toString(cause.getMessage(), sent ? problem : "cannot connect");
        if (cause instanceof SSLHandshakeException && !server.equals(service)) {
          endBypass(problem);
        }
      }
      servers.remove(server);
      throw failure(writes && sent, "Kubernetes at " + server + ": " + problem);
    }
  }

  private static StoreException failure(boolean mayBeApplied, String line) {
    return mayBeApplied
        ? new OutcomeUnknownException(line, null)
        : new StoreUnavailableException(line, null);
  }

  private String server() {
    return Objects.requireNonNullElse(servers.peek(), service);
  }

  /** With {@code bypass_api_service}: looks for the API servers' own addresses once a minute. */
  void discoverServers(Call call) throws StoreException {
    if (!ticker.now().hasReached(discoverAt)) {
      return;
    }
    discoverAt = ticker.now().plus(BETWEEN_DISCOVERIES);
    try {
      List<String> found = new ArrayList<>();
      for (ApiObject subset :
          get("/api/v1/namespaces/default/endpoints/kubernetes", call).list("subsets")) {
        for (ApiObject address : subset.list("addresses")) {
          String host =
              address.text("ip").contains(":")
                  ? "[" + address.text("ip") + "]"
                  : address.text("ip");
          subset.list("ports").stream()
              .filter(port -> port.text("name").equals("https"))
              .forEach(port -> found.add("https://" + host + ":" + port.text("port")));
        }
      }
      servers.retainAll(found);
      found.removeAll(servers);
      servers.addAll(found);
    } catch (StoreRejectedException e) {
      endBypass(e.getMessage());
    }
  }

  private void endBypass(String why) {
    discoverAt = MonoTime.MAX;
    servers.clear();
    LOG.warn("kubernetes.bypass_api_service is switched off: {}", why);
  }

  void close() {
    http.close();
  }
}
