package io.tributary.client.process;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;

/**
 * What {@link TrialSteps} gave.
 *
 * @param byName a sketch of each tensor's update, and each model's loss
 */
record TrialNumbers(Map<String, List<Double>> byName) {
  /** Leaves room for TF32, whose 10 bits NVIDIA's libraries may use in place of float32's 23. */
  static final double TOLERANCE = 1e-2;

  private static final int PROJECTIONS = 6;

  /**
   * Those of DL4J on a CPU. They are recorded because a build for CUDA has no backend for the CPU.
   * {@code TrialStepsTest} computes them again in every build.
   */
  static TrialNumbers ofCpu() throws IOException {
    try (InputStream recorded = TrialNumbers.class.getResourceAsStream("trial-on-cpu.json")) {
      return Json.MAPPER.readValue(recorded, TrialNumbers.class);
    }
  }

  /** Fixed random projections: they keep distances roughly, and every value counts in each. */
  static List<Double> sketch(float[] values) {
    Random random = new Random(4);
    double[] sums = new double[PROJECTIONS];
    for (float value : values) {
      Arrays.setAll(sums, i -> sums[i] + value * random.nextGaussian());
    }
    return Arrays.stream(sums).boxed().toList();
  }

  /**
   * The largest relative difference from the CPU's numbers.
   *
   * @throws UserErrorException naming the first that is too far off
   */
  double differenceFrom(TrialNumbers cpu) {
    double worst = 0;
    for (Map.Entry<String, List<Double>> entry : cpu.byName.entrySet()) {
      List<Double> found = byName.get(entry.getKey());
      double difference = 0;
      double norm = 0;
      for (int i = 0; i < found.size(); i++) {
        difference = Math.hypot(difference, found.get(i) - entry.getValue().get(i));
        norm = Math.hypot(norm, entry.getValue().get(i));
      }
      worst = Math.max(worst, tolerated(entry.getKey(), difference / norm, TOLERANCE));
    }
    return worst;
  }

  /** Says how near they are to the CPU's, or throws as {@link #differenceFrom} does. */
  String verdict() throws IOException {
    return String.format(
        Locale.ROOT, "training steps within %.1e of the CPU's", differenceFrom(ofCpu()));
  }

  /** Returns a relative difference, and throws if it is too large or no number. */
  static double tolerated(String what, double difference, double tolerance) {
    if (Double.isNaN(difference) || difference > tolerance) {
      throw failed(
          String.format(
              Locale.ROOT,
              "it computes wrongly: %s differs from the CPU's by %.1e of its norm, and %.0e is allowed",
              what,
              difference,
              tolerance));
    }
    return difference;
  }
}
