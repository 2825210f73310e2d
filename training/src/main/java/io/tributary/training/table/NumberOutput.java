package io.tributary.training.table;

import io.tributary.common.model.Feature;
import io.tributary.common.model.Label;
import io.tributary.common.model.table.LogLink;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Applies a label's link and scaling to a network's output. */
@NullMarked
final class NumberOutput {
  private final Feature column;
  private final boolean linked;
  private final @Nullable LogLink log;

  NumberOutput(Label label) {
    column = label.column();
    linked = label.link() != null;
    log = LogLink.of(label);
  }

  /** Returns the prediction in the label's unit. */
  double prediction(float output) {
    double number =
        log == null
            ? column.centre() + column.spread() * output
            : column.centre() * log.factor(output);
    return linked ? Math.max(0, number) : number;
  }

  /** Returns what is scored against the scaled label. Without a link, that is the outputs. */
  float[] scored(float[] outputs) {
    return linked
        ? new float[] {(float) ((prediction(outputs[0]) - column.centre()) / column.spread())}
        : outputs;
  }

  /** Returns the derivative of the squared error, or with a logarithmic link of the deviance. */
  double slope(float output, float label) {
    return 2 * (log == null ? (double) output - label : log.answer(output) - log.target(label));
  }
}
