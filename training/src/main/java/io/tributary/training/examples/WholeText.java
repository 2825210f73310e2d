package io.tributary.training.examples;

import io.tributary.training.engine.TokenBatch;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;

/** A text or a pair with one answer: a class, a set of labels, or a number. */
public final class WholeText implements EncodedText {
  private final TextInput input;
  private final ObjIntConsumer<TokenBatch> target;

  private WholeText(TextInput input, ObjIntConsumer<TokenBatch> target) {
    this.input = input;
    this.target = target;
  }

  /** With the index of its class. */
  public static WholeText ofClass(TextInput input, int label) {
    return new WholeText(input, (batch, sequence) -> batch.setLabel(sequence, label));
  }

  /** With the indices of its labels among so many classes. */
  public static WholeText ofLabels(TextInput input, int[] labels, int classes) {
    return new WholeText(
        input,
        (batch, sequence) -> {
          float[] values = new float[classes];
          for (int label : labels) {
            values[label] = 1;
          }
          batch.setValues(sequence, values);
        });
  }

  /** With its scaled number. */
  public static WholeText ofNumber(TextInput input, float number) {
    return new WholeText(input, (batch, sequence) -> batch.setValues(sequence, number));
  }

  @Override
  public int windows() {
    return input.isEmpty() ? 0 : 1;
  }

  @Override
  public int targets() {
    return windows();
  }

  @Override
  public IntStream tokens() {
    return input.tokens();
  }

  @Override
  public void fill(int window, boolean training, TokenBatch batch, int sequence) {
    input.fill(batch, sequence);
    target.accept(batch, sequence);
  }
}
