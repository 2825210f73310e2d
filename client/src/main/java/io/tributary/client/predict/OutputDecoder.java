package io.tributary.client.predict;

import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.Objective;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.tags.ThresholdCounts;
import io.tributary.training.engine.LogitLoss;
import io.tributary.training.table.TableEngine;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Turns a model's logits or probabilities into predictions. */
public final class OutputDecoder {
  private final List<String> classes;
  private final Class<? extends Prediction> type;
  private final @Nullable Double threshold;

  /**
   * The threshold is that of the second of two classes, or of each label; null for the model's own.
   */
  public OutputDecoder(AskedModel model, @Nullable Double threshold) {
    this.classes = model.classes();
    this.type = typeOf(model.description().config(), classes);
    this.threshold =
        threshold == null && type == Prediction.MultiLabel.class
            ? model.threshold().orElse(null)
            : threshold;
  }

  private static Class<? extends Prediction> typeOf(ModelConfig config, List<String> classes) {
    if (config instanceof TextModelConfig text && text.head().perToken()) {
      return text.head().languageModel() ? Prediction.Generation.class : Prediction.Entities.class;
    }
    if (Objective.of(config) == Objective.MULTI_LABEL) {
      return Prediction.MultiLabel.class;
    }
    return classes.isEmpty() ? Prediction.Regression.class : Prediction.Classification.class;
  }

  public List<String> classes() {
    return classes;
  }

  public Class<? extends Prediction> type() {
    return type;
  }

  Prediction ofLogits(HeadRules head, float[] logits, String note) {
    double[] values = IntStream.range(0, logits.length).mapToDouble(i -> logits[i]).toArray();
    switch (head.kind()) {
      case REGRESSION -> values[0] = head.centre() + head.spread() * values[0];
      case MULTI_LABEL -> Arrays.setAll(values, i -> LogitLoss.sigmoid(values[i]));
      default -> {
        double unused = TableEngine.softmax(values);
      }
    }
    return of(values, note);
  }

  /** The values are the probabilities of all classes, or one number. */
  Prediction of(double[] values, String note) {
    if (values.length == 0
        || !Arrays.stream(values).allMatch(value -> Float.isFinite((float) value))) {
      return new Prediction.Unanswered(note.isEmpty() ? "the model's output is not finite" : note);
    }
    if (classes.isEmpty()) {
      return new Prediction.Regression(values[0], note);
    }
    Map<String, Double> byName = new LinkedHashMap<>();
    for (int i = 0; i < values.length; i++) {
      byName.put(classes.get(i), values[i]);
    }
    Map<String, Double> probabilities = Collections.unmodifiableMap(byName);
    if (type == Prediction.MultiLabel.class) {
      double bound = Objects.requireNonNullElse(threshold, ThresholdCounts.UNFITTED);
      return new Prediction.MultiLabel(
          IntStream.range(0, values.length)
              .filter(i -> values[i] > bound)
              .mapToObj(classes::get)
              .toList(),
          probabilities,
          note);
    }
    int chosen =
        threshold == null ? AnswerSums.mostProbable(values) : values[1] > threshold ? 1 : 0;
    return new Prediction.Classification(classes.get(chosen), probabilities, note);
  }
}
