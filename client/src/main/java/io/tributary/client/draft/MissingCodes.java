package io.tributary.client.draft;

import io.tributary.common.config.Word;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;

/** Finds the numbers, such as 999 and −9, that probably stand for a missing value. */
final class MissingCodes {
  private static final Pattern CODE = Pattern.compile("-1|-?([789]|9+[6-9]|88+|77+|666+|99+\\.9+)");
  private static final List<Double> LONG_CODES =
      List.of(-9999.0, -999.0, -99.0, 999.0, 9999.0, 99999.0);

  /** How many times as frequent as the average number a code amid the others must be. */
  private static final int SPIKE = 4;

  private MissingCodes() {}

  /**
   * The usual codes that lie apart from the rest, or are too frequent. Both arrays ascend. At least
   * two different numbers remain.
   */
  static List<Double> among(double[] numbers, double[] different) {
    int low = 0;
    int high = different.length - 1;
    for (int at = 0; at < high - 1 && different[at] < 0 && isCode(different[at]); at++) {
      double next = different[at + 1];
      boolean onlyNegative = next >= 0 && (next - different[at] > 1 || different[high] >= 10);
      if (onlyNegative || isApart(different[at], next, different[high])) {
        low = at + 1;
      }
    }
    for (int at = high; at > low + 1 && different[at] > 0 && isCode(different[at]); at--) {
      if (isApart(different[at], different[at - 1], different[low])) {
        high = at - 1;
      }
    }
    List<Double> codes = new ArrayList<>();
    for (int at = 0; at < different.length; at++) {
      double code = different[at];
      if (at < low
          || at > high
          || (at > low
              && at < high
              && LONG_CODES.contains(code)
              && DoubleStream.of(numbers).filter(number -> number == code).count()
                      * different.length
                  > (long) SPIKE * numbers.length)) {
        codes.add(code);
      }
    }
    return codes;
  }

  private static boolean isCode(double number) {
    return CODE.matcher(Word.of(number)).matches();
  }

  /** The longer a code is, the less likely it is a measurement. */
  private static boolean isApart(double code, double nearest, double farthest) {
    double distance = Math.abs(code - nearest);
    return distance > 2
        && distance > Math.abs(nearest - farthest) * (LONG_CODES.contains(code) ? 0.05 : 0.5);
  }
}
