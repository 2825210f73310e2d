package io.tributary.common.head;

import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;

/** What a noisy census tells of each class, and how far a continued head may change its row. */
final class NoisyClasses {
  /** A count below so many deviations of its noise may be none. */
  private static final double DEVIATIONS = 2;

  private final float[] counts;
  private final float[] offsets;
  private final float[] rates;
  private double noise;
  private double records; // 0 before the census, and once a further site has joined

  NoisyClasses(int outputs) {
    this.counts = new float[outputs];
    this.offsets = new float[outputs];
    this.rates = new float[outputs];
    Arrays.fill(rates, 1);
  }

  void store(StoredFields fields) throws IOException {
    noise = fields.real(noise);
    records = fields.real(records);
    for (float[] values : List.of(counts, offsets, rates)) {
      fields.floats(values);
    }
  }

  /** Takes the classes' shares of so many records, and the deviation of a share. */
  void count(double[] shares, double deviation, double total) {
    records = total;
    noise = deviation * total;
    for (int i = 0; i < counts.length; i++) {
      counts[i] = (float) (shares[i] * total);
    }
  }

  void observe(NoisyHeadSums sums) {
    records = sums.records() > 1.001 * records ? 0 : records;
  }

  /** Returns the classes that may have no record, while the census covers all sites. */
  Optional<BitSet> unseen() {
    BitSet unseen = new BitSet();
    for (int i = 0; i < counts.length; i++) {
      unseen.set(i, counts[i] < DEVIATIONS * noise);
    }
    return records > 0 ? Optional.of(unseen) : Optional.empty();
  }

  /**
   * The fewer records a known class shows, the less it moves. An added class has nothing to lose.
   */
  void protectAllBut(BitSet added) {
    float[] least = new float[counts.length];
    for (int i = 0; i < counts.length; i++) {
      least[i] = (float) Math.max(noise / 10, counts[i] - noise);
    }
    float[] found =
        ClassOffsets.of(
            least, added, noise, Math.max(ClassOffsets.ENOUGH_RECORDS, 2 * DEVIATIONS * noise));
    for (int i = 0; i < counts.length; i++) {
      offsets[i] = found[i];
      rates[i] = added.get(i) ? 2 : (float) StrictMath.exp(found[i]);
    }
  }

  List<Float> offsets() {
    return ClassOffsets.listed(offsets);
  }

  /** Returns the factor of a row's steps. */
  float rate(int output) {
    return rates[output];
  }
}
