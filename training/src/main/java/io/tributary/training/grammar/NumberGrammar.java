package io.tributary.training.grammar;

import static io.tributary.training.grammar.Numbers.FAR;
import static io.tributary.training.grammar.Numbers.MAX_EXPONENT;

import io.tributary.training.grammar.Numbers.Range;
import io.tributary.training.grammar.Shape.Kind;
import java.math.BigDecimal;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Reads a number.
 *
 * <p>An exponent could bring any digits within the bounds, so that a model would never meet them.
 * The digits must therefore fit as they stand, or be those of scientific notation, as in 3.2e-8.
 */
record NumberGrammar(List<Numbers> choices, String text, ValueGrammar.Then then)
    implements Grammar {
  private static final int MAX_CHARACTERS = 100;

  /** After an integer's point. Like white space, they change no value, and a model may not stop. */
  private static final int MAX_ZEROS = 8;

  private static final Pattern BEGUN =
      Pattern.compile("-?(?:((?:0|[1-9]\\d*)(?:\\.\\d*)?)(?:(?<=\\d)[eE]([-+]?)(0{0,3})(\\d*))?)?");

  @Override
  public Grammar after(int unsignedByte) {
    if ("0123456789+-.eE".indexOf(unsignedByte) < 0) {
      return ended().after(unsignedByte);
    }
    String longer = text + (char) unsignedByte;
    Matcher parts = BEGUN.matcher(longer);
    if (!parts.matches()) {
      return NOTHING;
    } else if (longer.length() > MAX_CHARACTERS || isTooLarge(parts)) {
      return CUT_OFF;
    }
    List<Numbers> left = choices.stream().filter(set -> mayFit(set, parts)).toList();
    return left.isEmpty() ? NOTHING : new NumberGrammar(left, longer, then);
  }

  @Override
  public boolean mayEnd() {
    return ended().mayEnd();
  }

  private Grammar ended() {
    if (text.isEmpty() || !Character.isDigit(text.charAt(text.length() - 1))) {
      return NOTHING;
    }
    BigDecimal value = new BigDecimal(text);
    List<Kind> fitting =
        choices.stream().filter(set -> set.contains(value)).map(Kind.class::cast).toList();
    return fitting.isEmpty() ? NOTHING : then.after(fitting, value);
  }

  private static boolean isTooLarge(Matcher parts) {
    String exponent = parts.group(4);
    return exponent != null
        && !exponent.isEmpty()
        && (Integer.parseInt(exponent) > MAX_EXPONENT
            || Double.isInfinite(Double.parseDouble(parts.group())));
  }

  private static boolean mayFit(Numbers set, Matcher parts) {
    boolean negative = parts.group().startsWith("-");
    Predicate<Range> meets = range -> set.meets(negative ? range.negated() : range);
    String digits = parts.group(1);
    if (digits == null) {
      return meets.test(new Range(BigDecimal.ZERO, false, FAR, false));
    }
    BigDecimal low = new BigDecimal(digits);
    boolean isPlain = !digits.contains(".") && parts.group(2) == null;
    if (set.whole() && (set.digitsOnly() ? !isPlain : low.scale() > MAX_ZEROS)) {
      return false;
    }
    if (parts.group(2) != null) {
      return exponents(parts)
          .anyMatch(exponent ->
              set.contains((negative ? low.negate() : low).scaleByPowerOfTen(exponent)));
    }
    BigDecimal high = low.add(low.ulp());
    boolean scientific = !set.whole() && low.precision() - low.scale() == 1 && low.signum() > 0;
    int up = scientific || (low.signum() > 0 && isPlain) ? MAX_EXPONENT : 0;
    return mayFitShifted(meets, low, high, 1, up)
        || (scientific && mayFitShifted(meets, low, high, -1, MAX_EXPONENT));
  }

  /** Moves the point up to so many places, as long as numbers of the set lie in that direction. */
  private static boolean mayFitShifted(
      Predicate<Range> meets, BigDecimal low, BigDecimal high, int direction, int places) {
    for (int shift = 0; shift <= places; shift++) {
      Range here =
          new Range(
              low.scaleByPowerOfTen(direction * shift),
              false,
              high.scaleByPowerOfTen(direction * shift),
              true);
      if (meets.test(here)) {
        return true;
      } else if (!meets.test(
          direction > 0
              ? new Range(here.high(), false, FAR, false)
              : new Range(BigDecimal.ZERO, true, here.low(), true))) {
        return false;
      }
    }
    return false;
  }

  /** Returns the exponents that begin with the sign and the digits so far. */
  private static IntStream exponents(Matcher parts) {
    String sign = parts.group(2);
    String digits = parts.group(4);
    boolean hasSign = !(sign + parts.group(3) + digits).isEmpty();
    return IntStream.rangeClosed(0, MAX_EXPONENT)
        .filter(size -> Integer.toString(size).startsWith(digits))
        .flatMap(size ->
            hasSign ? IntStream.of(sign.equals("-") ? -size : size) : IntStream.of(size, -size));
  }
}
