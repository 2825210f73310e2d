package io.tributary.common.head;

import java.util.BitSet;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Offsets that sites add to a continued head's logits while they compute their sums. Without them,
 * the head would learn that a class with few new records hardly occurs (Menon et al., "Long-tail
 * learning via logit adjustment", 2021).
 */
final class ClassOffsets {
  /** It takes a class out of the loss. */
  static final float ABSENT = -30;

  /** A class with so many records holds its own. */
  static final double ENOUGH_RECORDS = 20;

  private ClassOffsets() {}

  /** Returns the classes that were just added. Their rows are the mean of the others. */
  static BitSet added(Coefficients head) {
    float[] mean = head.meanRow(any -> true);
    IntFunction<float[]> rows = head.rows();
    double tiny = 1e-8 * head.dot(head) / head.shape.outputs();
    BitSet added = new BitSet();
    for (int output = 0; output < head.shape.outputs(); output++) {
      float[] apart = Dense.plus(rows.apply(output), -1, mean);
      added.set(output, head.shape.outputs() > 1 && Dense.dot(apart, apart) <= tiny);
    }
    return added;
  }

  /**
   * Counts each known class as if it had enough records, or as many as the median class above the
   * noise.
   */
  static float[] of(float[] counts, BitSet added, double noise, double enough) {
    double[] present =
        IntStream.range(0, counts.length)
            .mapToDouble(i -> counts[i])
            .filter(count -> count > noise)
            .sorted()
            .toArray();
    double full = present.length == 0 ? noise : Math.min(enough, present[(present.length - 1) / 2]);
    float[] offsets = new float[counts.length];
    for (int i = 0; i < counts.length; i++) {
      if (!added.get(i)) {
        offsets[i] =
            counts[i] <= 0 ? ABSENT : (float) Math.min(0, StrictMath.log(counts[i] / full));
      }
    }
    return offsets;
  }

  static List<Float> listed(float[] offsets) {
    return IntStream.range(0, offsets.length).mapToObj(i -> offsets[i]).toList();
  }
}
