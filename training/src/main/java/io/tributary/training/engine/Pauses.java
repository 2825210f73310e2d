package io.tributary.training.engine;

import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Lets a thread do other work between the passes of a long prediction. The passes stay the same,
 * and so do their bits.
 */
@NullMarked
public final class Pauses {
  private static final ThreadLocal<Supplier<List<Runnable>>> WAITING = new ThreadLocal<>();

  private Pauses() {}

  /** Sets where the pauses of this thread take their work from, until the thread ends. */
  public static void fillOnThisThread(Supplier<List<Runnable>> waiting) {
    WAITING.set(waiting);
  }

  /** Runs the work that waits. It may use the caller's engine, which must be idle. */
  public static void offer() {
    offerAfter(() -> {});
  }

  /** The same for a caller that must first finish its running passes. */
  public static void offerAfter(Runnable finish) {
    Supplier<List<Runnable>> waiting = WAITING.get();
    List<Runnable> work = waiting == null ? List.of() : waiting.get();
    if (!work.isEmpty()) {
      finish.run();
      work.forEach(Runnable::run);
    }
  }
}
