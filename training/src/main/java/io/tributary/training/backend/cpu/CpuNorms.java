package io.tributary.training.backend.cpu;

import io.tributary.training.backend.Normalization;
import io.tributary.training.backend.Weight;
import io.tributary.training.engine.ComputeThreads;

/** LayerNorm and RMSNorm of the CPU back end, a row at a time. */
final class CpuNorms {
  private CpuNorms() {}

  static void forward(Normalization norm, Matrix input, Matrix output) {
    int width = input.columns;
    Matrix normalized = (Matrix) norm.normalized();
    float[] inverseRms = new float[input.rows];
    float[] gains = values(norm.gain());
    float[] biases = norm.bias() == null ? new float[width] : values(norm.bias());
    ComputeThreads.splitRows(
        input.rows,
        width,
        (from, to) -> {
          float[] values = new float[width];
          for (int row = from; row < to; row++) {
            input.get(row, values);
            Vectors.shiftAndScale(values, mean(norm, values), 1, width);
            inverseRms[row] = inverseRms(norm, values);
            Vectors.shiftAndScale(values, 0, inverseRms[row], width);
            normalized.put(row, values);
            Vectors.multiply(values, gains, width);
            Vectors.add(values, biases);
            output.put(row, values);
          }
        });
    ((Matrix) norm.inverseRms()).putAll(inverseRms);
  }

  /** With n the normalized row and g its gradient: inverseRms · (g − mean(g) − n · mean(g · n)). */
  static void backward(Normalization norm, Matrix gradient) {
    int width = gradient.columns;
    Matrix normalized = (Matrix) norm.normalized();
    ComputeThreads.splitRows(
        width, gradient.rows, (from, to) -> addWeightGradients(norm, gradient, from, to - from));
    float[] gains = values(norm.gain());
    float[] inverseRms = new float[gradient.rows];
    ((Matrix) norm.inverseRms()).getAll(inverseRms);
    ComputeThreads.splitRows(
        gradient.rows,
        width,
        (from, to) -> {
          float[] g = new float[width];
          float[] n = new float[width];
          for (int row = from; row < to; row++) {
            gradient.get(row, g);
            normalized.get(row, n);
            Vectors.multiply(g, gains, width);
            float mean = mean(norm, g);
            Vectors.addScaled(g, -Vectors.dot(g, n, width) / width, n);
            Vectors.shiftAndScale(g, mean, inverseRms[row], width);
            gradient.put(row, g);
          }
        });
  }

  /** Each column is summed in the order of the rows, so any thread may take it. */
  private static void addWeightGradients(
      Normalization norm, Matrix gradient, int first, int count) {
    Matrix own = gradient.columns(first, count);
    if (norm.bias() != null && norm.bias().gradient() instanceof Matrix gradBias) {
      gradBias.columns(first, count).add(own);
    }
    if (norm.gain().gradient() instanceof Matrix gradGain) {
      Matrix normalized = ((Matrix) norm.normalized()).columns(first, count);
      float[] sum = gradGain.columns(first, count).row(0);
      float[] g = new float[count];
      float[] n = new float[count];
      for (int row = 0; row < own.rows; row++) {
        own.get(row, g);
        normalized.get(row, n);
        Vectors.addProducts(sum, g, n);
      }
      gradGain.columns(first, count).put(0, sum);
    }
  }

  static void forwardByHead(Normalization norm, Matrix heads) {
    float[] gains = values(norm.gain());
    int size = gains.length;
    int count = heads.columns / size;
    float[] inverseRms = new float[heads.rows * count];
    float[] values = new float[size];
    for (int head = 0; head < count; head++) {
      Matrix own = heads.columns(head * size, size);
      Matrix normalized = ((Matrix) norm.normalized()).columns(head * size, size);
      for (int row = 0; row < heads.rows; row++) {
        own.get(row, values);
        inverseRms[row * count + head] = inverseRms(norm, values);
        Vectors.shiftAndScale(values, 0, inverseRms[row * count + head], size);
        normalized.put(row, values);
        Vectors.multiply(values, gains, size);
        own.put(row, values);
      }
    }
    ((Matrix) norm.inverseRms()).putAll(inverseRms);
  }

  static void backwardByHead(Normalization norm, Matrix gradient) {
    float[] gains = values(norm.gain());
    int size = gains.length;
    int count = gradient.columns / size;
    float[] inverseRms = new float[gradient.rows * count];
    ((Matrix) norm.inverseRms()).getAll(inverseRms);
    float[] g = new float[size];
    float[] n = new float[size];
    for (int head = 0; head < count; head++) {
      Matrix own = gradient.columns(head * size, size);
      Matrix normalized = ((Matrix) norm.normalized()).columns(head * size, size);
      float[] gradGains = new float[size];
      for (int row = 0; row < gradient.rows; row++) {
        own.get(row, g);
        normalized.get(row, n);
        Vectors.addProducts(gradGains, g, n);
        Vectors.multiply(g, gains, size);
        Vectors.addScaled(g, -Vectors.dot(g, n, size) / size, n);
        Vectors.shiftAndScale(g, 0, inverseRms[row * count + head], size);
        own.put(row, g);
      }
      if (norm.gain().gradient() instanceof Matrix sum) {
        Vectors.add(gradGains, sum.row(0));
        sum.put(0, gradGains);
      }
    }
  }

  private static float[] values(Weight vector) {
    return ((Matrix) vector.value()).row(0);
  }

  private static float mean(Normalization norm, float[] values) {
    return norm.centered() ? (float) (Vectors.sum(values, values.length) / values.length) : 0;
  }

  private static float inverseRms(Normalization norm, float[] values) {
    float meanSquare = Vectors.dot(values, values, values.length) / values.length;
    return (float) (1 / Math.sqrt(meanSquare + norm.epsilon()));
  }
}
