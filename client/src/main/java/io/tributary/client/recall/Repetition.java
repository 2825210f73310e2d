package io.tributary.client.recall;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * A passage that a model writes word for word when it is prompted with all that stands before it.
 * Greedy decoding does so exactly if each of its tokens is the likeliest after the true ones, so
 * one forward pass tries every beginning of a text as the prompt.
 *
 * @param end the position after its last token
 */
record Repetition(int start, int end) {
  /** Fewer tokens are guessed too easily. */
  static final int MIN_TOKENS = 4;

  /** The runs of right tokens that have the wanted length, or half that of a short text. */
  static List<Repetition> in(BitSet right, int targets, int wanted) {
    int min = Math.min(wanted, Math.max(MIN_TOKENS, (targets + 1) / 2));
    List<Repetition> found = new ArrayList<>();
    for (int start = right.nextSetBit(0); start >= 0; ) {
      int end = right.nextClearBit(start);
      if (end - start >= min) {
        found.add(new Repetition(start, end));
      }
      start = right.nextSetBit(end);
    }
    return found;
  }

  int length() {
    return end - start;
  }

  boolean isWithin(BitSet right) {
    return right.nextClearBit(start) >= end;
  }
}
