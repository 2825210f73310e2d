package io.tributary.common.page;

import io.tributary.common.access.Role;
import io.tributary.common.access.Visitor;
import io.tributary.common.http.Exchange;
import io.tributary.common.page.PageServer.Answer;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * One thing that can be asked, who may ask it, and what the audit says of it. Bodies and answers
 * never reach the audit.
 *
 * @param path where the segment NAME stands for any one segment, and N for a number
 * @param quotesReasons whether the audit may have the text of an error
 * @param maxBodyBytes of a request from the page
 * @param limited what it does for a visitor who is limited to studies
 */
public record Route(
    String method,
    String path,
    Set<Role> roles,
    Trace trace,
    boolean quotesReasons,
    Handler<? extends Reply> handler,
    int maxBodyBytes,
    Limited limited) {
  public Route(
      String method,
      String path,
      Set<Role> roles,
      Trace trace,
      boolean quotesReasons,
      Handler<? extends Reply> handler) {
    this(
        method,
        path,
        roles,
        trace,
        quotesReasons,
        handler,
        Exchange.MAX_BODY_BYTES,
        Limited.UNDECLARED);
  }

  /** Whether a route serves visitors who are limited to studies. */
  public enum Limited {
    /** Nobody has decided, so it refuses them. */
    UNDECLARED,
    CLOSED,
    OPEN
  }

  /** What the audit says of a request that is allowed. */
  public enum Trace {
    /** {@code looked}, once a minute. */
    LOOK,
    /** {@code asked}, on disk before anything is done. */
    ACTION,
    /** The same, but only for the piece whose number is 0. */
    UPLOAD,
    /** {@code downloaded}, on disk before the first byte. */
    DOWNLOAD
  }

  /** One request, with the segments that stood for NAME and N; else empty and −1. */
  public record Call(Visitor visitor, String name, long number, InputStream body) {}

  /** Answers a visitor who may ask. It may block, and throw a {@code UserErrorException}. */
  public interface Handler<T> {
    /** Does what was asked. */
    T answer(Call call) throws IOException;
  }

  /** A GET. */
  public static Route look(String path, Handler<Answer> handler, Role... roles) {
    return new Route("GET", path, Set.of(roles), Trace.LOOK, true, handler);
  }

  /** A POST that changes nothing. */
  public static Route query(String path, Handler<Answer> handler, Role... roles) {
    return new Route("POST", path, Set.of(roles), Trace.LOOK, true, handler);
  }

  /** A POST that does something. */
  public static Route action(String path, Handler<Answer> handler, Role... roles) {
    return new Route("POST", path, Set.of(roles), Trace.ACTION, true, handler);
  }

  /** A POST of one of a file's many pieces. */
  public static Route upload(String path, Handler<Answer> handler, Role... roles) {
    return new Route("POST", path, Set.of(roles), Trace.UPLOAD, true, handler);
  }

  /** A GET of a file. The handler also runs for a ticket, so the work belongs into the content. */
  public static Route download(String path, Handler<Download> handler, Role... roles) {
    return new Route("GET", path, Set.of(roles), Trace.DOWNLOAD, true, handler);
  }

  /** The same for a route whose errors may quote data. */
  public Route withPrivateReasons() {
    return new Route(method, path, roles, trace, false, handler, maxBodyBytes, limited);
  }

  /** The same with room for an upload. */
  public Route withBodyOf(int maxBytes) {
    return new Route(method, path, roles, trace, quotesReasons, handler, maxBytes, limited);
  }

  /** The same for a route that touches every study. */
  public Route closedToLimited() {
    return new Route(
        method, path, roles, trace, quotesReasons, handler, maxBodyBytes, Limited.CLOSED);
  }

  /** The same for visitors with a limit too. The guard gets their calls first, and may throw. */
  public Route openToLimited(Handler<Call> guard) {
    Handler<Reply> guarded =
        call -> handler.answer(call.visitor().studies() == null ? call : guard.answer(call));
    return new Route(
        method, path, roles, trace, quotesReasons, guarded, maxBodyBytes, Limited.OPEN);
  }

  boolean admitsLimitOf(Visitor visitor) {
    return visitor.studies() == null || limited == Limited.OPEN;
  }

  boolean matches(List<String> asked) {
    List<String> own = segments(path);
    return own.size() == asked.size()
        && IntStream.range(0, own.size())
            .allMatch(i ->
                switch (own.get(i)) {
                  case "NAME" -> true;
                  case "N" -> asked.get(i).matches("\\d{1,18}");
                  default -> own.get(i).equals(asked.get(i));
                });
  }

  /** What stands for NAME or N in a path that matches. */
  Optional<String> part(String placeholder, List<String> asked) {
    return Optional.of(segments(path).indexOf(placeholder)).filter(at -> at >= 0).map(asked::get);
  }

  static List<String> segments(String path) {
    return List.of(path.split("/", -1));
  }

  @Override
  public String toString() {
    return method + " " + path;
  }
}
