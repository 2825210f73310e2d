package io.tributary.common.page;

import io.tributary.common.access.Role;
import io.tributary.common.access.Visitor;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.http.Exchange;
import io.tributary.common.page.PageServer.Answer;
import io.tributary.common.store.Json;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Finds a request's route, checks the role and the limit, and writes the audit. No handler is
 * reached in another way.
 */
public record Routes(List<Route> all, Audit audit) {
  /** A request's body; it is read only for a visitor who may send it. */
  public interface Body {
    /** Waits for all of it. */
    byte[] read() throws IOException;
  }

  /** Method and path of all that a role may ask. */
  List<String> allowed(Role role) {
    return all.stream().filter(route -> route.roles().contains(role)).map(Route::toString).toList();
  }

  /** The same for a visitor, whose limit may close some. */
  List<String> allowed(Visitor visitor) {
    return new Routes(all.stream().filter(route -> route.admitsLimitOf(visitor)).toList(), audit)
        .allowed(visitor.role());
  }

  boolean isDownload(String path) {
    return at(path).stream().anyMatch(route -> route.trace() == Route.Trace.DOWNLOAD);
  }

  private List<Route> at(String path) {
    List<String> segments = Route.segments(path);
    return all.stream().filter(route -> route.matches(segments)).toList();
  }

  /** Answers or refuses. */
  public Reply answer(Visitor visitor, String method, String path, Body body) throws IOException {
    List<Route> known = at(path);
    if (known.isEmpty()) {
      return Answer.error(
          404,
          all.stream()
              .map(Route::path)
              .distinct()
              .collect(Collectors.joining(", ", "known paths are ", "")));
    }
    Optional<Route> route = known.stream().filter(each -> each.method().equals(method)).findFirst();
    if (route.isEmpty()) {
      return Answer.onlyMethods(
          known.stream().map(Route::method).sorted().collect(Collectors.joining(", ")));
    }
    if (!route.get().roles().contains(visitor.role())) {
      return Refusals.of(
          audit,
          visitor,
          method + " " + path,
          403,
          "the role %s may not %s: ask %s"
              .formatted(
                  visitor.role(),
                  route.get(),
                  route.get().roles().contains(Role.OPERATOR) ? "an operator" : "a steward"));
    }
    if (!route.get().admitsLimitOf(visitor)) {
      return Refusals.of(
          audit,
          visitor,
          method + " " + path,
          403,
          "%s, and %s %s: ask somebody without a limit"
              .formatted(
                  visitor.limitInWords(),
                  route.get(),
                  route.get().limited() == Route.Limited.CLOSED
                      ? "touches all studies"
                      : "has no rule for studies"));
    }
    List<String> segments = Route.segments(path);
    return audited(
        route.get(),
        method + " " + path,
        new Route.Call(
            visitor,
            route.get().part("NAME", segments).orElse(""),
            route.get().part("N", segments).map(Long::parseLong).orElse(-1L),
            new ByteArrayInputStream(method.equals("GET") ? new byte[0] : body.read())));
  }

  /** The most that a request to a path may send. */
  int maxBodyBytes(String path) {
    return at(path).stream().mapToInt(Route::maxBodyBytes).max().orElse(Exchange.MAX_BODY_BYTES);
  }

  private Reply audited(Route route, String request, Route.Call call) throws IOException {
    Visitor visitor = call.visitor();
    String site = route.path().startsWith("/v1/sites/NAME") ? call.name() : visitor.site();
    Object[] facts = {"request", request, "site", site, "peer", visitor.address()};
    Reply reply;
    try {
      if (route.trace() == Route.Trace.ACTION
          || (route.trace() == Route.Trace.UPLOAD && call.number() == 0)) {
        audit.require(visitor.who(), "asked", facts);
      }
      reply = route.handler().answer(call);
    } catch (UserErrorException e) {
      reply = Answer.explaining(e);
    }
    if (reply instanceof Answer answer) {
      if (route.trace() == Route.Trace.LOOK) {
        if (audit.isDue(visitor.who() + route + (answer.code() == 200 ? call.name() : ""))) {
          audit.note(visitor.who(), "looked", facts);
        }
      } else if (answer.code() >= 400) {
        Refusals.note(
            audit,
            visitor.who(),
            site,
            visitor.address(),
            request,
            answer.code(),
            route.quotesReasons()
                ? Json.MAPPER.readTree(answer.body()).path("error").asText()
                : null);
      }
    }
    return reply;
  }
}
