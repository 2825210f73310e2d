package io.tributary.training.grammar;

import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/** Bounds the time and memory for compiling a request's schemas. A step is about ten bytes. */
final class Budget implements AutoCloseable {
  private static final long STEPS = 2_000_000;
  private static final long QUICK_STEPS = 50_000;

  /** Large schemas take turns, so that many clients fill neither the heap nor the cores. */
  private static final Semaphore TURN = new Semaphore(1, true);

  /** The steps have run out. */
  static final class SpentException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    SpentException() {
      super("the schema takes too long to compile: make it smaller");
    }
  }

  private long left = STEPS;
  private long reserved;
  private boolean hasTurn;

  /** For the product's own patterns, which wait for no turn. It is not closed. */
  static Budget own() {
    Budget budget = new Budget();
    budget.hasTurn = true;
    return budget;
  }

  long available() {
    return left - reserved;
  }

  void spend(long steps) {
    if (steps > available()) {
      throw new SpentException();
    }
    left -= steps;
    if (STEPS - left > QUICK_STEPS) {
      awaitTurn();
    }
  }

  void awaitTurn() {
    if (!hasTurn) {
      TURN.acquireUninterruptibly();
      hasTurn = true;
    }
  }

  /** Keeps a quarter of the steps back, so that a part which is too large costs only itself. */
  <T> T forPart(Supplier<T> work) {
    long before = reserved;
    reserved += available() / 4;
    try {
      return work.get();
    } finally {
      reserved = before;
    }
  }

  @Override
  public void close() {
    if (hasTurn) {
      TURN.release();
    }
  }
}
