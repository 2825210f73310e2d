package io.tributary.training.finetune;

import io.tributary.common.model.ModelTensors;
import io.tributary.training.engine.VocabularyEnds;
import io.tributary.training.finetune.Workspace.Weight;
import java.util.ArrayList;
import java.util.List;

/** A transformer without its head: from the tokens of a micro-batch to a vector for each. */
final class Backbone {
  private final Workspace space;
  private final Weight tokens;
  private final Weight positions; // null where they are rotary
  private final List<Sublayer> sublayers = new ArrayList<>();
  private final boolean normsLast;
  private final Norm norm;

  Backbone(Workspace space) {
    this.space = space;
    this.tokens = space.weight(ModelTensors.TOKEN_EMBEDDING);
    this.positions = space.weight(ModelTensors.POSITION_EMBEDDING);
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
    Matrix x =
        space.scratch(
            "embedded", sequences.get(sequences.size() - 1).lastRow() + 1, space.config.width());
    for (Sequence sequence : sequences) {
      Matrix own = sequence.of(x);
      for (int i = 0; i < own.rows; i++) {
        own.rows(i, 1)
            .assign(
                tokens
                    .value()
                    .rows(
                        VocabularyEnds.requireToken(sequence.tokens()[i], tokens.value().rows), 1));
      }
      if (positions != null) {
        own.add(positions.value().rows(sequence.firstPosition(), own.rows));
      }
    }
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
    if (tokens.gradient() == null) {
      return;
    }
    for (Sequence sequence : sequences) {
      Matrix own = sequence.of(gradient);
      for (int i = 0; i < own.rows; i++) {
        tokens.gradient().rows(sequence.tokens()[i], 1).add(own.rows(i, 1));
      }
      if (positions != null) {
        positions.gradient().rows(0, own.rows).add(own);
      }
    }
  }
}
