package io.tributary.client.data.cells;

import io.tributary.client.data.cells.Numeral.Form;

/** Counts the forms of the numbers in one column of one file, and finds its style from them. */
@SuppressWarnings(
    "EnumOrdinal") // a counter for each form, never stored; a map would box for each cell
public final class NumberSurvey {
  private final int[] counts = new int[Form.values().length];
  private double largest; // of the unambiguous numbers
  private double leastWhole = Double.POSITIVE_INFINITY; // of two digits or more, as the next
  private double mostWhole;
  private String example;
  private long exampleLine;

  /**
   * What was found.
   *
   * @param doubtful whether the other style is likely enough for a warning
   */
  public record Verdict(NumberStyle style, boolean doubtful) {}

  /** Counts a cell that is no missing value. */
  public void add(Numeral numeral, String text, long line) {
    counts[numeral.form().ordinal()]++;
    double size = Math.abs(numeral.value());
    if (numeral.isAmbiguous()) {
      if (example == null) {
        example = text;
        exampleLine = line;
      }
    } else if (size >= 10) {
      largest = Math.max(largest, size);
      if (numeral.form() == Form.WHOLE) {
        leastWhole = Math.min(leastWhole, size);
        mostWhole = Math.max(mostWhole, size);
      }
    }
  }

  private int count(Form form) {
    return counts[form.ordinal()];
  }

  /** The first ambiguous cell, or null. */
  public String example() {
    return example;
  }

  /** The line of {@link #example}. */
  public long exampleLine() {
    return exampleLine;
  }

  /** The style that this column shows to the others. Codes among words show none. */
  public NumberStyle shown() {
    return count(Form.NONE) > count(Form.POINT) + count(Form.COMMA) ? NumberStyle.AMBIGUOUS : own();
  }

  private NumberStyle own() {
    if (count(Form.COMMA) > count(Form.POINT)) {
      return NumberStyle.COMMA;
    }
    return count(Form.POINT) > 0 ? NumberStyle.POINT : NumberStyle.AMBIGUOUS;
  }

  /**
   * Decides by this column if it can, and else by the rest of the file.
   *
   * @param others the style on which the file's other columns agree, or {@code AMBIGUOUS}
   * @param commaSeparated whether commas part the cells, which speaks against a decimal comma
   */
  public Verdict decide(NumberStyle others, boolean commaSeparated) {
    NumberStyle own = own();
    if (own != NumberStyle.AMBIGUOUS) {
      // One mistyped cell must not make itself, or all others, a thousand times as large.
      int grouped = count(own == NumberStyle.POINT ? Form.AMBIGUOUS_COMMA : Form.AMBIGUOUS_POINT);
      boolean credible =
          grouped == 0
              || (largest >= 100 && (others == own || count(Form.POINT) + count(Form.COMMA) > 1));
      return new Verdict(credible ? own : NumberStyle.AMBIGUOUS, false);
    }
    if (example == null) {
      return new Verdict(NumberStyle.BY_CELL, false);
    }
    boolean ungrouped = mostWhole >= 1_000;
    boolean likeThousands = leastWhole < mostWhole && !ungrouped; // 1.234 beside 987 and 650
    boolean points = count(Form.AMBIGUOUS_POINT) > 0;
    if (others == NumberStyle.COMMA && !commaSeparated) {
      return new Verdict(
          points && ungrouped ? NumberStyle.AMBIGUOUS : NumberStyle.COMMA, points != likeThousands);
    }
    if (count(Form.AMBIGUOUS_COMMA) > 0) {
      boolean thousands =
          others == NumberStyle.POINT && !ungrouped && (commaSeparated || likeThousands);
      return new Verdict(thousands ? NumberStyle.POINT : NumberStyle.AMBIGUOUS, !likeThousands);
    }
    if (commaSeparated || others == NumberStyle.POINT) {
      return new Verdict(NumberStyle.POINT, likeThousands || others == NumberStyle.COMMA);
    }
    return new Verdict(likeThousands ? NumberStyle.AMBIGUOUS : NumberStyle.POINT, !ungrouped);
  }

  /** Whether any cell has another value in this style than it has by itself. */
  public boolean changesIn(NumberStyle style) {
    return switch (style) {
      case POINT -> count(Form.COMMA) + count(Form.AMBIGUOUS_COMMA) > 0;
      case COMMA -> count(Form.POINT) > 0 || example != null;
      case AMBIGUOUS -> count(Form.AMBIGUOUS_POINT) > 0;
      case BY_CELL -> false;
    };
  }
}
