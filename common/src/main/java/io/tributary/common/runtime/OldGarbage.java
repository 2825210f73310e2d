package io.tributary.common.runtime;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.time.Duration;

/**
 * Keeps the heap near what it holds. Java's serial collector, which the launcher chooses for its
 * small footprint, collects the old generation only when the heap can grow no more. Each round's
 * copies of the weights would stay there, until a site has taken 3/4 of the machine's memory.
 */
public final class OldGarbage {
  private static final String POOL = "Tenured Gen";
  private static final Duration INTERVAL = Duration.ofMillis(250);
  private static final long TOLERATED_BYTES = 128L << 20;

  private OldGarbage() {}

  /** Collects it from now on. Other collectors have no such pool, and need no help. */
  public static void watch() {
    Daemons.start(
        "old-garbage",
        () -> {
          try {
            // Short commands end before they would load the classes of management.
            while (Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory()
                < TOLERATED_BYTES) {
              Thread.sleep(INTERVAL);
            }
            for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
              while (pool.getName().equals(POOL)) {
                collectIfGrown(pool);
                Thread.sleep(INTERVAL);
              }
            }
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
  }

  /** A collection takes time by what it keeps, so growth by a share of that makes it cheap. */
  private static void collectIfGrown(MemoryPoolMXBean pool) {
    long kept = pool.getCollectionUsage().getUsed();
    if (pool.getUsage().getUsed() > kept + Math.max(kept / 3, TOLERATED_BYTES)) {
      System.gc();
    }
  }
}
