package io.matriarch.agent.rest;

import io.matriarch.core.api.Command;
import io.matriarch.core.model.MemberRecord;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;

/** The page at {@code /ha/ui}, its data, and its actions. Thread safe. */
final class PageRoutes {
  private static final String PATH = "ha/ui";
  private static final String POLICY =
      "default-src 'none'; script-src %s; style-src %s; connect-src 'self'; img-src data:;"
          + " base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
          + " require-trusted-types-for 'script'";

  private final NodeView node;
  private final MemberSurvey survey;
  private final BiFunction<String, String, Route> table;
  private final CommandHandler commands;
  private volatile boolean acts;
  private Optional<Answer> page = Optional.empty();

  /**
   * @param table finds the route of a method and path, which then carries an action out
   */
  PageRoutes(NodeView node, MemberSurvey survey, BiFunction<String, String, Route> table) {
    this.node = node;
    this.survey = survey;
    this.table = table;
    this.commands = new CommandHandler(node);
  }

  List<Route> routes() {
    return List.of(
        Route.get(PATH, request -> page()),
        new Route("POST", PATH, Route.Guard.PAGE, this::act),
        Route.open("GET", "ha/overview", request -> survey.overview().thenApply(this::answer)),
        Route.open("GET", MemberSurvey.PATH, request -> survey.own().thenApply(Answer::json)));
  }

  /** The page offers its actions only while the API has credentials. */
  void offerActions(boolean offered) {
    acts = offered;
  }

  private Answer answer(Overview overview) {
    Map<String, Object> json = overview.document();
    json.put("actions", acts);
    return Answer.json(json).withHeader("Cache-Control", "no-store");
  }

  private CompletionStage<Answer> act(Request request) throws IOException {
    return switch (request.path().substring(PATH.length() + 1)) {
      case "/switchover" -> table.apply("POST", "switchover").handler().handle(request);
      case "/restart" -> restart(request);
      case "/rolling-restart" -> table.apply("POST", RollingRoutes.PATH).handler().handle(request);
      case "/cancel-rolling-restart" ->
          table.apply("DELETE", RollingRoutes.PATH).handler().handle(request);
      case "/pause" -> commands.submit(new Command.PatchConfig("{\"pause\":true}"));
      case "/resume" -> commands.submit(new Command.PatchConfig("{\"pause\":null}"));
      default -> throw new RefusedRequest(Answer.plain(404, "the page has no such action"));
    };
  }

  /** The browser talks to this agent alone, which passes the restart of another member on. */
  private CompletionStage<Answer> restart(Request request) throws IOException {
    String name = request.query().getOrDefault("member", "");
    if (name.equals(node.status().name().value())) {
      return table.apply("POST", "restart").handler().handle(request);
    }
    MemberRecord member =
        survey
            .member(name)
            .orElseThrow(
                () ->
                    new RefusedRequest(Answer.plain(404, "member: name a member of the cluster")));
    return survey.restart(member, request.objectText());
  }

  /** One document with script and style inside, so that it works below any path of a proxy. */
  private synchronized Answer page() {
    if (page.isEmpty()) {
      String script = resource("page.js");
      String style = resource("page.css");
      String html =
          resource("page.html")
              .replace("<style></style>", "<style>" + style + "</style>")
              .replace("<script></script>", "<script>" + script + "</script>");
      Map<String, String> headers =
          Map.of(
              "Content-Type", "text/html;charset=utf-8",
              "Content-Security-Policy", POLICY.formatted(hash(script), hash(style)),
              "X-Frame-Options", "DENY",
              "X-Content-Type-Options", "nosniff",
              "Referrer-Policy", "same-origin",
              "Cache-Control", "no-cache");
      page = Optional.of(new Answer(200, headers, html.getBytes(StandardCharsets.UTF_8)));
    }
    return page.get();
  }

  /** With the line ends that a browser hashes, whatever the checkout made of them. */
  private static String resource(String name) {
    try (InputStream in =
        Objects.requireNonNull(PageRoutes.class.getResourceAsStream(name), name)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8).replace("\r\n", "\n");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String hash(String text) {
    try {
      byte[] sum =
          MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
      return "'sha256-" + Base64.getEncoder().encodeToString(sum) + "'";
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }
}
