package io.tributary.training.examples;

import java.util.Arrays;

/**
 * Texts with their classes, as stretches of one row of tokens. Grows while a site's data is read.
 */
public final class LabelledTexts {
  private final TextTokens text;
  private long[] starts = new long[16];
  private int[] lengths = new int[16];
  private int[] labels = new int[16];
  private int count;

  /** A text and its class. */
  record Labelled(long start, long end, int label) {}

  /** None yet. */
  public LabelledTexts(TextTokens text) {
    this.text = text;
  }

  /**
   * Adds a text; one without tokens is left out.
   *
   * @param start its first token
   * @param end after its last token
   * @param label index of its class
   */
  public void add(long start, long end, int label) {
    if (start < 0 || end > text.size() || label < 0) {
      throw new IllegalArgumentException(
          "text from " + start + " to " + end + " with label " + label + " is not one of these");
    }
    if (start < end) {
      if (count == starts.length) {
        starts = Arrays.copyOf(starts, count + count / 2);
        lengths = Arrays.copyOf(lengths, starts.length);
        labels = Arrays.copyOf(labels, starts.length);
      }
      starts[count] = start;
      lengths[count] = (int) Math.min(Integer.MAX_VALUE, end - start);
      labels[count++] = label;
    }
  }

  /** Number of texts. */
  public int count() {
    return count;
  }

  TextTokens text() {
    return text;
  }

  Labelled get(int index) {
    return new Labelled(starts[index], starts[index] + lengths[index], labels[index]);
  }
}
