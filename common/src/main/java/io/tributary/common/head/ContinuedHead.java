package io.tributary.common.head;

import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;

/**
 * The head that a job continues. The solver finds a change to it, so the ridge pulls towards it.
 */
final class ContinuedHead {
  private final HeadShape shape;
  private final float[] centre;
  private float[] offsets;
  private Coefficients start;

  ContinuedHead(HeadShape shape) {
    this.shape = shape;
    this.centre = new float[shape.width()];
    this.offsets = new float[shape.outputs()];
    this.start = Coefficients.zeros(shape);
  }

  void store(StoredFields fields) throws IOException {
    fields.floats(centre);
    fields.floats(offsets);
    start = fields.vector(start);
  }

  Coefficients start() {
    return start;
  }

  void begin(Coefficients head, HeadSums census, float[] counts) {
    start = head;
    offsets = ClassOffsets.of(counts, ClassOffsets.added(head), 0, ClassOffsets.ENOUGH_RECORDS);
    for (int i = 0; i < centre.length; i++) {
      centre[i] = (float) (census.rows[census.rows.length - 1][i] / census.records);
    }
  }

  List<Float> offsets() {
    return ClassOffsets.listed(offsets);
  }

  Standardization standardization() {
    return new Standardization(shape, centre.clone(), 1);
  }

  /**
   * Gives the absent classes their old rows. More data sharpens a softmax, so these grow as much as
   * the other old rows did, or they would lose to them.
   */
  Coefficients finished(Coefficients solved) {
    double growth = shape.loss() == HeadShape.Loss.SOFTMAX ? growth(solved) : 0;
    IntFunction<float[]> grown = start.plus(growth, start.centred()).rows();
    return solved.mapRows((output, row) -> isAbsent(output) ? grown.apply(output) : row);
  }

  private boolean isAbsent(int output) {
    return offsets[output] == ClassOffsets.ABSENT;
  }

  private double growth(Coefficients solved) {
    BitSet added = ClassOffsets.added(start);
    IntPredicate renewed = output -> !isAbsent(output) && !added.get(output);
    float[] mean = start.meanRow(renewed);
    Coefficients before =
        start.mapRows((output, row) -> {
          float[] weights =
              renewed.test(output) ? Dense.plus(row, -1, mean) : new float[row.length];
          weights[shape.width()] = 0;
          return weights;
        });
    double squares = before.dot(before);
    return squares == 0 ? 0 : Math.max(0, Math.min(1, before.dot(solved) / squares - 1));
  }
}
