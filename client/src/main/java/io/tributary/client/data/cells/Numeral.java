package io.tributary.client.data.cells;

import io.tributary.common.model.Feature;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What one cell says of the number in it.
 *
 * @param value NaN for no number; of an ambiguous form, with the mark as the decimal separator
 */
public record Numeral(Form form, double value) {
  private static final Numeral NONE = new Numeral(Form.NONE, Double.NaN);

  /**
   * So many digits are exact in a double, and one division by a power of ten then rounds correctly.
   */
  private static final int EXACT_DIGITS = 15;

  private static final int MAX_CHARS = 400;

  // Java reads more than people mean, such as 3d and 0x1p2.
  private static final Pattern PLAIN =
      Pattern.compile("[-+]?(?:[0-9]++[.,]?[0-9]*+|[.,][0-9]++)(?:[eE][-+]?[0-9]++)?");
  private static final Pattern GROUPED =
      Pattern.compile(
          "[-+]?[1-9][0-9]{0,2}([., '\u2019\u00a0\u2009\u202f])(?:(?:[0-9]{3}\\1)*|(?<=,)(?:[0-9]{2},)+)[0-9]{3}(?:(?!\\1)([.,])[0-9]+)?");

  /** What a cell shows of the decimal separator. */
  public enum Form {
    /** No number. */
    NONE,
    /** Nothing: 987, 1 234. */
    WHOLE,
    /** It is the point: 1.5, 1,234,567. */
    POINT,
    /** It is the comma: 1,5, 1.234.567. */
    COMMA,
    /** Like 1.234. */
    AMBIGUOUS_POINT,
    /** Like 1,234. */
    AMBIGUOUS_COMMA
  }

  /** Reads a stripped cell. */
  public static Numeral of(String text) {
    if (text.isEmpty() || text.length() > MAX_CHARS) {
      return NONE;
    }
    boolean negative = text.charAt(0) == '-' || text.charAt(0) == '\u2212';
    int first = negative || text.charAt(0) == '+' ? 1 : 0;
    int mark = -1;
    long digits = 0;
    long power = 1;
    for (int i = first; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c >= '0' && c <= '9') {
        digits = 10 * digits + (c - '0');
        power *= mark < 0 ? 1 : 10;
      } else if (mark < 0 && (c == '.' || c == ',')) {
        mark = i;
      } else {
        return i == first || c == '-' || c == '/' ? NONE : unusual(text.replace('\u2212', '-'));
      }
    }
    int count = text.length() - first - (mark < 0 ? 0 : 1);
    if (count == 0) {
      return NONE;
    }
    if (count > EXACT_DIGITS) {
      return plain(text.replace('\u2212', '-'));
    }
    double value = (negative ? -1.0 : 1.0) * digits / power;
    if (mark < 0) {
      return new Numeral(Form.WHOLE, value);
    }
    boolean point = text.charAt(mark) == '.';
    if (power == 1_000 && mark > first && mark - first <= 3 && text.charAt(first) != '0') {
      return new Numeral(point ? Form.AMBIGUOUS_POINT : Form.AMBIGUOUS_COMMA, value);
    }
    return new Numeral(point ? Form.POINT : Form.COMMA, value);
  }

  private static Numeral plain(String text) {
    return new Numeral(
        text.contains(".") ? Form.POINT : text.contains(",") ? Form.COMMA : Form.WHOLE,
        Double.parseDouble(text.replace(',', '.')));
  }

  /** With an exponent or with thousands separators. */
  private static Numeral unusual(String text) {
    if (PLAIN.matcher(text).matches()) {
      return plain(text);
    }
    Matcher grouped = GROUPED.matcher(text);
    if (!grouped.matches()) {
      return NONE;
    }
    Numeral bare = plain(text.replace(grouped.group(1), ""));
    return switch (grouped.group(1)) {
      case "," -> new Numeral(Form.POINT, bare.value);
      case "." -> new Numeral(Form.COMMA, bare.value);
      default -> bare;
    };
  }

  /** Whether it is a number in any style. */
  public boolean isNumber() {
    return form != Form.NONE;
  }

  /** Whether its mark may separate decimals or thousands. */
  public boolean isAmbiguous() {
    return form == Form.AMBIGUOUS_POINT || form == Form.AMBIGUOUS_COMMA;
  }

  /** Its value in a column of this style, or NaN. */
  public float in(NumberStyle style) {
    return (float) exactlyIn(style);
  }

  /** The same with all its digits. */
  public double exactlyIn(NumberStyle style) {
    double number =
        switch (form) {
          case NONE, WHOLE -> value;
          case POINT -> style == NumberStyle.COMMA ? Double.NaN : value;
          case COMMA -> style == NumberStyle.POINT ? Double.NaN : value;
          case AMBIGUOUS_POINT ->
              switch (style) {
                case POINT, BY_CELL -> value;
                case COMMA -> Math.rint(1_000 * value);
                case AMBIGUOUS -> Double.NaN;
              };
          case AMBIGUOUS_COMMA ->
              switch (style) {
                case COMMA -> value;
                case POINT -> Math.rint(1_000 * value);
                case BY_CELL, AMBIGUOUS -> Double.NaN;
              };
        };
    return Math.abs(number) <= Feature.MAX_NUMBER ? number : Double.NaN;
  }
}
