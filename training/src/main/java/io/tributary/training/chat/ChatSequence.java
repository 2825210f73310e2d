package io.tributary.training.chat;

import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.PackedInts;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * Tokens of a conversation that a model reads at once: cut to its context, and after the last
 * target.
 */
public final class ChatSequence {
  private final int[] source;
  private final int[] tokens;
  private final BitSet targets;
  private final BitSet calls; // the targets that belong to calls of tools
  private final boolean cut;

  /** The source is empty but for an encoder-decoder. */
  ChatSequence(int[] source, int[] tokens, BitSet targets, BitSet calls, int contextLength) {
    this.source = cutSource(source, contextLength);
    this.targets = targets.get(0, contextLength + 1);
    this.targets.clear(0); // nothing predicts the first token
    this.tokens = Arrays.copyOf(tokens, this.targets.length());
    this.calls = calls;
    this.cut = targets.length() > contextLength + 1 || source.length > contextLength;
  }

  /** Reads what {@link #pack} gave. */
  ChatSequence(int[] packed) {
    List<int[]> parts = PackedInts.split(packed);
    this.source = parts.get(0);
    this.tokens = parts.get(1);
    this.targets = PackedInts.bits(parts.get(2));
    this.calls = PackedInts.bits(parts.get(3));
    this.cut = parts.get(4).length > 0;
  }

  int[] pack(boolean withTokens) {
    return PackedInts.join(
        withTokens ? source : new int[0],
        withTokens ? tokens : new int[0],
        PackedInts.runs(targets),
        PackedInts.runs(calls),
        new int[cut ? 1 : 0]);
  }

  /** A source keeps its last token, which ends it. */
  private static int[] cutSource(int[] source, int most) {
    if (source.length <= most) {
      return source;
    }
    int[] kept = Arrays.copyOf(source, most);
    kept[most - 1] = source[source.length - 1];
    return kept;
  }

  boolean isCut() {
    return cut;
  }

  int targetCount() {
    return targets.cardinality();
  }

  /**
   * Sets an empty sequence of a batch. Targets go by position, so an end token that also pads is
   * learned.
   */
  void fill(TokenBatch batch, int sequence, int contextLength) {
    for (int i = 0; i < source.length; i++) {
      batch.setSource(sequence, i, source[i]);
    }
    for (int i = 0; i + 1 < tokens.length; i++) {
      batch.setInput(sequence, i, tokens[i]);
      batch.setTarget(sequence, i, targets.get(i + 1) ? tokens[i + 1] : TokenBatch.NO_TARGET);
    }
    batch.setCalls(sequence, calls.get(1, Math.max(1, tokens.length)));
    // Nobody knows whether the rest of an answer that is cut off would be right.
    boolean endsInAnswer = cut && tokens.length > contextLength;
    int last = tokens.length - 1;
    batch.setAnswersEnd(
        sequence, endsInAnswer ? targets.previousClearBit(last) : Math.max(0, last));
  }
}
