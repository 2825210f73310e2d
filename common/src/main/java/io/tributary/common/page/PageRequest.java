package io.tributary.common.page;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.access.NotSignedInException;
import io.tributary.common.access.Passes;
import io.tributary.common.access.Visitor;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.http.Exchange;
import io.tributary.common.page.PageServer.Answer;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One request to a page: first what anybody may ask, then who asks, then the subject's routes. */
final class PageRequest {
  private static final Logger LOG = LoggerFactory.getLogger(PageRequest.class);

  /**
   * The page sends its pass here, which leaves Authorization to a proxy that asks for a password.
   */
  private static final String PASS = "Tributary-Pass";

  /** The paths that every page has for those who are signed in, and their methods. */
  private static final Map<String, String> OWN =
      Map.of(
          "/v1/me",
          "GET",
          "/v1/events",
          "GET",
          "/v1/sheet",
          "GET",
          "/v1/viewers",
          "GET",
          "/metrics",
          "GET",
          "/v1/tickets",
          "POST",
          "/v1/sign-out",
          "POST");

  /** Those of them that heed a visitor's studies, or tell nothing of jobs. */
  private static final Set<String> OPEN_TO_LIMITED =
      Set.of(
          "/v1/me",
          "/v1/events",
          "/v1/sheet",
          "/v1/viewers",
          "/metrics",
          "/v1/tickets",
          "/v1/sign-out");

  /** What all requests of one page share. */
  record Page(
      PageServer.Subject subject,
      Passes passes,
      Routes routes,
      LiveSheets sheets,
      Downloads downloads,
      SignOnRequests signOn) {}

  /** Who is signed in, and the routes that they may ask. */
  record Me(
      String who,
      String role,
      String site,
      List<String> may,
      @JsonInclude(JsonInclude.Include.NON_NULL) Set<String> studies) {}

  private final Page page;
  private final Audit audit;
  private final Exchange exchange;
  private final String address; // null on loopback
  private final String path;
  private final String query;

  private PageRequest(Page page, Exchange exchange, String address, URI target) {
    this.page = page;
    this.audit = page.subject().audit();
    this.exchange = exchange;
    this.address = address;
    this.path = Objects.toString(target.getPath(), "");
    this.query = Objects.toString(target.getQuery(), "");
  }

  /** Answers; {@code https} is null on loopback. */
  static void serve(Page page, Https https, Exchange exchange) {
    PageFiles.protect(exchange);
    try {
      // A proxy's word on the browser's address is not taken: any caller could write it.
      String address =
          https != null ? exchange.address() : BrowserRules.isProxied(exchange) ? "proxy" : null;
      new PageRequest(page, exchange, address, new URI(exchange.target())).answer(https);
    } catch (URISyntaxException e) {
      Answer.error(400, "the request's path is malformed").sendTo(exchange);
    } catch (UserErrorException e) {
      Answer.explaining(e).sendTo(exchange);
    } catch (CompletionException | RejectedExecutionException e) {
      Answer.error(503, "too busy, or stopping: ask again").sendTo(exchange);
    } catch (IOException e) { // most often the caller has left
      LOG.debug("a request to the page broke off", e);
      Answer.error(500, "this could not be done: " + OneLine.of(e)).sendTo(exchange);
    } catch (RuntimeException e) {
      LOG.error("a request to the page met a defect", e);
      Answer.error(500, "this met a defect: please report it with the log").sendTo(exchange);
    }
  }

  private void answer(Https https) throws IOException {
    Optional<String> objection = BrowserRules.objection(exchange, path, https);
    if (objection.isPresent()) {
      refuse(bearersName(), 403, objection.get());
      return;
    }
    try {
      switch (path) { // these tell nothing of jobs or sites without a secret of their own
        case "/healthz" -> send(Answer.of(200, "alive"));
        case "/readyz" ->
            send(page.subject().isReady() ? Answer.of(200, "ready") : Answer.of(503, "not ready"));
        case "/v1/pass" -> signIn();
        case SignOnRequests.WAYS, SignOnRequests.BEGIN, SignOnRequests.FINISH ->
            page.signOn().answer(exchange, path, address);
        case "/v1/download" -> {
          Downloads.Ticket ticket = page.downloads().redeem(query.replaceFirst("^ticket=", ""));
          route(ticket.session().from(address), "GET", ticket.path());
        }
        default -> {
          if (PageFiles.send(exchange, path, "index.html")) {
            return;
          }
          if (OWN.containsKey(path)) {
            own(bearer());
          } else {
            route(bearer(), exchange.method(), path);
          }
        }
      }
    } catch (NotSignedInException e) {
      // After a 401, a browser would forget the proxy's password.
      boolean proxied = isFromPage() && exchange.header("Authorization").startsWith("Basic ");
      exchange.set(PASS, "refused");
      refuse(e.who(), proxied ? 403 : 401, e.getMessage());
    }
  }

  private boolean isFromPage() {
    return !exchange.header(PASS).isEmpty();
  }

  private Session bearer() {
    if (isFromPage()) {
      return new Session(page.passes(), exchange.header(PASS), address);
    }
    String header = exchange.header("Authorization");
    return new Session(
        page.passes(),
        header.startsWith("Bearer ") ? header.substring(header.indexOf(' ')).strip() : "",
        address);
  }

  private Optional<String> bearersName() {
    try {
      return Optional.of(bearer().visitor().who());
    } catch (NotSignedInException e) {
      return e.who();
    }
  }

  private void signIn() throws IOException {
    String secret = exchange.shortText();
    String pass = page.passes().exchange(secret, address);
    Visitor visitor = page.passes().visitor(pass, address);
    if (!pass.equals(secret) || audit.isDue(visitor.who() + path)) {
      note(visitor, "signed-in");
    }
    send(Answer.of(200, pass));
  }

  private void own(Session session) throws IOException {
    Visitor visitor = path.equals("/metrics") ? session.readerOfMetrics() : session.visitor();
    if (!exchange.method().equals(OWN.get(path))) {
      send(Answer.onlyMethods(OWN.get(path)));
      return;
    }
    if (visitor.studies() != null && !OPEN_TO_LIMITED.contains(path)) {
      send(Refusals.of(audit, visitor, request(), 403, request() + " has no rule for studies"));
      return;
    }
    switch (path) {
      case "/v1/me" ->
          send(
              Answer.of(
                  200,
                  new Me(
                      visitor.who(),
                      visitor.role().toString(),
                      visitor.site(),
                      page.routes().allowed(visitor),
                      visitor.studies())));
      case "/v1/viewers" -> send(Answer.of(200, page.sheets().viewers()));
      case "/metrics" -> send(metrics(visitor));
      case "/v1/tickets" -> send(ticket(session, exchange.shortText()));
      case "/v1/sign-out" -> {
        if (session.signOut()) {
          note(visitor, "signed-out");
        }
        send(Answer.of(200, "signed out"));
      }
      case "/v1/events", "/v1/sheet" -> {
        if (audit.isDue(visitor.who() + path)) {
          note(visitor, "looked");
        }
        String job = query.replaceFirst("^job=", "");
        if (path.equals("/v1/events")) {
          page.sheets().stream(exchange, session, job);
        } else {
          send(page.sheets().snapshot(visitor, job));
        }
      }
      default -> throw new IllegalStateException(path);
    }
  }

  private Answer metrics(Visitor visitor) {
    if (visitor.site() != null) {
      return Refusals.of(
          audit, visitor, request(), 403, "the role steward may not GET /metrics: ask an operator");
    }
    Metrics metrics = new Metrics();
    boolean siteNames = query.equals("sites=true");
    if (visitor.studies() == null) {
      page.subject().measure(metrics, siteNames);
    } else if (page.subject() instanceof StudySubject studies) {
      studies.measureFor(visitor, metrics, siteNames);
    }
    return new Answer(200, "text/plain; version=0.0.4; charset=utf-8", metrics.scrape(), null);
  }

  private Answer ticket(Session session, String wanted) throws IOException {
    Visitor visitor = session.visitor();
    if (!page.routes().isDownload(wanted)) {
      return Refusals.of(audit, visitor, request(), 404, "a ticket needs the path of a download");
    }
    if (page.routes().answer(visitor, "GET", wanted, exchange::body) instanceof Answer refusal) {
      return refusal;
    }
    return page.downloads()
        .issue(session, wanted)
        .map(secret -> Answer.of(200, "v1/download?ticket=" + secret))
        .orElseGet(() -> Refusals.of(audit, visitor, "GET " + wanted, 429, Downloads.BUSY));
  }

  private void route(Session session, String method, String wanted) throws IOException {
    Visitor visitor = session.visitor();
    if (isFromPage()) {
      page.sheets().notePoll();
    }
    try {
      Reply reply =
          page.routes()
              .answer(
                  visitor, method, wanted, () -> exchange.body(page.routes().maxBodyBytes(wanted)));
      if (reply instanceof Download file) {
        page.downloads().send(exchange, session, method + " " + wanted, file);
      } else {
        send((Answer) reply);
      }
    } catch (Exchange.TooLargeException e) {
      send(Refusals.of(audit, visitor, request(), 413, e.getMessage()));
    }
  }

  private void refuse(Optional<String> who, int code, String reason) {
    send(
        Refusals.ofOutsider(
            audit, who.orElse(Refusals.stranger(address)), null, address, request(), code, reason));
  }

  private void note(Visitor visitor, String did) {
    audit.note(visitor.who(), did, "request", request(), "site", visitor.site(), "peer", address);
  }

  private String request() {
    return exchange.method() + " " + path;
  }

  private void send(Answer answer) {
    answer.sendTo(exchange);
  }
}
