package io.tributary.coordinator.scheduling;

import io.tributary.coordinator.job.Timer;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** An action that runs once a condition has held for some time. Confined to the owner's thread. */
final class Countdown {
  private final Timer timer;
  private final Runnable action;
  private @Nullable Runnable cancel;
  private long dueMillis;
  private boolean over;

  Countdown(Timer timer, Runnable action) {
    this.timer = timer;
    this.action = action;
  }

  /** Starts when the condition begins to hold, and is reset when it ends. */
  void runWhile(boolean holds, long millis) {
    if (!holds) {
      reset();
    } else if (cancel == null) {
      dueMillis = timer.nowMillis() + millis;
      cancel =
          timer.schedule(
              dueMillis,
              () -> {
                over = true;
                action.run();
              });
    }
  }

  void reset() {
    if (cancel != null) {
      cancel.run();
    }
    cancel = null;
    over = false;
  }

  boolean isOver() {
    return over;
  }

  OptionalLong millisLeft() {
    return cancel == null
        ? OptionalLong.empty()
        : OptionalLong.of(Math.max(0, dueMillis - timer.nowMillis()));
  }
}
