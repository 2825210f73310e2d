package io.tributary.common.scores;

import java.util.Locale;

/** A 95 % confidence interval. */
public record Interval(double lower, double upper) {
  private static final double Z = 1.959963984540054;

  /** Wilson's score interval, without continuity correction. */
  public static Interval wilson(double share, double examples) {
    double added = Z * Z / examples;
    Interval rounded =
        around(
            (share + added / 2) / (1 + added),
            Math.sqrt((share * (1 - share) + added / 4) / examples) / (1 + added));
    return new Interval(share == 0 ? 0 : rounded.lower, share == 1 ? 1 : rounded.upper);
  }

  /**
   * Wilson's interval for as many independent answers as would give this variance (Kish's effective
   * sample size). That is at least the number of records, and at most that of their answers.
   */
  public static Interval ofClusters(double share, double variance, double records, double answers) {
    double effective = variance == 0 ? records : share * (1 - share) / variance;
    return wilson(share, Math.clamp(effective, records, Math.max(records, answers)));
  }

  /** The normal interval. */
  static Interval normal(double centre, double standardError) {
    return new Interval(centre - Z * standardError, centre + Z * standardError);
  }

  /** The same of a share, cut at 0 and 1. */
  static Interval around(double centre, double standardError) {
    Interval whole = normal(centre, standardError);
    return new Interval(Math.max(0, whole.lower), Math.min(1, whole.upper));
  }

  @Override
  public String toString() {
    return String.format(Locale.ROOT, "%.3f to %.3f", lower, upper);
  }
}
