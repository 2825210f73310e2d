package io.tributary.training.grammar;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Collection;
import java.util.Collections;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A set of numbers: those of a range that are in a list, or else multiples of a step.
 *
 * @param step null for any
 * @param whole whether all are integers
 * @param digitsOnly whether an integer has neither a point nor an exponent, as in draft 4
 */
record Numbers(
    @Nullable NavigableSet<BigDecimal> list,
    Range range,
    @Nullable BigDecimal step,
    boolean whole,
    boolean digitsOnly,
    NavigableSet<BigDecimal> excluded)
    implements Shape.Kind {
  /** No double has a larger exponent, and one would make every comparison slow. */
  static final int MAX_EXPONENT = 400;

  /** Beyond every number that is read. */
  static final BigDecimal FAR = BigDecimal.ONE.scaleByPowerOfTen(2 * MAX_EXPONENT);

  /** The numbers from low to high. An open end is not among them. */
  record Range(BigDecimal low, boolean lowOpen, BigDecimal high, boolean highOpen) {
    static final Range ALL = new Range(FAR.negate(), false, FAR, false);

    Range and(Range other) {
      int lows = low.compareTo(other.low);
      int highs = high.compareTo(other.high);
      return new Range(
          low.max(other.low),
          (lows >= 0 && lowOpen) || (lows <= 0 && other.lowOpen),
          high.min(other.high),
          (highs <= 0 && highOpen) || (highs >= 0 && other.highOpen));
    }

    Range negated() {
      return new Range(
          high.negate(), /* lowOpen= */ highOpen, low.negate(), /* highOpen= */ lowOpen);
    }

    boolean contains(BigDecimal number) {
      return number.compareTo(low) >= (lowOpen ? 1 : 0)
          && high.compareTo(number) >= (highOpen ? 1 : 0);
    }
  }

  static Numbers listed(Collection<BigDecimal> list, boolean digitsOnly) {
    boolean whole = list.stream().allMatch(Numbers::isWhole);
    return new Numbers(
        new TreeSet<>(list), Range.ALL, null, whole, digitsOnly, Collections.emptyNavigableSet());
  }

  static Numbers of(Range range, @Nullable BigDecimal step, boolean digitsOnly) {
    return new Numbers(
        null,
        range,
        step,
        step != null && isWhole(step),
        digitsOnly,
        Collections.emptyNavigableSet());
  }

  private static boolean isWhole(BigDecimal number) {
    return number.stripTrailingZeros().scale() <= 0;
  }

  /** Returns the least common multiple. */
  static BigDecimal commonStep(BigDecimal one, BigDecimal other) {
    int scale = Math.max(one.scale(), other.scale());
    var divisor = one.setScale(scale).unscaledValue().gcd(other.setScale(scale).unscaledValue());
    return one.multiply(other).divide(new BigDecimal(divisor, scale));
  }

  @Override
  public int cost() {
    return list != null ? 1 : step == null || step.compareTo(BigDecimal.ONE) == 0 ? 32 : 128;
  }

  @Override
  public boolean hasValues() {
    return meets(range);
  }

  @Override
  public Numbers without(Collection<?> scalars) {
    NavigableSet<BigDecimal> all = new TreeSet<>(excluded);
    scalars.stream()
        .filter(BigDecimal.class::isInstance)
        .forEach(each -> all.add((BigDecimal) each));
    return new Numbers(list, range, step, whole, digitsOnly, all);
  }

  boolean contains(BigDecimal number) {
    return meets(new Range(number, false, number, false));
  }

  /** Whether one of its numbers is in a range. */
  boolean meets(Range other) {
    Range both = range.and(other);
    if (both.low.compareTo(both.high) > 0) {
      return false;
    } else if (list != null) {
      for (BigDecimal next : list.subSet(both.low, true, both.high, true)) {
        if (both.contains(next) && !excluded.contains(next)) {
          return true;
        }
      }
      return false;
    } else if (step == null) {
      return both.low.compareTo(both.high) < 0
          || (both.contains(both.low) && !excluded.contains(both.low));
    }
    BigDecimal next = both.low.divide(step, 0, RoundingMode.CEILING).multiply(step);
    while (excluded.contains(next) || (both.lowOpen && next.compareTo(both.low) == 0)) {
      next = next.add(step);
    }
    return both.contains(next);
  }
}
