package io.tributary.training.tokens;

import io.tributary.common.runtime.Daemons;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.NullMarked;

/**
 * Tokenizes a text of any length in the memory that a context needs. The native tokenizer takes
 * over 100 bytes for a character, which no limit of the heap bounds.
 *
 * @param most tokens that the model reads
 */
@NullMarked
public record TokenLimit(int most) {

  /** A cut changes the tokens just before it, so a beginning needs so many to spare. */
  private static final int MARGIN = 64;

  private static final int SHORT_TEXT = 8 << 10;

  /** Longer texts take turns on one thread, because malloc keeps freed memory for each thread. */
  private static final Executor LONG_TEXTS =
      new ThreadPoolExecutor(
          0, 1, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), Daemons.named("tokenizer"));

  /**
   * Returns a text's tokens. If it has more than twice the limit, they may be those of a beginning
   * that has as well.
   */
  public <T> T encode(String text, Function<String, T> tokenizer, ToIntFunction<T> count) {
    if (text.length() <= SHORT_TEXT) {
      return tokenizer.apply(text);
    }
    return Daemons.resultOf(
        CompletableFuture.supplyAsync(
            () -> {
              for (long length = counted() + 1; ; length *= 2) {
                T tokens =
                    tokenizer.apply(text.substring(0, (int) Math.min(length, text.length())));
                if (length >= text.length() || count.applyAsInt(tokens) > counted()) {
                  return tokens;
                }
              }
            },
            LONG_TEXTS));
  }

  /** Says how many tokens a text has, by the number that {@link #encode} gave. */
  public String describe(int count) {
    return (count > counted() ? "more than " + 2L * most : count) + " tokens";
  }

  private long counted() {
    return 2L * most + MARGIN;
  }
}
