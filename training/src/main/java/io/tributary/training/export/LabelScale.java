package io.tributary.training.export;

import io.tributary.common.model.HeadRules;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;

/**
 * Puts a regression's scaling into its new head, so that an exported model answers in the label's
 * unit.
 */
final class LabelScale {
  private LabelScale() {}

  /** The trained values; a copy if the head has a scaling. */
  static float[] folded(HeadRules head, Layout trained, float[] weights) {
    if (head.deviation() == null) {
      return weights;
    }
    float[] folded = weights.clone();
    TensorSpec matrix = trained.tensor(ModelTensors.weight(ModelTensors.CLASSIFIER));
    for (int i = (int) matrix.offset(); i < matrix.end(); i++) {
      folded[i] = (float) (weights[i] * head.spread());
    }
    trained
        .find(ModelTensors.bias(ModelTensors.CLASSIFIER))
        .map(bias -> (int) bias.offset())
        .ifPresent(at -> folded[at] = (float) (weights[at] * head.spread() + head.centre()));
    return folded;
  }
}
