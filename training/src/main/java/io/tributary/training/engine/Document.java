package io.tributary.training.engine;

import io.tributary.common.config.Checks;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.NullMarked;

/**
 * A text's tokens, cut into as few windows as possible, of equal length. Each window gets the
 * special tokens.
 *
 * @param token by its index; the text need not be in memory
 * @param window the most tokens of a window, with the special ones
 */
@NullMarked
@SuppressWarnings("ArrayRecordComponent") // never compared
public record Document(int[] prefix, IntUnaryOperator token, int count, int[] suffix, int window) {
  public Document {
    Checks.atLeast("model.head.window", window, prefix.length + suffix.length + 1);
  }

  public int windows() {
    return Math.max(0, count - 1) / (window - prefix.length - suffix.length) + 1;
  }

  /** Sets the inputs of an empty sequence to one window. */
  void fill(int index, TokenBatch batch, int sequence) {
    int position = 0;
    for (int special : prefix) {
      batch.setInput(sequence, position++, special);
    }
    for (int i = start(index), end = start(index + 1); i < end; i++) {
      batch.setInput(sequence, position++, token.applyAsInt(i));
    }
    for (int special : suffix) {
      batch.setInput(sequence, position++, special);
    }
  }

  private int start(int index) {
    return (int) ((long) index * count / windows());
  }
}
