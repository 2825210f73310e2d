package io.tributary.client.predict;

import java.util.Objects;

/** The input of a model that reads two texts, such as a question and a passage. */
public record TextPair(String first, String second) {
  /** Refuses null. */
  public TextPair {
    Objects.requireNonNull(first, "the first text");
    Objects.requireNonNull(second, "the second text");
  }
}
