package io.tributary.common.head;

import io.tributary.common.analysis.Cholesky;
import java.io.IOException;
import java.util.Arrays;
import org.apache.commons.math3.linear.EigenDecomposition;
import org.apache.commons.math3.linear.MatrixUtils;
import org.apache.commons.math3.linear.RealMatrix;

/**
 * The vectors' mean, scale and main axes, from a census. The solver works on <em>standardized</em>
 * vectors, which are centred and have a mean square of 1, so one range of ridges fits any encoder.
 *
 * <p>The axes only speed the solver up. They are a Nyström approximation of the covariance
 * (Frangella, Tropp and Udell, "Randomized Nyström preconditioning", 2023).
 */
final class FeatureSpace {
  /** Added to every variance, so that rounding leaves the covariance positive definite. */
  private static final double LEAST_VARIANCE = 1e-4;

  private final HeadShape shape;
  private final float[] mean; // zeros without a bias, which would have to make up for it
  private final float[][] axes;
  private final float[] variances;
  private double scale = 1;
  private double restVariance = 1;

  FeatureSpace(HeadShape shape) {
    this.shape = shape;
    this.mean = new float[shape.width()];
    this.axes = new float[HeadSums.directionCount(shape)][shape.width()];
    this.variances = new float[axes.length];
  }

  void store(StoredFields fields) throws IOException {
    scale = fields.real(scale);
    restVariance = fields.real(restVariance);
    fields.floats(mean);
    fields.floats(variances);
    for (float[] axis : axes) {
      fields.floats(axis);
    }
  }

  void measure(HeadSums census) {
    int width = shape.width();
    double[] centre =
        Arrays.stream(census.rows[axes.length], 0, width)
            .map(sum -> sum / census.records)
            .toArray();
    double meanSquare = census.squares / census.records / width;
    double variance =
        meanSquare - Arrays.stream(centre).reduce(0, (sum, each) -> sum + each * each) / width;
    scale = variance > 1e-6 * meanSquare ? Math.sqrt(variance) : 1; // else all vectors are equal
    if (!shape.hasBias()) {
      Arrays.fill(centre, 0);
    }
    float[][] directions = HeadSums.directions(shape);
    double[][] sketch = new double[width][axes.length]; // the covariance times the directions
    for (int i = 0; i < width; i++) {
      mean[i] = (float) centre[i];
      for (int j = 0; j < axes.length; j++) {
        double centred = census.rows[j][i] - centre[i] * census.rows[j][width];
        sketch[i][j] = centred / census.records / scale / scale + LEAST_VARIANCE * directions[j][i];
      }
    }
    double explained = findAxes(sketch, directions);
    restVariance =
        Math.max(
            LEAST_VARIANCE,
            (shape.hasBias() ? variance : meanSquare) / scale / scale - explained / width);
  }

  /** Returns the sum of their variances. */
  private double findAxes(double[][] sketch, float[][] directions) {
    double[] core = new double[Cholesky.entries(axes.length)];
    for (int j = 0; j < axes.length; j++) {
      for (int k = 0; k <= j; k++) {
        for (int i = 0; i < sketch.length; i++) {
          core[Cholesky.entries(j) + k] += directions[j][i] * sketch[i][k];
        }
      }
    }
    Cholesky factor = new Cholesky(axes.length, core);
    RealMatrix root =
        MatrixUtils.createRealMatrix(
            Arrays.stream(sketch)
                .map(row -> Arrays.copyOf(factor.whiten(row), axes.length))
                .toArray(double[][]::new));
    EigenDecomposition eigen = new EigenDecomposition(root.transpose().multiply(root));
    double explained = 0;
    for (int j = 0; j < axes.length; j++) {
      variances[j] = (float) Math.max(LEAST_VARIANCE, eigen.getRealEigenvalue(j));
      explained += variances[j];
      double[] axis = root.operate(eigen.getEigenvector(j).toArray());
      for (int i = 0; i < axis.length; i++) {
        axes[j][i] = (float) (axis[i] / Math.sqrt(variances[j]));
      }
    }
    return explained;
  }

  /** Returns the head that gives the same logits on standardized vectors. */
  Coefficients standardized(Coefficients head) {
    return head.mapRows((output, row) -> {
      float[] result = Dense.times(scale, row);
      result[mean.length] = (float) (row[mean.length] + Dense.dot(row, mean));
      return result;
    });
  }

  /** The reverse. */
  Coefficients raw(Coefficients head) {
    return head.mapRows((output, row) -> {
      float[] result = Dense.times(1 / scale, row);
      result[mean.length] = (float) (row[mean.length] - Dense.dot(result, mean));
      return result;
    });
  }

  /** Returns the gradient with respect to the standardized head. */
  Coefficients gradient(HeadSums sums) {
    return Coefficients.ofRows(
        shape,
        output -> {
          double[] sum = sums.rowOf(output);
          float[] row = Arrays.copyOf(standardizedSum(sum), sum.length);
          row[mean.length] = shape.hasBias() ? (float) sum[mean.length] : 0;
          return row;
        });
  }

  /** Turns one of the {@link HeadSums#rows} into the same sum of standardized vectors. */
  float[] standardizedSum(double[] row) {
    float[] sum = new float[mean.length];
    for (int i = 0; i < mean.length; i++) {
      sum[i] = (float) ((row[i] - row[mean.length] * mean[i]) / scale);
    }
    return sum;
  }

  /** Multiplies one output's weights by the inverse of {@code curvature · covariance + ridge}. */
  float[] divide(float[] weights, double curvature, double ridge) {
    double rest = curvature * restVariance + ridge;
    float[] result = Dense.times(1 / rest, weights);
    for (int j = 0; j < axes.length; j++) {
      Dense.add(
          result,
          (1 / (rest + curvature * variances[j]) - 1 / rest) * Dense.dot(axes[j], weights),
          axes[j]);
    }
    return result;
  }
}
