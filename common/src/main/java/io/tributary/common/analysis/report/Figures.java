package io.tributary.common.analysis.report;

import static io.tributary.common.page.Sheet.row;

import io.tributary.common.analysis.result.ChiSquaredTest;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Figure;
import io.tributary.common.page.Sheet.Section;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Numbers as statisticians print them. */
final class Figures {
  private static final double LEAST_P = 2e-16;
  private static final int MOST_DIGITS = 15;

  static final Figure WITHHELD = new Figure(null, "withheld");

  private Figures() {}

  /** A count, which is null if it is withheld. */
  static Figure count(@Nullable Long count) {
    return count == null ? WITHHELD : new Figure(count, count.toString());
  }

  /** At least four significant digits; NA for null. */
  static Figure figure(@Nullable Double value) {
    return new Figure(value, value == null ? "NA" : digits(value, 4));
  }

  /** With as many digits as it takes to show two of a distance, such as an interval's width. */
  static Figure figure(double value, double distance) {
    return new Figure(value, digits(value, needed(value, distance)));
  }

  private static int needed(double value, double distance) {
    double needed = Math.floor(Math.log10(Math.abs(value))) - Math.floor(Math.log10(distance)) + 2;
    return Double.isFinite(needed) ? (int) Math.max(4, Math.min(MOST_DIGITS, needed)) : 4;
  }

  /** A value of the data with no more decimals than such a figure has. */
  static String brief(double value, double distance, RoundingMode rounding) {
    BigDecimal all = new BigDecimal(exact(value).text());
    int decimals = needed(value, distance) - all.precision() + all.scale();
    return all.setScale(Math.max(0, decimals), rounding).stripTrailingZeros().toPlainString();
  }

  static Figure p(double p) {
    return new Figure(p, p < LEAST_P ? "<2e-16" : digits(p, 3));
  }

  /** A value of the data or of the job, without trailing zeros. */
  static Figure exact(double value) {
    return new Figure(
        value, new BigDecimal(value, new MathContext(12)).stripTrailingZeros().toPlainString());
  }

  static String percent(double share) {
    return exact(100 * share) + "%";
  }

  private static String digits(double value, int digits) {
    if (Double.isInfinite(value)) {
      return value > 0 ? "Inf" : "-Inf";
    }
    boolean whole = Math.abs(value) >= Math.pow(10, digits - 1) && Math.abs(value) < 1e12;
    return String.format(Locale.ROOT, whole ? "%.0f" : "%." + digits + "g", value);
  }

  /** One table of the tests; none without any. */
  static List<Section> tests(String title, List<ChiSquaredTest> tests) {
    return tests.isEmpty()
        ? List.of()
        : List.of(
            new Sheet.Table(
                title,
                List.of("test", "chi-squared", "df", "p"),
                tests.stream()
                    .map(test -> row(test.name(), figure(test.statistic()), test.df(), p(test.p())))
                    .toList()));
  }

  static String pairs(Map<String, ?> values) {
    return values.entrySet().stream()
        .map(each -> each.getKey() + " = " + each.getValue())
        .collect(Collectors.joining(", "));
  }
}
