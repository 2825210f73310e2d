package io.tributary.training.examples;

import io.tributary.training.engine.TokenBatch;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Classification: each text is an example, whole or cut off at T tokens, with the tokenizer's
 * prefix and suffix around it; positions behind it are absent. What is held out are whole examples.
 *
 * <p>Whether a text is held out follows from its person, or else what a model reads of it, and the
 * job's seed alone, not from its place or from other texts: a site may get new texts between
 * rounds, and none that was trained on may then be held out.
 */
public final class LabelledExamples implements SplitExamples {
  private final LabelledTexts texts;
  private final TokenMarks marks;
  private final int contextLength;
  private final int[] training;
  private final int[] heldOut;

  /**
   * Splits the texts.
   *
   * @param texts at least 2
   * @param contextLength T of the model
   * @param heldOutShare part to evaluate on, in [0, 0.5] or 1: the chance of each text
   * @param seed of the job
   */
  public LabelledExamples(
      LabelledTexts texts, TokenMarks marks, int contextLength, double heldOutShare, long seed) {
    this(texts, marks, contextLength, false, RecordPersons.NONE, heldOutShare, seed);
  }

  /** The same for a model that may read texts whole, with each person on one side. */
  public LabelledExamples(
      LabelledTexts texts,
      TokenMarks marks,
      int contextLength,
      boolean whole,
      RecordPersons persons,
      double heldOutShare,
      long seed) {
    if (texts.count() < 2) {
      throw new IllegalArgumentException(
          "there are " + texts.count() + " labelled texts: at least 2 are needed");
    }
    if (contextLength < marks.around() + 1) {
      throw new IllegalArgumentException(
          "model.context-length is %s but the tokenizer puts %s tokens around a text: raise it"
              .formatted(contextLength, marks.around()));
    }
    this.texts = texts;
    this.marks = marks;
    this.contextLength = contextLength;
    HeldOutSplit split =
        new HeldOutSplit(
            texts.count(), i -> read(texts.get(i), whole), persons, heldOutShare, seed);
    this.heldOut = split.heldOut();
    this.training = split.training();
  }

  private IntStream read(LabelledTexts.Labelled text, boolean whole) {
    return LongStream.range(text.start(), whole ? text.end() : text.start() + kept(text))
        .mapToInt(texts.text()::token);
  }

  private int kept(LabelledTexts.Labelled text) {
    return (int) Math.min(text.end() - text.start(), contextLength - marks.around());
  }

  @Override
  public int contextLength() {
    return contextLength;
  }

  @Override
  public int trainingCount() {
    return training.length;
  }

  @Override
  public Examples training(long seed, int epoch) {
    return Examples.of(training, this::fill);
  }

  @Override
  public Examples heldOut() {
    return Examples.of(heldOut, this::fill);
  }

  @Override
  public long heldOutTargets() {
    return heldOut.length;
  }

  @Override
  public long heldOutWithin(long start, long end) {
    long tokens = 0;
    int first = WindowExamples.firstAbove(start, heldOut.length, i -> texts.get(heldOut[i]).end());
    for (int i = first; i < heldOut.length; i++) {
      LabelledTexts.Labelled text = texts.get(heldOut[i]);
      if (text.start() >= end) {
        break;
      }
      tokens += Math.min(end, text.end()) - Math.max(start, text.start());
    }
    return tokens;
  }

  private void fill(int text, TokenBatch batch, int sequence) {
    fill(texts.text(), marks, texts.get(text), batch, sequence);
  }

  static void fill(
      TextTokens tokens,
      TokenMarks marks,
      LabelledTexts.Labelled text,
      TokenBatch batch,
      int sequence) {
    batch.setText(
        sequence,
        marks.prefix(),
        i -> tokens.token(text.start() + i),
        (int) Math.min(Integer.MAX_VALUE, text.end() - text.start()),
        marks.suffix());
    batch.setLabel(sequence, text.label());
  }
}
