package io.tributary.training.finetune;

import io.tributary.training.samediff.HostTransfer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.linalg.api.ndarray.INDArray;
import org.nd4j.linalg.api.ops.DynamicCustomOp;
import org.nd4j.linalg.factory.Nd4j;

/**
 * Products on any backend of ND4J, for CUDA. Frozen weights stay on the device, and activations are
 * copied for each large product.
 */
final class DeviceProducts implements Products {
  private final Map<Matrix, INDArray> kept = new HashMap<>();

  @Override
  public void frozen(Matrix weights) {
    kept.computeIfAbsent(weights, DeviceProducts::upload);
  }

  @Override
  public void large(Matrix a, Matrix b, Turn turn, float scale, boolean adds, Matrix c) {
    float[] values = new float[c.rows * c.columns];
    try (INDArray first = upload(a);
        INDArray changing = kept.containsKey(b) ? null : upload(b);
        INDArray product = Nd4j.create(DataType.FLOAT, c.rows, c.columns)) {
      Nd4j.exec(
          DynamicCustomOp.builder("matmul")
              .addInputs(first, kept.getOrDefault(b, changing))
              .addOutputs(product)
              .addIntegerArguments(turn == Turn.FIRST ? 1 : 0, turn == Turn.SECOND ? 1 : 0, 0)
              .build());
      HostTransfer.download(product, values);
    }
    for (int row = 0; row < c.rows; row++) {
      float[] sum = adds ? c.row(row) : new float[c.columns];
      Vectors.addScaled(
          sum, scale, Arrays.copyOfRange(values, row * c.columns, (row + 1) * c.columns));
      c.put(row, sum);
    }
  }

  private static INDArray upload(Matrix matrix) {
    float[] values = new float[matrix.rows * matrix.columns];
    matrix.getAll(values);
    INDArray array = Nd4j.create(DataType.FLOAT, matrix.rows, matrix.columns);
    HostTransfer.upload(values, array);
    return array;
  }

  /** In Java: the way to the device takes longer than these. */
  @Override
  public void small(Matrix a, Matrix b, Turn turn, float scale, boolean adds, Matrix c) {
    float[][] left = turn == Turn.FIRST ? a.toColumns() : a.toRows();
    float[][] right = turn == Turn.SECOND ? b.toColumns() : b.toRows();
    for (int row = 0; row < c.rows; row++) {
      float[] sum = adds ? c.row(row) : new float[c.columns];
      for (int k = 0; k < right.length; k++) {
        Vectors.addScaled(sum, scale * left[row][k], right[k]);
      }
      c.put(row, sum);
    }
  }

  @Override
  public void close() {
    kept.values().forEach(INDArray::close);
    kept.clear();
  }
}
