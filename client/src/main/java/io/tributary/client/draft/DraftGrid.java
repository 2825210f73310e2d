package io.tributary.client.draft;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The grid of a drafted curve. Whole years lie on it, so that the curve can have points there. The
 * unit of time is a guess, which decides no more than that.
 */
@NullMarked
final class DraftGrid {
  /** Rounding up to so fine a grid hardly moves a median. */
  private static final int STEPS = 100;

  private static final int DAYS = 365;
  private static final int MONTHS = 12;
  private static final int MAX_YEARS = 50;

  private static final Pattern IN_MONTHS = Pattern.compile("month|monat");
  private static final Pattern IN_OTHER_UNIT = Pattern.compile("year|yrs|jahr|day|tage|week|hour");

  private DraftGrid() {}

  /** The end lies well beyond all but the few longest follow-ups, and tells nothing of these. */
  static String line(ColumnProfile time) {
    double usual = new DraftedNumber(time).high();
    double longest = usual > 0 ? 1.1 * usual : 1;
    String name = UnfitColumns.words(time.name());
    // A grid for months also has one year in days or years, so it serves where the name is silent.
    boolean inMonths =
        longest <= MAX_YEARS * MONTHS
            && (IN_MONTHS.matcher(name).find()
                || (longest > MONTHS && !IN_OTHER_UNIT.matcher(name).find()));
    BigDecimal step = roundStep(Math.max(longest / STEPS, time.isWhole() ? 1 : 0));
    BigDecimal endUnit = step.multiply(BigDecimal.TEN);
    if (inMonths) {
      step = step.min(BigDecimal.ONE);
      endUnit = BigDecimal.valueOf(MONTHS);
    } else if (longest >= DAYS && longest <= MAX_YEARS * DAYS) {
      step = BigDecimal.valueOf(longest > STEPS * 73 ? 73 : 5); // 365 is 5 times 73
      endUnit = BigDecimal.valueOf(DAYS);
    }
    BigDecimal end =
        endUnit.multiply(BigDecimal.valueOf((long) Math.ceil(longest / endUnit.doubleValue())));
    return "grid: {step: %s, end: %s}  # times are rounded up to a step, and censored at the end"
        .formatted(step.toPlainString(), end.stripTrailingZeros().toPlainString());
  }

  /** About so long, and 1, 2 or 5 times a power of ten. */
  private static BigDecimal roundStep(double length) {
    BigDecimal rough = new BigDecimal(length, new MathContext(1));
    int digit = rough.unscaledValue().intValue();
    return BigDecimal.valueOf(digit >= 5 ? 5 : Math.min(digit, 2), rough.scale());
  }
}
