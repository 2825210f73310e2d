package io.tributary.common.wire;

import io.netty.handler.ssl.SslContext;
import io.tributary.common.config.OneLine;
import io.tributary.common.page.PageServer.Answer;
import io.tributary.common.runtime.Daemons;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks a coordinator's admin API over one connection, and opens another after a cut. It gives up
 * the connection and its thread when it is idle, so nobody has to close it.
 */
@NullMarked
public final class RemoteAdmin {
  private static final Logger LOG = LoggerFactory.getLogger(RemoteAdmin.class);

  /** For so long after an answer, a failure is taken for a restart of something on the way. */
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /** Before any answer, a wrong address is more likely, and its user should not wait. */
  private static final int FIRST_TRIES_AT_INGRESS = 3;

  private static final long FIRST_PAUSE_MILLIS = 250;
  private static final long MAX_PAUSE_MILLIS = 8_000;

  /** The coordinator waits twice as long, so no request meets a connection that it is closing. */
  private static final long IDLE_MILLIS = WireLimits.DEFAULT.handshakeTimeoutMillis() / 2;

  private final Route route;
  private final Supplier<SslContext> tls;
  private @Nullable WireClient wire;
  private @Nullable AdminChannel channel;
  private long patientUntilNanos = System.nanoTime();
  private final AtomicLong requests = new AtomicLong();

  /** Connects at the first request, with a person's context. */
  public RemoteAdmin(Route route, Supplier<SslContext> tls) {
    this.route = route;
    this.tls = tls;
  }

  /**
   * Returns the answer, whatever its status.
   *
   * @param repeatable whether the request may be sent again although it may have arrived
   */
  public synchronized Answer ask(String method, String path, byte[] body, boolean repeatable)
      throws IOException {
    long request = requests.incrementAndGet();
    try {
      return askUntilAnswered(method, path, body, repeatable);
    } finally {
      CompletableFuture.delayedExecutor(IDLE_MILLIS, TimeUnit.MILLISECONDS, Runnable::run)
          .execute(() -> {
            if (request == requests.get()) {
              Daemons.start("admin-idle", () -> disconnectAfter(request));
            }
          });
    }
  }

  private Answer askUntilAnswered(String method, String path, byte[] body, boolean repeatable)
      throws IOException {
    for (int tries = 1; ; tries++) {
      boolean sent = false;
      try {
        AdminChannel open = connected();
        sent = true;
        Answer answer = open.ask(method, path, body, true).join();
        if (answer.code() != 503) {
          patientUntilNanos = System.nanoTime() + PATIENCE.toNanos();
          return answer;
        } else if (!repeatable || !pauses(tries, "it is busy or stopping")) {
          return answer;
        }
      } catch (CompletionException e) {
        disconnect();
        Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
        String why = cause instanceof TimeoutException ? "it took too long" : OneLine.of(cause);
        if (sent && !repeatable) {
          throw new IOException(
              why + ". The request may have arrived, so check before you repeat it", e);
        } else if (!pauses(tries, why)) {
          throw new IOException(why, e);
        }
      }
    }
  }

  /** Waits before the next try, if there is to be one. */
  private boolean pauses(int tries, String why) {
    long secondsLeft = TimeUnit.NANOSECONDS.toSeconds(patientUntilNanos - System.nanoTime());
    if (secondsLeft <= 0 && (!route.isIngress() || tries >= FIRST_TRIES_AT_INGRESS)) {
      return false;
    }
    if (secondsLeft > 0 && tries % 5 == 2) { // a single cut is no news
      LOG.warn("No answer from {}. Trying for {} more seconds: {}", route, secondsLeft, why);
    }
    try {
      Thread.sleep((long) Math.min(MAX_PAUSE_MILLIS, FIRST_PAUSE_MILLIS * Math.pow(2, tries - 1)));
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private AdminChannel connected() {
    if (wire == null) {
      wire = new WireClient(Clock.systemUTC());
    }
    if (channel == null || !channel.isOpen()) {
      channel = wire.openAdmin(route, tls.get()).join();
    }
    return channel;
  }

  private synchronized void disconnectAfter(long request) {
    if (request == requests.get()) {
      disconnect();
    }
  }

  private void disconnect() {
    if (wire != null) {
      wire.close();
    }
    wire = null;
    channel = null;
  }
}
