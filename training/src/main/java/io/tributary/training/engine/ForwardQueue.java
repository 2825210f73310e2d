package io.tributary.training.engine;

import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * Runs forward passes, perhaps several at once, and hands their results over in order. One thread
 * uses it, and all callbacks run on that thread, within a call of this queue. The engine's
 * parameters stay the same while it is open.
 */
@NullMarked
public interface ForwardQueue extends AutoCloseable {
  /**
   * Adds a pass. It may run on another thread, and must compute only with the engine that it gets.
   */
  <R> void submit(Function<LanguageModelEngine, R> pass, Consumer<R> callback);

  /** Adds a callback that needs no pass. */
  default void then(Runnable callback) {
    callback.run();
  }

  /** Returns when all callbacks have run. */
  default void finish() {}

  /** Waits for the running passes, and drops their results. */
  @Override
  default void close() {}

  /** Runs each pass at once, on the caller's thread. */
  static ForwardQueue direct(LanguageModelEngine engine) {
    return direct(engine, () -> {});
  }

  /** The same with something to do when it closes. */
  static ForwardQueue direct(LanguageModelEngine engine, Runnable atClose) {
    return new ForwardQueue() {
      @Override
      public void close() {
        atClose.run();
      }

      @Override
      public <R> void submit(Function<LanguageModelEngine, R> pass, Consumer<R> callback) {
        callback.accept(pass.apply(engine));
      }
    };
  }
}
