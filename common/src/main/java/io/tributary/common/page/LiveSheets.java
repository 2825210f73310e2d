package io.tributary.common.page;

import io.tributary.common.access.Visitor;
import io.tributary.common.http.Exchange;
import io.tributary.common.page.PageServer.Answer;
import io.tributary.common.store.Json;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams a subject's sheet to its viewers, as server-sent events, or gives it to those who poll.
 */
final class LiveSheets {
  private static final Logger LOG = LoggerFactory.getLogger(LiveSheets.class);
  private static final int MAX_VIEWERS = 24;
  private static final long LEAVE_MILLIS = 2_000;

  /** All viewers share one sheet in each such time. */
  private static final long TICK_MILLIS = 750;

  /** Then a stream ends and its browser asks again: one that does not read is gone. */
  private static final long STREAM_MILLIS = 50_000;

  /** A page without a stream asks again within this time. */
  private static final long POLL_MILLIS = 1_500;

  /** What a viewer sees; site and studies are null for those who may see all. */
  private record View(String job, String site, Set<String> studies) {}

  /** A sheet, and each of its sections as a string of JSON. */
  private record Drawn(long tick, List<Placed> sections, List<byte[]> json) {}

  private final PageServer.Subject subject;
  private final Semaphore seats = new Semaphore(MAX_VIEWERS);
  private final CountDownLatch closing = new CountDownLatch(1);
  private final Map<View, Drawn> drawn = new HashMap<>(); // guarded by this

  private volatile long nextPollMillis = nowMillis();

  LiveSheets(PageServer.Subject subject) {
    this.subject = subject;
  }

  /** Pages that poll cannot be told apart, and count only if nobody streams. */
  int viewers() {
    return Math.max(MAX_VIEWERS - seats.availablePermits(), isPolled() ? 1 : 0);
  }

  void notePoll() {
    nextPollMillis = nowMillis() + POLL_MILLIS;
  }

  private boolean isPolled() {
    return nowMillis() < nextPollMillis;
  }

  /**
   * All sections as they are now; none if the subject is busy. It holds no seat and no connection.
   */
  Answer snapshot(Visitor visitor, String job) throws IOException {
    notePoll();
    long tick = closing.getCount() == 0 ? Long.MAX_VALUE : Math.floorDiv(nowMillis(), TICK_MILLIS);
    String json =
        sections(visitor, job, tick).stream()
            .map(section -> new String(section, StandardCharsets.UTF_8))
            .collect(Collectors.joining(",", "[", "]"));
    return new Answer(200, "application/json", json, null);
  }

  /** Ends early when the viewer signs out or is revoked. */
  void stream(Exchange exchange, Session session, String job) throws IOException {
    if (!seats.tryAcquire()) {
      Answer.error(429, MAX_VIEWERS + " viewers are here, the most there may be").sendTo(exchange);
      return;
    }
    try (OutputStream out = exchange.stream(Map.of("Content-Type", "text/event-stream"))) {
      List<byte[]> sent = List.of();
      long end = nowMillis() + STREAM_MILLIS;
      boolean last = false;
      while (true) {
        List<byte[]> sections =
            sections(
                session.visitor(),
                job,
                last ? Long.MAX_VALUE : Math.floorDiv(nowMillis(), TICK_MILLIS));
        out.write(event(sections, sent));
        sent = sections;
        if (last || nowMillis() > end) {
          return;
        }
        last =
            closing.await(
                TICK_MILLIS - Math.floorMod(nowMillis(), TICK_MILLIS), TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      seats.release();
    }
  }

  /** An array of the sections, with null for one that this viewer has already. */
  private static byte[] event(List<byte[]> sections, List<byte[]> sent) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (int i = 0; i < sections.size(); i++) {
      out.writeBytes(ascii(i == 0 ? "data:[" : ","));
      out.writeBytes(
          i < sent.size() && Arrays.equals(sent.get(i), sections.get(i))
              ? ascii("null")
              : sections.get(i));
    }
    out.writeBytes(ascii(sections.isEmpty() ? ":busy\n\n" : "]\n\n"));
    return out.toByteArray();
  }

  /** None when the subject does not say. */
  private synchronized List<byte[]> sections(Visitor visitor, String job, long tick)
      throws IOException {
    View view = new View(job, visitor.site(), visitor.studies());
    Drawn before = drawn.getOrDefault(view, new Drawn(Long.MIN_VALUE, List.of(), List.of()));
    if (before.tick() >= tick) {
      return before.json();
    }
    List<Placed> sections = List.of();
    try {
      sections = Placed.of(sheet(visitor, job).sections());
    } catch (RuntimeException e) {
      LOG.debug("the page is not drawn now", e);
    }
    List<byte[]> json = new ArrayList<>();
    for (Placed section : sections) {
      int at = json.size();
      boolean known = at < before.sections().size() && section.equals(before.sections().get(at));
      json.add(known ? before.json().get(at) : Json.MAPPER.writeValueAsBytes(section.html()));
    }
    if (drawn.size() > MAX_VIEWERS) {
      drawn.clear();
    }
    drawn.put(view, new Drawn(tick, sections, json));
    return json;
  }

  private Sheet sheet(Visitor visitor, String job) {
    if (visitor.studies() != null) {
      return subject instanceof StudySubject studies
          ? studies.sheetFor(visitor, job)
          : new Sheet(List.of());
    }
    return visitor.site() == null ? subject.sheet(job) : subject.stewardsSheet(visitor.site(), job);
  }

  private static long nowMillis() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  /** Viewers get a last sheet, so that their page shows how a job has ended. */
  void close() {
    closing.countDown();
    try {
      if (isPolled()) {
        Thread.sleep(POLL_MILLIS);
      }
      boolean unusedGone = seats.tryAcquire(MAX_VIEWERS, LEAVE_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
