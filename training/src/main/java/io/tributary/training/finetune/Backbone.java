package io.tributary.training.finetune;

import io.tributary.common.model.ModelTensors;
import java.util.ArrayList;
import java.util.List;

/** A transformer without its head: from the tokens of a micro-batch to a vector for each. */
final class Backbone {

  private final Embeddings embeddings;
  private final List<Sublayer> sublayers = new ArrayList<>();
  private final boolean normsLast;
  private final Norm norm;

  Backbone(Workspace space) {
    this.embeddings = new Embeddings(space);
    this.normsLast = space.config.norm().before();
    this.norm =
        new Norm(space, 0, normsLast ? ModelTensors.FINAL_NORM : ModelTensors.EMBEDDING_NORM);
    RotaryAngles angles = new RotaryAngles(space.config);
    for (int layer = 0; layer < space.config.layers(); layer++) {
      sublayers.add(new Sublayer(space, layer, new Attention(space, layer, angles)));
      sublayers.add(new Sublayer(space, layer, new Activation(space.config)));
    }
  }

  /** (N, d), valid until the next call. */
  Matrix forward(List<Sequence> sequences) {
    Matrix x = embeddings.forward(sequences);
    x = normsLast ? x : norm.forward(x);
    for (Sublayer sublayer : sublayers) {
      x = sublayer.forward(sequences, x);
    }
    return normsLast ? norm.forward(x) : x;
  }

  /**
   * Adds to the gradients of what is trained; the given one, of the last result, is overwritten.
   */
  void backward(List<Sequence> sequences, Matrix gradient) {
    if (normsLast) {
      norm.backward(gradient);
    }
    for (int i = sublayers.size() - 1; i >= 0; i--) {
      sublayers.get(i).backward(sequences, gradient);
    }
    if (!normsLast) {
      norm.backward(gradient);
    }
    embeddings.backward(sequences, gradient);
  }
}
