package io.tributary.training.finetune;

import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TuningRules;
import io.tributary.training.backend.AttentionOps;
import io.tributary.training.backend.Sequence;
import io.tributary.training.backend.Tensor;
import java.util.ArrayList;
import java.util.List;

/** A transformer without its head: from the tokens of a micro-batch to a vector for each. */
final class Backbone {
  private record Block(Sublayer attention, Sublayer feedForward) {}

  private final Workspace space;
  private final Embeddings embeddings;
  private final List<Block> blocks = new ArrayList<>();
  private final Norm embeddingNorm;
  private final Norm finalNorm;
  private final boolean trainsBottom; // the embeddings, or the norm behind them

  private AttentionOps attention; // of the last forward pass

  Backbone(Workspace space) {
    this.space = space;
    this.embeddings = Embeddings.of(space);
    this.embeddingNorm = new Norm(space, 0, ModelTensors.EMBEDDING_NORM);
    this.finalNorm = new Norm(space, 0, ModelTensors.FINAL_NORM);
    this.trainsBottom =
        space.config.tuning().kind() != TuningRules.Kind.LORA
            || space.config.tuning().tokens() != null;
    for (int layer = 0; layer < space.config.layers(); layer++) {
      blocks.add(
          new Block(
              new Sublayer(space, layer, new SelfAttention(space, layer)),
              new Sublayer(space, layer, new FeedForwardActivation(space))));
    }
  }

  /**
   * The vectors (A, d) of the asked rows, valid until the next call. After the last attention, no
   * other rows are computed.
   *
   * @param asked null for all
   */
  Tensor forward(List<Sequence> sequences, int[] asked) {
    attention = space.backend.attention(sequences);
    Tensor x = embeddings.forward(sequences);
    x = embeddingNorm.isPresent() ? embeddingNorm.forward(x) : x;
    for (int layer = 0; layer < blocks.size(); layer++) {
      boolean last = layer == blocks.size() - 1;
      if (space.kept == KeptActivations.BLOCK_INPUTS) {
        Tensor checkpoint = checkpoint(layer, x.rows());
        space.backend.copy(x, checkpoint);
        // The last block is not computed again, so its output must not overwrite its input.
        x = last ? checkpoint : x;
      }
      x = forward(layer, x, last ? asked : null);
    }
    return finalNorm.isPresent() ? finalNorm.forward(x) : x;
  }

  private Tensor forward(int layer, Tensor x, int[] rows) {
    Block block = blocks.get(layer);
    return block.feedForward.forward(attention, block.attention.forward(attention, x, rows), null);
  }

  /**
   * Adds to the gradients of what is trained.
   *
   * @param gradAsked (A, d), of the last result; it is overwritten
   * @param owners of all rows; the workspace has those of the asked ones
   */
  void backward(List<Sequence> sequences, Tensor gradAsked, List<Workspace.Owner> owners) {
    Tensor gradient = finalNorm.backward(gradAsked);
    for (int layer = blocks.size() - 1; layer >= 0; layer--) {
      if (space.kept == KeptActivations.BLOCK_INPUTS && layer < blocks.size() - 1) {
        forward(layer, checkpoint(layer, gradient.rows()), null);
      }
      Block block = blocks.get(layer);
      gradient = block.feedForward.backward(attention, gradient, owners, true);
      gradient = block.attention.backward(attention, gradient, owners, layer > 0 || trainsBottom);
    }
    if (trainsBottom) {
      embeddings.backward(sequences, embeddingNorm.backward(gradient));
    }
  }

  /** A block's input (N, d), from which its activations are computed again. */
  private Tensor checkpoint(int layer, int rows) {
    return space.scratch("checkpoint" + layer, rows, space.config.width());
  }

  /** Loads what these token types need, or throws. */
  void prepare(int[] types) {
    embeddings.prepare(types);
  }
}
