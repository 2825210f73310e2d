package io.tributary.common.scores;

import java.util.List;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * The AUC of one class against the rest, with what DeLong's variance needs.
 *
 * @param doubt how far the order within bins could move it
 */
record Auc(double value, double doubt, Side cases, Side controls) {
  /** An AUC is withheld if the order within bins could move it by more. */
  private static final double MAX_DOUBT = 0.05;

  /**
   * The examples of the class, or the others.
   *
   * @param squares summed over them: how far the AUC of that one example lies from the whole's
   */
  record Side(double count, double squares) {
    /** What they add to the variance. One example tells none, and gets the largest. */
    double variance(double auc) {
      return count < 2 ? auc * (1 - auc) : squares / count / (count - 1);
    }
  }

  /** The mean over classes; null if there is none, or if it cannot be told. */
  static @Nullable Double mean(List<Auc> all) {
    return all.isEmpty() || average(all, Auc::doubt) > MAX_DOUBT ? null : average(all, Auc::value);
  }

  /**
   * DeLong's interval. Where the examples do not tell the variance, it takes the largest that an
   * AUC can have: that of a share in the smaller class.
   */
  private Interval interval() {
    double fewer = Math.min(cases.count, controls.count);
    return fewer < RareClass.MIN_CASES || value == 0 || value == 1
        ? Interval.wilson(value, fewer)
        : Interval.around(value, Math.sqrt(cases.variance(value) + controls.variance(value)));
  }

  /** An interval of the {@link #mean} that is as wide as if all classes erred together. */
  static @Nullable Interval meanOfIntervals(List<Auc> all) {
    return mean(all) == null
        ? null
        : new Interval(
            average(all, auc -> auc.interval().lower()),
            average(all, auc -> auc.interval().upper()));
  }

  /** A narrower one, by a bound on the mean's variance. */
  static @Nullable Interval meanInterval(List<Auc> all) {
    Double mean = mean(all);
    if (mean == null || all.size() == 1) {
      return meanOfIntervals(all);
    }
    // No two classes share a case, so their cases' errors average out. Their controls' need not.
    double inverseCount =
        Math.min(
            average(all, auc -> 1 / Math.min(auc.cases.count, auc.controls.count)),
            average(all, auc -> 1 / auc.cases.count / all.size() + 1 / auc.controls.count));
    if (inverseCount > 1.0 / RareClass.MIN_CASES || mean == 0 || mean == 1) {
      return Interval.wilson(mean, 1 / inverseCount);
    }
    double allTogether =
        average(all, auc -> Math.sqrt(auc.cases.variance(mean) + auc.controls.variance(mean)));
    double casesApart =
        Math.sqrt(average(all, auc -> auc.cases.variance(mean)) / all.size())
            + average(all, auc -> Math.sqrt(auc.controls.variance(mean)));
    double error = Math.min(allTogether, casesApart);
    // A mean near 1 is skewed, so it gets the interval of a share with that error.
    return error == 0
        ? Interval.around(mean, error)
        : Interval.wilson(mean, mean * (1 - mean) / (error * error));
  }

  private static double average(List<Auc> all, ToDoubleFunction<Auc> of) {
    return all.stream().mapToDouble(of).average().orElseThrow();
  }
}
