package io.tributary.training.examples;

import io.tributary.training.engine.TokenBatch;
import java.util.List;
import java.util.stream.IntStream;

/** A text or a pair with one answer: a class, a set of labels, or a number. */
public final class WholeText implements EncodedText {
  // In place of a number of outputs.
  private static final int CLASS = -1;
  private static final int NUMBER = -2;

  private final TextInput input;
  private final int[] answer;
  private final int outputs;

  private WholeText(TextInput input, int outputs, int... answer) {
    this.input = input;
    this.outputs = outputs;
    this.answer = answer;
  }

  /** With the index of its class. */
  public static WholeText ofClass(TextInput input, int label) {
    return new WholeText(input, CLASS, label);
  }

  /** With the indices of its labels among so many classes. */
  public static WholeText ofLabels(TextInput input, int[] labels, int classes) {
    return new WholeText(input, classes, labels);
  }

  /** With its scaled number. */
  public static WholeText ofNumber(TextInput input, float number) {
    return new WholeText(input, NUMBER, Float.floatToRawIntBits(number));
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
    switch (outputs) {
      case CLASS -> batch.setLabel(sequence, answer[0]);
      case NUMBER -> batch.setValues(sequence, Float.intBitsToFloat(answer[0]));
      default -> {
        float[] values = new float[outputs];
        for (int label : answer) {
          values[label] = 1;
        }
        batch.setValues(sequence, values);
      }
    }
  }

  @Override
  public int[] pack() {
    return PackedInts.join(input.pack(), new int[] {outputs}, answer);
  }

  public static WholeText unpack(int[] packed) {
    List<int[]> parts = PackedInts.split(packed);
    return new WholeText(TextInput.unpack(parts.get(0)), parts.get(1)[0], parts.get(2));
  }
}
