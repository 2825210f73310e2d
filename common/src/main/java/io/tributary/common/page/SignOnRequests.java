package io.tributary.common.page;

import io.tributary.common.access.NotSignedInException;
import io.tributary.common.access.Passes;
import io.tributary.common.access.Visitor;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.http.Exchange;
import io.tributary.common.page.PageServer.Answer;
import io.tributary.common.signon.SingleSignOn;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers the requests of single sign-on, which anybody may make, and writes their audit. */
@NullMarked
final class SignOnRequests {
  static final String WAYS = "/v1/sign-on";
  static final String BEGIN = WAYS + "/begin";
  static final String FINISH = WAYS + "/finish";

  private static final Logger LOG = LoggerFactory.getLogger(SignOnRequests.class);

  private final @Nullable SingleSignOn configured;
  private final Passes passes;
  private final Audit audit;

  SignOnRequests(@Nullable SingleSignOn configured, Passes passes, Audit audit) {
    this.configured = configured;
    this.passes = passes;
    this.audit = audit;
  }

  /** Returns without waiting for the provider. The address is null on loopback. */
  void answer(Exchange exchange, String path, @Nullable String address) throws IOException {
    SingleSignOn signOn = configured;
    String method = path.equals(WAYS) ? "GET" : "POST";
    if (!exchange.method().equals(method)) {
      Answer.onlyMethods(method).sendTo(exchange);
    } else if (path.equals(WAYS)) {
      Answer.of(200, signOn == null ? Map.of("links", true) : signOn.offer()).sendTo(exchange);
    } else if (signOn == null) {
      Answer.error(404, "this page has no single sign-on: open a link").sendTo(exchange);
    } else {
      String body = exchange.shortText();
      try {
        exchange.handOver(
            signOn.threads(), () -> step(signOn, path, body, address).sendTo(exchange));
      } catch (RejectedExecutionException e) {
        Answer.error(503, "too many sign-ins wait for the provider: try again in a minute")
            .sendTo(exchange);
      }
    }
  }

  private Answer step(SingleSignOn signOn, String path, String body, @Nullable String address) {
    try {
      return Answer.of(
          200,
          path.equals(BEGIN) ? signOn.begin(body.equals("again")) : finish(signOn, body, address));
    } catch (NotSignedInException e) {
      String who = e.who().orElse(Refusals.stranger(address));
      noteRefusal(who, address, path, 403, String.valueOf(e.getMessage()));
      return Answer.error(403, UserErrorException.Kind.REFUSED, e.getMessage());
    } catch (IOException e) {
      if (audit.isDue("the sign-in provider " + signOn.issuer())) {
        LOG.warn("{}", e.getMessage());
      }
      noteRefusal(Refusals.stranger(address), address, path, 503, String.valueOf(e.getMessage()));
      return Answer.error(503, e.getMessage());
    } catch (UserErrorException e) {
      return Answer.explaining(e);
    } catch (RuntimeException e) {
      LOG.error("a sign-in met a defect", e);
      return Answer.error(500, "this met a defect: please report it with the log");
    }
  }

  private String finish(SingleSignOn signOn, String body, @Nullable String address)
      throws IOException {
    String pass = signOn.finish(body, passes);
    Visitor visitor = passes.visitor(pass, address);
    audit.require(
        visitor.who(),
        "signed-in",
        "request",
        "POST " + FINISH,
        "site",
        visitor.site(),
        "peer",
        address,
        "issuer",
        signOn.issuer(),
        "studies",
        visitor.studies() == null ? null : String.join(",", new TreeSet<>(visitor.studies())));
    return pass;
  }

  /** Whoever has an account at the provider can vary name and reason, so all share one bound. */
  private void noteRefusal(
      String who, @Nullable String address, String path, int code, String reason) {
    if (configured != null && configured.isClosed()) {
      return; // the home may belong to another process by now
    }
    if (audit.isDue(who + reason) && audit.admits("single sign-on", List.of(who, reason))) {
      Refusals.note(audit, who, null, address, "POST " + path, code, reason);
      if (code == 403) {
        LOG.warn("{} is not signed in: {}", who, reason);
      }
    }
  }
}
