package io.tributary.client.agent;

import io.tributary.client.ClientAgent;
import io.tributary.client.config.ReconnectBounds;
import io.tributary.common.random.CounterRandom;
import java.time.Clock;

/**
 * How long {@link ClientAgent} waits before it connects again: exponential with "equal jitter", so
 * that sites that lost their coordinator in the same second do not all come back in the same second
 * (Brooker, "Exponential backoff and jitter", AWS Architecture Blog, 2015).
 *
 * <p>The n-th wait in a row is drawn from {@code [w/2, w]} with {@code w = min(longest, first *
 * 2^(n-1))}. A connection that brought a model or an accepted result, or that lived for {@link
 * #STABLE_MILLIS}, starts the row anew; one that opens and closes at once does not, even with an
 * offer between, so that neither a coordinator that turns the site away nor a task that fails each
 * time is tried again and again at the shortest interval. For {@link #SOON_MILLIS} after the site's
 * start, and after a connection that worked, no wait is longer than {@link #LONGEST_SOON_MILLIS}:
 * people start sites before their coordinator, and one that was killed is up again in seconds.
 *
 * <p>Owned by the agent's thread.
 */
final class ReconnectBackoff {
  /** A connection that lived this long was a success. */
  static final long STABLE_MILLIS = 5_000;

  /**
   * After a start, or a connection that worked, the coordinator is mostly there soon: so long ...
   */
  static final long SOON_MILLIS = 300_000;

  /** ... no wait is longer than this. */
  static final long LONGEST_SOON_MILLIS = 5_000;

  private final ReconnectBounds bounds;
  private final Clock clock;
  private final CounterRandom jitter;
  private int failuresInARow;
  private long openedAtMillis;
  private boolean open;
  private long soonUntilMillis;

  public ReconnectBackoff(ReconnectBounds bounds, Clock clock, long jitterSeed) {
    this.bounds = bounds;
    this.clock = clock;
    this.jitter = new CounterRandom(jitterSeed, "reconnect");
    this.soonUntilMillis = clock.millis() + SOON_MILLIS;
  }

  /** A connection has opened. */
  public void opened() {
    open = true;
    openedAtMillis = clock.millis();
  }

  /**
   * The connection has ended, or could not be made. Returns the wait before the next attempt.
   *
   * @param useful whether the last connection has been of use: then the wait is a first one
   */
  public long closedOrFailed(boolean useful) {
    long now = clock.millis();
    if (open && (useful || now - openedAtMillis >= STABLE_MILLIS)) {
      failuresInARow = 0;
      soonUntilMillis = now + SOON_MILLIS;
    }
    open = false;
    long ceiling = bounds.firstMillis();
    long longest =
        now < soonUntilMillis
            ? Math.max(ceiling, Math.min(LONGEST_SOON_MILLIS, bounds.longestMillis()))
            : bounds.longestMillis();
    for (int i = 0; i < failuresInARow && ceiling < longest; i++) {
      ceiling = Math.min(longest, ceiling * 2);
    }
    failuresInARow++;
    long half = ceiling / 2;
    return half + (long) (jitter.nextDouble() * (ceiling - half + 1));
  }
}
