package io.tributary.training.engine;

import io.tributary.common.model.Stack;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.TextWindows;
import io.tributary.common.tags.TagSet;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Objects;
import java.util.function.IntUnaryOperator;

/**
 * One step's examples, for any head and stack: B sequences of T tokens, what is to be answered, and
 * for an encoder–decoder a source of T tokens beside each. One instance is refilled for every step.
 *
 * <p>Positions that hold no token are absent: an encoder does not look at them, and pooling leaves
 * them out. A causal model needs no such mask, because what is absent stands at the end.
 *
 * <p>Target slots, by head: a language model has one for each row (sequence · T + position); one
 * that predicts k tokens has k times as many, all rows' next tokens first, then all rows' tokens
 * after the next, and so on; a tagger has one for each row, and the other heads one for each
 * sequence.
 */
public final class TokenBatch {
  /** A slot that is not asked for: it counts in neither loss nor gradient. */
  public static final int NO_TARGET = -1;

  private final int sequences;
  private final int length;
  private final int[] inputs;
  private final boolean[] present;
  private final int[] sources;
  private final boolean[] sourcePresent;
  private final int[] targets;
  private final byte[] types;
  private final boolean[] continued;
  private final int[] answersEnd; // by sequence
  private final BitSet[] calls; // by sequence
  private TagSet tags;
  private ClassWeights classWeights = ClassWeights.NONE;
  private final float[][] values; // by sequence
  private final Document[] documents; // by sequence
  private int pooledWindow; // 0 where long texts are cut off
  private boolean holdsLogitGradients;
  private final BatchImage[] images; // by sequence

  /**
   * Creates a batch for a model that predicts one next token at each position.
   *
   * @param sequences B, at least 1
   * @param length T, at least 1
   */
  public TokenBatch(int sequences, int length) {
    this(sequences, length, 0, sequences * length);
  }

  private TokenBatch(int sequences, int length, int sourceLength, int targetSlots) {
    if (sequences < 1 || length < 1) {
      throw new IllegalArgumentException(
          "batch has shape (" + sequences + ", " + length + "): both must be at least 1");
    }
    this.sequences = sequences;
    this.length = length;
    this.inputs = new int[sequences * length];
    this.present = new boolean[sequences * length];
    this.sources = new int[sequences * sourceLength];
    this.sourcePresent = new boolean[sequences * sourceLength];
    this.targets = new int[targetSlots];
    this.types = new byte[sequences * length];
    this.values = new float[sequences][];
    this.images = new BatchImage[sequences];
    this.documents = new Document[sequences];
    this.continued = new boolean[sequences];
    this.answersEnd = new int[sequences];
    this.calls = new BitSet[sequences];
    clear();
  }

  /** Creates an empty batch of the shape that a model takes. */
  public static TokenBatch of(TextModelConfig config, int sequences) {
    int length = config.contextLength();
    int source = config.stack() == Stack.ENCODER_DECODER ? length : 0;
    TokenBatch batch = new TokenBatch(sequences, length, source, targetSlots(config, sequences));
    batch.pooledWindow = TextWindows.arePooled(config) ? TextWindows.length(config) : 0;
    return batch;
  }

  /** Number of answers that a model gives to B sequences. */
  public static int targetSlots(TextModelConfig config, int sequences) {
    if (!config.head().perToken()) {
      return sequences;
    }
    int rows = Math.multiplyExact(sequences, config.contextLength());
    return config instanceof TransformerConfig transformer
        ? Math.multiplyExact(rows, Math.max(1, transformer.predictedTokens()))
        : rows;
  }

  /** Sets the weights of the training loss. They stay when the batch is cleared. */
  public void setClassWeights(ClassWeights weights) {
    classWeights = weights;
  }

  public ClassWeights classWeights() {
    return classWeights;
  }

  /** Empties all sequences. */
  public void clear() {
    Arrays.fill(inputs, 0);
    Arrays.fill(present, false);
    Arrays.fill(sources, 0);
    Arrays.fill(sourcePresent, false);
    Arrays.fill(targets, NO_TARGET);
    Arrays.fill(types, (byte) 0);
    Arrays.fill(values, null);
    Arrays.fill(images, null);
    Arrays.fill(documents, null);
    holdsLogitGradients = false;
    Arrays.fill(continued, false);
    Arrays.fill(answersEnd, 0);
    Arrays.fill(calls, null);
  }

  /**
   * Sets one sequence of a causal language model: each token but the last is an input, each but the
   * first a target.
   *
   * @param sequence index below B
   * @param tokens at most T + 1
   */
  public void setWindow(int sequence, int... tokens) {
    if (tokens.length > length + 1) {
      throw new IllegalArgumentException(
          "window has " + tokens.length + " tokens but the context takes " + (length + 1));
    }
    int row = sequence * length;
    Arrays.fill(inputs, row, row + length, 0);
    Arrays.fill(present, row, row + length, false);
    answersEnd[sequence] = 0;
    for (int slot = row; slot < targets.length; slot += inputs.length) {
      Arrays.fill(targets, slot, slot + length, NO_TARGET);
    }
    for (int i = 0; i + 1 < tokens.length; i++) {
      setInput(sequence, i, tokens[i]);
      for (int slot = row + i, at = i + 1; slot < targets.length && at < tokens.length; at++) {
        targets[slot] = tokens[at];
        slot += inputs.length;
      }
    }
  }

  /** Sets one sequence to the only sequence of another batch for the same model. */
  public void setSequence(int sequence, TokenBatch one) {
    int row = sequence * length;
    System.arraycopy(one.inputs, 0, inputs, row, length);
    System.arraycopy(one.present, 0, present, row, length);
    System.arraycopy(one.types, 0, types, row, length);
    if (hasSource()) {
      System.arraycopy(one.sources, 0, sources, row, length);
      System.arraycopy(one.sourcePresent, 0, sourcePresent, row, length);
    }
    int slots = Math.min(length, one.targets.length);
    for (int from = 0; from < one.targets.length; from += slots) {
      System.arraycopy(one.targets, from, targets, from * sequences + sequence * slots, slots);
    }
    values[sequence] = one.values[0];
    images[sequence] = one.images[0];
    documents[sequence] = one.documents[0];
    answersEnd[sequence] = one.answersEnd[0];
    calls[sequence] = one.calls[0];
    setTagged(sequence, one.tags, one.continued[0]);
  }

  /** Sets one input token, which is present from then on. */
  public void setInput(int sequence, int position, int token) {
    inputs[sequence * length + position] = token;
    present[sequence * length + position] = true;
  }

  /**
   * Sets an empty sequence to a classifier's text. A long one becomes a {@link #document} if the
   * model has a window, and is else cut off.
   */
  public void setText(int sequence, int[] prefix, IntUnaryOperator token, int count, int[] suffix) {
    Document text =
        pooledWindow > 0
            ? new Document(prefix, token, count, suffix, pooledWindow)
            : new Document(
                prefix,
                token,
                Math.min(count, length - prefix.length - suffix.length),
                suffix,
                length);
    text.fill(0, this, sequence);
    documents[sequence] = text.windows() > 1 ? text : null;
  }

  /** The text of a sequence whose inputs hold only the first of several windows; else null. */
  public Document document(int sequence) {
    return documents[sequence];
  }

  public boolean hasDocuments() {
    return Arrays.stream(documents).anyMatch(Objects::nonNull);
  }

  /** Returns a copy of a classifier's batch in which the documents' sequences are empty. */
  TokenBatch withoutDocuments() {
    TokenBatch copy = new TokenBatch(sequences, length, sources.length / sequences, sequences);
    copy.classWeights = classWeights;
    for (int sequence = 0; sequence < sequences; sequence++) {
      if (documents[sequence] == null) {
        int row = sequence * length;
        System.arraycopy(inputs, row, copy.inputs, row, length);
        System.arraycopy(present, row, copy.present, row, length);
        copy.targets[sequence] = targets[sequence];
        copy.values[sequence] = values[sequence];
      }
    }
    return copy;
  }

  /** Gives a sequence the gradient of its logits in place of a target. All sequences need one. */
  void setLogitGradient(int sequence, float[] gradient) {
    setValues(sequence, gradient);
    holdsLogitGradients = true;
  }

  /**
   * Whether its {@link #value}s are gradients of the logits. An engine's loss means nothing then.
   */
  public boolean holdsLogitGradients() {
    return holdsLogitGradients;
  }

  /** Makes a sequence an image, whose class token and patches fill all positions. */
  public void setImage(int sequence, BatchImage image) {
    images[sequence] = image;
    Arrays.fill(present, sequence * length, (sequence + 1) * length, true);
  }

  /** The image of a sequence; null for a text. */
  public BatchImage image(int sequence) {
    return images[sequence];
  }

  /** Sets one source token of an encoder–decoder, which is present from then on. */
  public void setSource(int sequence, int position, int token) {
    sources[sequence * length + position] = token;
    sourcePresent[sequence * length + position] = true;
  }

  /** Sets the token that is to be predicted at a position, or {@link #NO_TARGET}. */
  public void setTarget(int sequence, int position, int token) {
    targets[sequence * length + position] = token;
  }

  /** Says that each run of targets before this position is one whole answer of a conversation. */
  public void setAnswersEnd(int sequence, int position) {
    answersEnd[sequence] = position;
  }

  /** The position before which a sequence has its whole answers; 0 unless it is a conversation. */
  public int answersEnd(int sequence) {
    return answersEnd[sequence];
  }

  /** Says at which positions of a conversation the target belongs to a call of a tool. */
  public void setCalls(int sequence, BitSet positions) {
    calls[sequence] = positions;
  }

  /** Whether the answer between these positions calls a tool. */
  public boolean callsTool(int sequence, int from, int to) {
    return calls[sequence] != null && !calls[sequence].get(from, to).isEmpty();
  }

  /** Sets a classifier's answer, or {@link #NO_TARGET}. */
  public void setLabel(int sequence, int label) {
    targets[sequence] = label;
  }

  /** Sets a sequence's real targets, one for each logit. Its slot is asked for from then on. */
  public void setValues(int sequence, float... wanted) {
    targets[sequence] = 0;
    values[sequence] = wanted.clone();
  }

  /** The real target of one logit of a slot; 0 if the slot has none. */
  public float value(int slot, int output) {
    return values[slot] == null ? 0 : values[slot][output];
  }

  /** Sets a token's type, by which BERT tells the second text of a pair from the first. */
  public void setType(int sequence, int position, int type) {
    types[sequence * length + position] = (byte) type;
  }

  /** Token type of a row; 0 unless it was set. */
  public int type(int row) {
    return types[row];
  }

  /**
   * Says what a tagger's targets mean, so that entities can be counted.
   *
   * @param continues whether the sequence is a later window of the text of the example before it
   */
  public void setTagged(int sequence, TagSet meaning, boolean continues) {
    tags = meaning;
    continued[sequence] = continues;
  }

  /** The tags that a tagger's targets stand for. */
  public TagSet tags() {
    return tags;
  }

  /** Says whether a sequence is a later part of the record of the example before it. */
  public void setContinues(int sequence, boolean continues) {
    continued[sequence] = continues;
  }

  /** Whether a sequence is a later part of the record of the example before it. */
  public boolean continues(int sequence) {
    return continued[sequence];
  }

  /** B. */
  public int sequences() {
    return sequences;
  }

  /** T. */
  public int length() {
    return length;
  }

  /** B · T. */
  public int rows() {
    return inputs.length;
  }

  /** Input token of a row (sequence · T + position). */
  public int input(int row) {
    return inputs[row];
  }

  /** Whether a row holds a token. */
  public boolean present(int row) {
    return present[row];
  }

  /** Whether there are sources. */
  public boolean hasSource() {
    return sources.length > 0;
  }

  /** Source token of a row. */
  public int source(int row) {
    return sources[row];
  }

  /** Whether a source row holds a token. */
  public boolean sourcePresent(int row) {
    return sourcePresent[row];
  }

  /** Target of a slot, or {@link #NO_TARGET}. */
  public int target(int slot) {
    return targets[slot];
  }

  /** Number of target slots. */
  public int slots() {
    return targets.length;
  }

  /** Number of input tokens, with all those of its documents. */
  public long tokenCount() {
    long count = 0;
    for (int sequence = 0; sequence < sequences; sequence++) {
      Document text = documents[sequence];
      if (text != null) {
        count +=
            text.count() + (long) text.windows() * (text.prefix().length + text.suffix().length);
      }
      for (int i = 0; text == null && i < length && present[sequence * length + i]; i++) {
        count++;
      }
    }
    return count;
  }

  /** Number of slots that have a target. */
  public int targetCount() {
    int count = 0;
    for (int target : targets) {
      if (target != NO_TARGET) {
        count++;
      }
    }
    return count;
  }

  /** Fails unless the batch has the shape that a model opened for B sequences takes. */
  public void requireShape(TextModelConfig config, int expectedSequences) {
    boolean source = config.stack() == Stack.ENCODER_DECODER;
    int slots = targetSlots(config, expectedSequences);
    if (sequences != expectedSequences
        || length != config.contextLength()
        || hasSource() != source
        || targets.length != slots) {
      throw new IllegalArgumentException(
          "batch has shape (%s, %s) with %s targets%s but the engine was opened for (%s, %s) with %s%s"
              .formatted(
                  sequences,
                  length,
                  targets.length,
                  hasSource() ? " and sources" : "",
                  expectedSequences,
                  config.contextLength(),
                  slots,
                  source ? " and sources" : ""));
    }
  }
}
