package io.tributary.client.predict;

import java.util.List;
import java.util.Map;
import java.util.Objects;

/** A model's answer to one input. More kinds may come, so give a switch a default. */
public sealed interface Prediction {
  /** What is unusual about the input, such as a text that was cut off; empty if nothing is. */
  String note();

  /**
   * One class.
   *
   * @param probabilities of all classes, in the model's order
   */
  record Classification(String label, Map<String, Double> probabilities, String note)
      implements Prediction {
    /** Returns the probability of the predicted class. */
    public double probability() {
      return Objects.requireNonNull(probabilities.get(label));
    }
  }

  /**
   * The labels whose probability is above the model's threshold.
   *
   * @param probabilities of all labels, in the model's order
   */
  record MultiLabel(List<String> labels, Map<String, Double> probabilities, String note)
      implements Prediction {}

  /** A number, in the label's unit. */
  record Regression(double value, String note) implements Prediction {}

  /** The named entities of a text, in their order. */
  record Entities(List<Entity> entities, String note) implements Prediction {}

  /**
   * One entity, whose text is {@code input.substring(start, end)}.
   *
   * @param probability the mean over its words' tags
   */
  record Entity(String text, String label, int start, int end, double probability) {}

  /**
   * A chat model's reply, or another language model's continuation.
   *
   * @param cutOff whether the limit of tokens or a full context ended it
   */
  record Generation(String text, boolean cutOff, String note) implements Prediction {}

  /** The model cannot answer this input, and the note says why. */
  record Unanswered(String note) implements Prediction {}
}
