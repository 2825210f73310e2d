package io.tributary.training.pretrained;

import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.pretrained.formats.SourceFiles;
import io.tributary.training.pretrained.formats.TensorFile;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.DoubleStream;
import org.jspecify.annotations.NullMarked;

/**
 * Finds tokens that pretraining never saw. All such tokens get the same gradients, so their rows
 * end up nearly equal, and no adapter in the blocks can make the model prefer one of them.
 */
@NullMarked
public final class UnlearnedTokens {

  /**
   * Two rows are alike below this share of the rows' usual distance from their mean. The end of a
   * turn has 0.02 in SmolLM2-135M and 0.19 in its Instruct model; a word has about 1.
   */
  private static final double ALIKE = 0.1;

  private static final int BLOCK_ROWS = 256;

  private UnlearnedTokens() {}

  /** Those candidates whose row nearly equals another token's, in the embedding or in the head. */
  public static List<Integer> among(List<Integer> candidates, TransformerConfig model) {
    if (candidates.isEmpty()) {
      return List.of();
    }
    Set<Integer> found = new TreeSet<>();
    try (TensorFile file = SourceFiles.packedIn(BaseFiles.locate(model.base())).tensors()) {
      file.tensors()
          .forEach((name, tensor) -> {
            // By shape, because each architecture has its own names.
            if (tensor.type().readable()
                && tensor.shape().size() == 2
                && tensor.shape().get(0) == model.vocabularySize()) {
              found.addAll(
                  withTwin(
                      candidates,
                      file,
                      name,
                      model.vocabularySize(),
                      Math.toIntExact(tensor.shape().get(1))));
            }
          });
    }
    return List.copyOf(found);
  }

  private static List<Integer> withTwin(
      List<Integer> ids, TensorFile file, String name, int rows, int width) {
    double bound = ALIKE * ALIKE * variance(file, name, rows, width);
    Map<Integer, float[]> open = new HashMap<>();
    ids.forEach(id -> open.put(id, row(file, name, id, width)));
    float[] block = new float[BLOCK_ROWS * width];
    for (int first = 0; first < rows && !open.isEmpty(); first += BLOCK_ROWS) {
      int count = Math.min(BLOCK_ROWS, rows - first);
      file.readValues(name, (long) first * width, block, count * width);
      for (int i = 0; i < count; i++) {
        int other = first + i;
        int offset = i * width;
        open.entrySet()
            .removeIf(
                own -> own.getKey() != other && isWithin(bound, own.getValue(), block, offset));
      }
    }
    return ids.stream().filter(id -> !open.containsKey(id)).toList();
  }

  private static boolean isWithin(double squaredDistance, float[] row, float[] block, int offset) {
    double sum = 0;
    for (int i = 0; i < row.length && sum <= squaredDistance; i++) {
      double difference = row[i] - block[offset + i];
      sum += difference * difference;
    }
    return sum <= squaredDistance;
  }

  /** The mean squared distance of evenly spaced rows from their mean. */
  private static double variance(TensorFile file, String name, int rows, int width) {
    int count = Math.min(rows, BLOCK_ROWS);
    double[] mean = new double[width];
    double squares = 0;
    for (int at = 0; at < count; at++) {
      float[] row = row(file, name, at * rows / count, width);
      for (int i = 0; i < width; i++) {
        mean[i] += (double) row[i] / count;
        squares += (double) row[i] * row[i] / count;
      }
    }
    return squares - DoubleStream.of(mean).map(value -> value * value).sum();
  }

  private static float[] row(TensorFile file, String name, int id, int width) {
    float[] row = new float[width];
    file.readValues(name, (long) id * width, row, width);
    return row;
  }
}
