package io.tributary.training.backend.cpu;

import io.tributary.common.head.HeadShape;
import io.tributary.common.head.HeadSums;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.Transpose;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.kernels.Simd;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/** The logits and sums of a head with many outputs, by float32 matmuls on all threads. */
public final class HeadMatmuls implements AutoCloseable {
  /** With fewer outputs, fetching a vector costs more than multiplying it in float64. */
  private static final int MIN_OUTPUTS = 16;

  private static final int ROWS = 512;

  /** After so many blocks the sums move to float64, so that their error does not grow. */
  private static final int BLOCKS_IN_FLOAT = 16;

  private final Matmuls matmuls = Matmuls.open();
  private final HeadShape shape;
  private final Matrix head;
  private final Matrix inputs;
  private final Matrix slopes; // at first the logits
  private final Matrix curvatures;
  private final Matrix bySlope;
  private final Matrix byCurvature;
  private final float[][] targets = new float[ROWS][];
  private final float[] weights = new float[ROWS];
  private int rows;
  private int blocks;

  public static boolean serve(HeadShape shape) {
    return shape.outputs() >= MIN_OUTPUTS && (Processor.hasOneDnn() || !BackendKind.builtForCuda());
  }

  public HeadMatmuls(HeadShape shape, float[] coefficients) {
    int columns = shape.width() + 1;
    this.shape = shape;
    this.head = Matrix.allocate(shape.outputs(), columns);
    this.inputs = Matrix.allocate(ROWS, columns);
    this.slopes = Matrix.allocate(ROWS, shape.outputs());
    this.curvatures = Matrix.allocate(ROWS, shape.outputs());
    this.bySlope = Matrix.allocate(shape.outputs(), columns);
    this.byCurvature = Matrix.allocate(shape.outputs(), shape.isLarge() ? 1 : columns);
    head.putAll(coefficients);
    inputs.columns(shape.width(), 1).fill(new float[] {1});
  }

  public List<float[]> logits(List<float[]> vectors) {
    List<float[]> all = new ArrayList<>();
    for (int first = 0; first < vectors.size(); first += ROWS) {
      int count = Math.min(ROWS, vectors.size() - first);
      for (int row = 0; row < count; row++) {
        inputs.columns(0, shape.width()).put(row, vectors.get(first + row));
      }
      Collections.addAll(all, logits(count).toRows());
    }
    return all;
  }

  private Matrix logits(int count) {
    Matrix logits = slopes.rows(0, count);
    matmuls.large(inputs.rows(0, count), head, Transpose.SECOND, 1, false, logits);
    return logits;
  }

  /** Adds a record. Call {@link #finish} after the training records, and after the others. */
  public void add(HeadSums sums, boolean training, float[] vector, float[] wanted, double weight) {
    inputs.columns(0, shape.width()).put(rows, vector);
    targets[rows] = wanted;
    weights[rows++] = (float) weight;
    if (rows == ROWS) {
      addBlock(sums, training);
    }
    if (blocks == BLOCKS_IN_FLOAT) {
      finish(sums, training);
    }
  }

  public void finish(HeadSums sums, boolean training) {
    if (rows > 0) {
      addBlock(sums, training);
    }
    for (int output = 0; blocks > 0 && output < shape.outputs(); output++) {
      sums.addRows(output, bySlope.row(output), byCurvature.row(output));
    }
    blocks = 0;
  }

  private void addBlock(HeadSums sums, boolean training) {
    Matrix logits = logits(rows);
    double[] losses = new double[rows];
    ComputeThreads.splitRows(
        rows,
        shape.outputs(),
        (from, to) -> {
          float[] values = new float[shape.outputs()];
          float[] spare = new float[values.length];
          for (int row = from; row < to; row++) {
            logits.get(row, values);
            losses[row] = weights[row] * predict(values, targets[row], spare);
            differentiate(values, targets[row], weights[row], spare);
            slopes.put(row, values);
            curvatures.put(row, spare);
          }
        });
    sums.addLoss(training, rows, Arrays.stream(losses).sum());
    if (training) {
      Matrix vectors = inputs.rows(0, rows);
      Matrix last = vectors.columns(vectors.columns - byCurvature.columns, byCurvature.columns);
      matmuls.large(slopes.rows(0, rows), vectors, Transpose.FIRST, 1, blocks > 0, bySlope);
      matmuls.large(curvatures.rows(0, rows), last, Transpose.FIRST, 1, blocks > 0, byCurvature);
      blocks++;
    }
    rows = 0;
  }

  /** Turns logits into probabilities, and returns their loss. */
  private double predict(float[] logits, float[] wanted, float[] spare) {
    double loss = -Vectors.dot(logits, wanted, logits.length);
    if (shape.loss() == HeadShape.Loss.SOFTMAX) {
      return loss + Vectors.softmax(logits, 1, logits.length);
    }
    for (int i = 0; i < logits.length; i++) {
      spare[i] = Math.abs(logits[i]);
    }
    Simd.KERNELS.exp(spare, 0, -1, spare.length);
    double product = 1; // one logarithm for each label would cost as much as the matmuls
    for (int i = 0; i < logits.length; i++) {
      loss += logits[i] > 0 ? logits[i] : 0;
      product *= 1.0 + spare[i];
      if (product > 1e300) {
        loss += StrictMath.log(product);
        product = 1;
      }
    }
    Vectors.sigmoid(logits);
    return loss + StrictMath.log(product);
  }

  /** Turns probabilities into the slopes of the loss. */
  private static void differentiate(
      float[] values, float[] wanted, float weight, float[] curvature) {
    for (int i = 0; i < values.length; i++) {
      curvature[i] = weight * values[i] * (1 - values[i]);
      values[i] = weight * (values[i] - wanted[i]);
    }
  }

  @Override
  public void close() {
    List.of(head, inputs, slopes, curvatures, bySlope, byCurvature).forEach(Matrix::free);
  }
}
