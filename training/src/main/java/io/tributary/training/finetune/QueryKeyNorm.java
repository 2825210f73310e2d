package io.tributary.training.finetune;

import io.tributary.common.model.BlockTensors;
import io.tributary.common.model.ModelTensors;

/**
 * Qwen3's RMSNorm of each head of queries and keys, before they are turned. In other families it
 * does nothing.
 */
final class QueryKeyNorm {
  private final Workspace space;
  private final int layer;
  private final int size;
  private final int heads; // of queries, then of keys
  private final Workspace.Weight queryGain;
  private final Workspace.Weight keyGain;
  private Matrix normalized;
  private float[] inverseRoots;

  QueryKeyNorm(Workspace space, int layer) {
    BlockTensors names = ModelTensors.layer(layer);
    this.space = space;
    this.layer = layer;
    this.size = space.config.headWidth();
    this.heads = space.config.heads() + space.config.keyValueHeads();
    this.queryGain = space.weight(ModelTensors.gain(names.queryNorm()));
    this.keyGain = space.weight(ModelTensors.gain(names.keyNorm()));
  }

  /** In place; x has all queries, then the keys, then the values. */
  void forward(Matrix x) {
    if (queryGain == null) {
      return;
    }
    normalized = space.saved(layer, "heads.normalized", x.rows, heads * size);
    inverseRoots = new float[heads * x.rows];
    float[] values = new float[size];
    for (int head = 0; head < heads; head++) {
      Matrix own = x.columns(head * size, size);
      Matrix kept = normalized.columns(head * size, size);
      float[] gains = gain(head).value().row(0);
      for (int row = 0; row < x.rows; row++) {
        own.get(row, values);
        float inverseRoot =
            (float)
                (1
                    / Math.sqrt(
                        Vectors.dot(values, values, size) / size + space.config.norm().epsilon()));
        inverseRoots[head * x.rows + row] = inverseRoot;
        Vectors.shiftAndScale(values, 0, inverseRoot, size);
        kept.put(row, values);
        Vectors.multiply(values, gains, size);
        own.put(row, values);
      }
    }
  }

  /** Turns the gradient of the result into that of x, in place, as {@link Norm} does. */
  void backward(Matrix gradient) {
    if (queryGain == null) {
      return;
    }
    float[] g = new float[size];
    float[] n = new float[size];
    for (int head = 0; head < heads; head++) {
      Matrix own = gradient.columns(head * size, size);
      Matrix kept = normalized.columns(head * size, size);
      float[] gains = gain(head).value().row(0);
      float[] byGains = new float[size];
      for (int row = 0; row < gradient.rows; row++) {
        own.get(row, g);
        kept.get(row, n);
        Vectors.addProducts(byGains, g, n);
        Vectors.multiply(g, gains, size);
        Vectors.addScaled(g, -Vectors.dot(g, n, size) / size, n);
        Vectors.shiftAndScale(g, 0, inverseRoots[head * gradient.rows + row], size);
        own.put(row, g);
      }
      Matrix sum = gain(head).gradient();
      if (sum != null) {
        Vectors.add(byGains, sum.row(0));
        sum.put(0, byGains);
      }
    }
  }

  private Workspace.Weight gain(int head) {
    return head < space.config.heads() ? queryGain : keyGain;
  }
}
