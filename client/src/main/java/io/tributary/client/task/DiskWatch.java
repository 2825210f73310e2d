package io.tributary.client.task;

import io.tributary.client.storage.ClientStorage;
import java.time.Clock;

/**
 * Says when a site may try again, after its disk has ended a task. Each try can cost a round's work
 * and one of its attempts, so the disk is tested first, and the pause doubles with each failure.
 * Confined to the agent's thread.
 */
final class DiskWatch {
  private static final long FIRST_PAUSE_MILLIS = 5_000;
  private static final long LONGEST_PAUSE_MILLIS = 3_600_000;
  private static final long NEVER = Long.MAX_VALUE;

  private final ClientStorage storage;
  private final Clock clock;
  private long pauseMillis = FIRST_PAUSE_MILLIS;
  private long dueMillis = NEVER;
  private long neededBytes;

  DiskWatch(ClientStorage storage, Clock clock) {
    this.storage = storage;
    this.clock = clock;
  }

  /** The disk has ended a task that needs about so much room. */
  void failed(long bytes) {
    if (dueMillis == NEVER) {
      dueMillis = clock.millis() + pauseMillis;
      pauseMillis = Math.min(2 * pauseMillis, LONGEST_PAUSE_MILLIS);
    }
    neededBytes = bytes;
  }

  /** An update has counted, so the disk works. */
  void worked() {
    dueMillis = NEVER;
    pauseMillis = FIRST_PAUSE_MILLIS;
  }

  /** True once after each failure. */
  boolean hasRecovered() {
    if (clock.millis() < dueMillis) {
      return false;
    }
    boolean room = storage.hasRoom(neededBytes);
    dueMillis = room ? NEVER : clock.millis() + FIRST_PAUSE_MILLIS;
    return room;
  }
}
