package io.tributary.training.grammar;

import java.math.BigDecimal;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads a number, and allows a digit only if the number can still end within its bounds. */
record NumberGrammar(Shape.Numeric shape, String text, Grammar then) implements Grammar {
  private static final int MAX_DIGITS = 32;
  private static final String INTEGER = "-?(?:0|[1-9][0-9]{0,%d})".formatted(MAX_DIGITS - 1);
  private static final String DECIMAL = INTEGER + "(?:\\.[0-9]{1," + MAX_DIGITS + "})?";
  private static final Pattern WHOLE = Pattern.compile(INTEGER + "(?:\\.0{1,8})?");
  private static final Pattern BOUNDED = Pattern.compile(DECIMAL);
  private static final Pattern FREE = Pattern.compile(DECIMAL + "(?:[eE][-+]?[0-9]{1,2})?");

  @Override
  @SuppressWarnings("JdkObsolete")
  public void read(int unsignedByte, Consumer<Grammar> rest) {
    if ("0123456789+-.eE".indexOf(unsignedByte) >= 0) {
      String longer = text + (char) unsignedByte;
      Matcher syntax = syntax().matcher(longer);
      if ((syntax.matches() || syntax.hitEnd()) && (!isBounded() || mayFit(longer))) {
        rest.accept(new NumberGrammar(shape, longer, then));
      }
    } else if (isWhole()) {
      then.read(unsignedByte, rest);
    }
  }

  @Override
  public boolean mayEnd() {
    return isWhole() && then.mayEnd();
  }

  private boolean isBounded() {
    return shape.least() != null || shape.most() != null;
  }

  private Pattern syntax() {
    return shape.whole() ? WHOLE : isBounded() ? BOUNDED : FREE;
  }

  private boolean isWhole() {
    return syntax().matcher(text).matches() && overlaps(new BigDecimal(text), BigDecimal.ZERO);
  }

  private boolean mayFit(String begun) {
    if (begun.equals("-")) {
      return overlaps(BigDecimal.ZERO, BigDecimal.TEN.pow(MAX_DIGITS).negate());
    }
    BigDecimal value = new BigDecimal(begun);
    BigDecimal step = begun.startsWith("-") ? value.ulp().negate() : value.ulp();
    if (begun.contains(".") || value.signum() == 0) {
      return overlaps(value, shape.whole() ? BigDecimal.ZERO : step);
    }
    for (int more = 0; value.precision() + more <= MAX_DIGITS; more++) {
      if (overlaps(value.movePointRight(more), step.movePointRight(more))) {
        return true;
      }
    }
    return false;
  }

  /** Whether the bounds allow {@code from}, or a number between it and {@code from + width}. */
  private boolean overlaps(BigDecimal from, BigDecimal width) {
    boolean grows = width.signum() > 0;
    boolean falls = width.signum() < 0;
    BigDecimal low = falls ? from.add(width) : from;
    BigDecimal high = grows ? from.add(width) : from;
    Shape.Bound least = shape.least();
    Shape.Bound most = shape.most();
    return (least == null || high.compareTo(least.value()) >= (grows || least.exclusive() ? 1 : 0))
        && (most == null || most.value().compareTo(low) >= (falls || most.exclusive() ? 1 : 0));
  }
}
