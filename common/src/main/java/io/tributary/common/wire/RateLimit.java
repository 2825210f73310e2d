package io.tributary.common.wire;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * A token bucket for each key, kept as the time at which it is full again. Safe for use by several
 * threads.
 */
final class RateLimit<K> {
  /** Beyond this, the key that was used longest ago is forgotten. */
  private static final int MAX_KEYS = 16_384;

  /** So many at once, and then one in each interval. */
  record Rate(int burst, long intervalMillis) {}

  private final Rate rate;
  private final LongSupplier nowMillis;
  private final Map<K, Long> fullAtMillis = new LinkedHashMap<>(2, 0.75f, true);

  RateLimit(Rate rate, LongSupplier nowMillis) {
    this.rate = rate;
    this.nowMillis = nowMillis;
  }

  /**
   * Takes tokens; returns how long the caller must wait for them, or -1 if that exceeds its
   * patience.
   */
  synchronized long take(K key, long tokens, long patienceMillis) {
    long now = nowMillis.getAsLong();
    long fullAt =
        Math.max(now, fullAtMillis.getOrDefault(key, now)) + tokens * rate.intervalMillis();
    long waitMillis = Math.max(0, fullAt - now - rate.burst() * rate.intervalMillis());
    if (waitMillis > patienceMillis) {
      return -1;
    }
    fullAtMillis.put(key, fullAt);
    if (fullAtMillis.size() > MAX_KEYS) {
      fullAtMillis.remove(fullAtMillis.keySet().iterator().next());
    }
    return waitMillis;
  }

  /** Gives one token back. */
  synchronized void refund(K key) {
    fullAtMillis.computeIfPresent(key, (same, fullAt) -> fullAt - rate.intervalMillis());
  }
}
