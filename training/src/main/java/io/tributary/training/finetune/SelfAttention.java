package io.tributary.training.finetune;

import io.tributary.common.model.BlockTensors;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.AttentionOps;
import io.tributary.training.backend.AttentionOptions;
import io.tributary.training.backend.Normalization;
import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.Weight;

/**
 * Self-attention from qkv (N, (H + 2K) · s) to (N, H · s). Before it, Qwen3 and Gemma 3 normalize
 * each head of the queries and keys, and a family without position embeddings rotates them.
 */
final class SelfAttention implements Mixer {
  private final Workspace space;
  private final TransformerConfig config;
  private final int layer;
  private final Weight queryGain; // (1, s), or null
  private final Weight keyGain;

  private Normalization queryNorm;
  private Normalization keyNorm;

  SelfAttention(Workspace space, int layer) {
    BlockTensors names = ModelTensors.layer(layer);
    this.space = space;
    this.config = space.config;
    this.layer = layer;
    this.queryGain = space.weight(ModelTensors.gain(names.queryNorm()));
    this.keyGain = space.weight(ModelTensors.gain(names.keyNorm()));
  }

  @Override
  public void forward(AttentionOps attention, Tensor qkv, Tensor output) {
    if (queryGain != null) {
      queryNorm = normalize("queries", queryGain, queries(qkv));
      keyNorm = normalize("keys", keyGain, keys(qkv));
    }
    rotate(attention, qkv, /* inverse= */ false);
    attention.forward(layer, qkv, output);
  }

  @Override
  public void backward(
      AttentionOps attention, Tensor qkv, Tensor output, Tensor gradOutput, Tensor gradQkv) {
    attention.backward(layer, qkv, gradOutput, gradQkv);
    rotate(attention, gradQkv, /* inverse= */ true);
    if (queryGain != null) {
      space.backend.headNormBackward(queryNorm, queries(gradQkv));
      space.backend.headNormBackward(keyNorm, keys(gradQkv));
    }
  }

  private Normalization normalize(String name, Weight gain, Tensor heads) {
    Normalization norm =
        new Normalization(
            /* centered= */ false,
            config.norm().epsilon(),
            gain,
            null,
            space.saved(layer, name + ".normalized", heads.rows(), heads.columns()),
            space.saved(
                layer, name + ".inverse-rms", heads.rows(), heads.columns() / config.headWidth()));
    space.backend.headNorm(norm, heads);
    return norm;
  }

  private void rotate(AttentionOps attention, Tensor qkv, boolean inverse) {
    if (new AttentionOptions(config).rotates(layer)) {
      int heads = config.heads() + config.keyValueHeads();
      attention.rotate(layer, qkv.columns(0, heads * config.rotaryWidth()), inverse);
    }
  }

  private Tensor queries(Tensor qkv) {
    return qkv.columns(0, config.attentionWidth());
  }

  private Tensor keys(Tensor qkv) {
    return qkv.columns(config.attentionWidth(), config.keyValueHeads() * config.headWidth());
  }
}
