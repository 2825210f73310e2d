package io.tributary.training.chat;

import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.PackedInts;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/** One conversation as a model reads it: cut to its context, and after its last target. */
public final class ChatExample {
  /** Of a conversation that cannot be written, or an empty record. */
  public static final ChatExample NONE = new ChatExample(new int[0], new int[0], new BitSet(), 1);

  private final int[] source;
  private final int[] tokens;
  private final BitSet targets;
  private final int length;
  private final boolean cut;
  private final BitSet calls = new BitSet(); // the targets that belong to calls of tools

  /** The source is empty but for an encoder-decoder. */
  ChatExample(int[] source, int[] tokens, BitSet targets, int contextLength) {
    this.source = cutSource(source, contextLength);
    this.targets = targets.get(0, contextLength + 1);
    this.targets.clear(0); // nothing predicts the first token
    this.tokens = Arrays.copyOf(tokens, this.targets.length());
    this.length = source.length + tokens.length;
    this.cut = targets.length() > contextLength + 1 || source.length > contextLength;
  }

  /** Reads what {@link #pack} gave. */
  ChatExample(int[] packed) {
    List<int[]> parts = PackedInts.split(packed);
    this.source = parts.get(0);
    this.tokens = parts.get(1);
    this.targets = PackedInts.bits(parts.get(2));
    this.length = parts.get(3)[0];
    this.cut = parts.get(3)[1] > 0;
    if (parts.size() > 4) {
      calls.or(PackedInts.bits(parts.get(4)));
    }
  }

  ChatExample withCalls(BitSet positions) {
    calls.or(positions);
    return this;
  }

  /** Without its tokens it can only be counted. */
  int[] pack(boolean withTokens) {
    return PackedInts.join(
        withTokens ? source : new int[0],
        withTokens ? tokens : new int[0],
        PackedInts.runs(targets),
        new int[] {length, cut ? 1 : 0},
        PackedInts.runs(calls));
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

  /** Tokens before the cut. */
  public int length() {
    return length;
  }

  /** Whether the context is too short for its last answer. */
  public boolean isCut() {
    return cut;
  }

  /** Tokens that the loss counts. */
  public int targetCount() {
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
