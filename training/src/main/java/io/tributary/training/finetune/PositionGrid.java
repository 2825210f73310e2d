package io.tributary.training.finetune;

import io.tributary.common.model.Patches;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * DINOv2 stores positions for large images, and interpolates them to the grid of the image at hand.
 * That is a linear map, so one matrix serves the forward and the backward pass.
 */
@NullMarked
final class PositionGrid {
  /** The parameter of Keys's cubic kernel that PyTorch's bicubic interpolation has. */
  private static final double A = -0.75;

  private PositionGrid() {}

  /** The matrix (tokens, stored positions), row by row; empty if the two grids are equal. */
  static Optional<float[]> interpolation(Patches patches) {
    int stored = patches.storedPositions();
    int side = (int) Math.round(Math.sqrt(stored - 1));
    if (!patches.dinov2() || (patches.rows() == side && patches.columns() == side)) {
      return Optional.empty();
    }
    float[] matrix = new float[Math.multiplyExact(patches.tokens(), stored)];
    matrix[0] = 1; // the class token's position
    for (int patch = 0; patch < patches.count(); patch++) {
      double[] ofRows = weights(patch / patches.columns(), patches.rows(), side);
      double[] ofColumns = weights(patch % patches.columns(), patches.columns(), side);
      for (int from = 0; from < side * side; from++) {
        matrix[(1 + patch) * stored + 1 + from] =
            (float) (ofRows[from / side] * ofColumns[from % side]);
      }
    }
    return Optional.of(matrix);
  }

  /** The weight of each stored index for one new index. Beyond the border, the border repeats. */
  private static double[] weights(int index, int count, int stored) {
    double centre = (index + 0.5) * stored / count - 0.5;
    double[] weights = new double[stored];
    for (int at = (int) Math.floor(centre) - 1; at <= Math.floor(centre) + 2; at++) {
      double x = Math.abs(at - centre);
      weights[Math.max(0, Math.min(stored - 1, at))] +=
          x <= 1 ? ((A + 2) * x - (A + 3)) * x * x + 1 : A * (((x - 5) * x + 8) * x - 4);
    }
    return weights;
  }
}
