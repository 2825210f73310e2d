package io.tributary.common.scores;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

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

  /**
   * Writes a value with its interval, if it has one.
   *
   * @param start of a number's format: {@code %.}, or {@code %+.} for a difference
   */
  public static String text(String start, double value, @Nullable Interval interval) {
    double size = interval == null ? Math.abs(value) : interval.upper() - interval.lower();
    // A narrow interval gets more decimals, so that its ends differ.
    int decimals = size == 0 ? 3 : (int) Math.max(3, Math.min(9, 1 - Math.floor(Math.log10(size))));
    String number = start + decimals + "f";
    return interval == null
        ? String.format(Locale.ROOT, number, value)
        : String.format(
            Locale.ROOT,
            number + " (" + number + " to " + number + ")",
            value,
            interval.lower(),
            interval.upper());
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
