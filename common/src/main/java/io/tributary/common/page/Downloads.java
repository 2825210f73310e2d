package io.tributary.common.page;

import io.tributary.common.access.NotSignedInException;
import io.tributary.common.access.Passes;
import io.tributary.common.access.Visitor;
import io.tributary.common.audit.Audit;
import io.tributary.common.http.Exchange;
import io.tributary.common.store.Sha256;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;

/**
 * Sends files. A browser's download cannot carry a header, and a pass must not stand in an address.
 * So the page asks for a ticket, which is good for one path, once, within a minute.
 */
final class Downloads {
  private static final int MAX_AT_ONCE = 4;
  private static final int MAX_TICKETS = 256;
  private static final long TICKET_MILLIS = 60_000;
  private static final int BUFFER_BYTES = 256 << 10;
  static final String BUSY = "too many downloads are under way: ask again in a minute";

  record Ticket(Session session, String path, long endMillis) {}

  private final Map<String, Ticket> tickets = new HashMap<>(); // by hash; guarded by this
  private final Semaphore seats = new Semaphore(MAX_AT_ONCE);
  private final Audit audit;
  private final Clock clock;

  Downloads(Audit audit, Clock clock) {
    this.audit = audit;
    this.clock = clock;
  }

  /** A new ticket's secret, if there is room. */
  synchronized Optional<String> issue(Session session, String path) {
    tickets.values().removeIf(ticket -> ticket.endMillis() <= clock.millis());
    if (tickets.size() >= MAX_TICKETS || seats.availablePermits() == 0) {
      return Optional.empty();
    }
    String secret = Passes.newSecret();
    tickets.put(hash(secret), new Ticket(session, path, clock.millis() + TICKET_MILLIS));
    return Optional.of(secret);
  }

  synchronized Ticket redeem(String secret) throws NotSignedInException {
    return Optional.ofNullable(tickets.remove(hash(secret)))
        .filter(ticket -> clock.millis() < ticket.endMillis())
        .orElseThrow(() ->
            new NotSignedInException(
                null,
                "a download's address works once, within a minute: start it again on the page"));
  }

  private static String hash(String secret) {
    return Sha256.hex(secret.getBytes(StandardCharsets.UTF_8));
  }

  void send(Exchange exchange, Session session, String request, Download file) throws IOException {
    Visitor visitor = session.visitor();
    if (!seats.tryAcquire()) {
      Refusals.of(audit, visitor, request, 429, BUSY).sendTo(exchange);
      return;
    }
    Object[] facts = {"request", request, "file", file.name(), "peer", visitor.address()};
    try {
      audit.require(visitor.who(), "downloaded", facts);
      OutputStream wire = exchange.stream(headers(file));
      OutputStream out = new BufferedOutputStream(whileSignedIn(session, wire), BUFFER_BYTES);
      file.content().writeTo(out);
      out.flush();
      wire.close();
    } catch (IOException | RuntimeException e) {
      audit.note(visitor.who(), "download-failed", facts);
      throw e;
    } finally {
      seats.release();
    }
  }

  private static Map<String, String> headers(Download file) {
    Map<String, String> headers = new HashMap<>();
    headers.put("Content-Type", file.type());
    headers.put(
        "Content-Disposition",
        "attachment; filename=\"" + file.name().replaceAll("[^\\w.-]", "_") + "\"");
    if (file.bytes() >= 0) {
      headers.put("Content-Length", Long.toString(file.bytes()));
    }
    return headers;
  }

  /** Closing it does nothing: a writer that fails closes its stream too. */
  private static OutputStream whileSignedIn(Session session, OutputStream wire) {
    return new OutputStream() {
      @Override
      public void write(int value) throws IOException {
        wire.write(value);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        var unused = session.visitor();
        wire.write(bytes, offset, length);
      }
    };
  }
}
