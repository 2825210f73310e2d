package io.tributary.training.finetune;

import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TuningRules;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** A transformer without its head: from the tokens of a micro-batch to a vector for each. */
final class Backbone {

  private final Embeddings embeddings;
  private final List<Sublayer> sublayers = new ArrayList<>();
  private final boolean normsLast;
  private final Norm norm;
  private final boolean trainsBottom; // the embeddings, or the norm behind them

  Backbone(Workspace space) {
    this.embeddings = new Embeddings(space);
    this.normsLast = space.config.norm().before();
    this.norm =
        new Norm(space, 0, normsLast ? ModelTensors.FINAL_NORM : ModelTensors.EMBEDDING_NORM);
    this.trainsBottom = space.config.tuning().kind() != TuningRules.Kind.LORA;
    RotaryAngles angles = new RotaryAngles(space.config);
    for (int layer = 0; layer < space.config.layers(); layer++) {
      sublayers.add(new Sublayer(space, layer, new Attention(space, layer, angles)));
      sublayers.add(new Sublayer(space, layer, new Activation(space.config)));
    }
  }

  /**
   * The vectors of the asked rows, valid until the next call. Behind the last attention no others
   * are computed.
   */
  Matrix forward(List<Sequence> sequences, int[] asked) {
    Matrix x = embeddings.forward(sequences);
    x = normsLast ? x : norm.forward(x);
    for (int i = 0; i < sublayers.size(); i++) {
      x = sublayers.get(i).forward(sequences, x, i == sublayers.size() - 2 ? asked : null);
    }
    return normsLast ? norm.forward(x) : x;
  }

  /**
   * Adds to the gradients of what is trained; the given one, of the last result, is overwritten.
   *
   * @param owners of all rows; the workspace has those of the asked ones
   */
  void backward(List<Sequence> sequences, Matrix byAsked, List<Workspace.Owner> owners) {
    Matrix gradient = normsLast ? norm.backward(byAsked) : byAsked;
    for (int i = sublayers.size() - 1; i >= 0; i--) {
      gradient = sublayers.get(i).backward(sequences, gradient, owners, i > 0 || trainsBottom);
    }
    if (trainsBottom) {
      embeddings.backward(sequences, normsLast ? gradient : norm.backward(gradient));
    }
  }

  /** Loads what these token types need, or throws. */
  void prepare(int[] types) {
    if (IntStream.of(types).anyMatch(type -> type != 0)) {
      float[] unusedButKept = embeddings.secondType();
    }
  }
}
