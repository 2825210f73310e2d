package io.tributary.client.data.files;

import io.tributary.client.data.cells.NumberStyle;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.cells.Words;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Tells rows of totals and means from data, by their captions and by the first rows of the table.
 */
final class SummaryRows {
  private static final Set<String> SUMS =
      Set.of(
          "total",
          "totals",
          "totale",
          "totaal",
          "totaux",
          "grand total",
          "subtotal",
          "zwischensumme",
          "sum",
          "sums",
          "summe",
          "somme",
          "suma",
          "gesamt",
          "insgesamt",
          "gesamtsumme",
          "gesamtergebnis");
  private static final Set<String> BESIDE_SUMS =
      Set.of("mean", "average", "median", "mittelwert", "moyenne", "sd", "min", "max", "count");
  private static final int MAX_CAPTION_CHARS = 16;

  private static final List<NumberStyle> STYLES = List.of(NumberStyle.POINT, NumberStyle.COMMA);

  /** Least part of its estimated sum that a column's total has. */
  private static final double LEAST_OF_SUM = 0.3;

  /** Without a caption, a sum of fewer rows may be chance. */
  private static final int FEWEST_UNCAPTIONED = 5;

  private final double[][] sums; // of the sampled rows, by style and column
  private final BitSet withBlanks = new BitSet();
  private final BitSet withWords = new BitSet(); // cells without a digit: no numbers and no ids
  private final Set<String> values = new HashSet<>(); // captions that rows of data begin with
  private long rows;

  SummaryRows(int width) {
    sums = new double[STYLES.size()][width];
  }

  /** Takes the next row of data. */
  void add(RawRow row) {
    if (hasCaption(row)) {
      values.add(caption(row));
    }
    for (int c = 0; rows < TableHead.SAMPLED_ROWS && c < sums[0].length; c++) {
      String cell = cell(row, c);
      if (Words.isMissing(cell)) {
        withBlanks.set(c);
      } else if (cell.chars().noneMatch(Character::isDigit)) {
        withWords.set(c);
      }
      for (int style = 0; style < sums.length; style++) {
        float number = Numeral.of(cell).in(STYLES.get(style));
        sums[style][c] += Float.isNaN(number) ? 0 : number;
      }
    }
    rows++;
  }

  private static String cell(RawRow row, int column) {
    return column < row.width() ? Words.strip(row.cells()[column]) : "";
  }

  /** Whether it begins with a word such as Total or Mean. */
  static boolean hasCaption(RawRow row) {
    String caption = caption(row);
    return !caption.isEmpty() && (SUMS.contains(caption) || BESIDE_SUMS.contains(caption));
  }

  /** Whether it has such a caption, and only numbers beside it. */
  static boolean hasShape(RawRow row) {
    return hasCaption(row)
        && row.filled().count() > 1
        && row.filled()
            .skip(1)
            .allMatch(
                cell -> Numeral.of(cell).isNumber() || Words.isMissing(cell) || cell.equals("-"));
  }

  /**
   * Whether a row amid the others is a subtotal: its caption stands in a column of ids or numbers.
   */
  boolean isSubtotal(RawRow row) {
    return rows > 1
        && !withWords.get(0)
        && !withBlanks.get(0)
        && hasShape(row)
        && !row.cells()[0].isBlank();
  }

  /**
   * Whether a row at the end sums up those before it. "Total" is also a kind of surgery, so the
   * word alone is not enough.
   *
   * @param next the row below it, or null
   */
  boolean isSummary(RawRow row, RawRow next) {
    boolean sparse =
        IntStream.range(0, sums[0].length)
            .anyMatch(c -> !withBlanks.get(c) && cell(row, c).isEmpty());
    long totals = IntStream.range(0, sums[0].length).filter(c -> isSum(row, c)).count();
    if (!hasShape(row)) {
      return rows >= FEWEST_UNCAPTIONED && sparse && totals == row.filled().count();
    }
    boolean besideOthers =
        next != null
            && hasShape(next)
            && !SUMS.contains(caption(row))
            && !caption(next).equals(caption(row));
    return rows > 1
        && !values.contains(caption(row))
        && (sparse || totals > 0 || besideOthers || isSubtotal(row));
  }

  private boolean isSum(RawRow row, int column) {
    double least = Math.max(0.99, LEAST_OF_SUM * rows / TableHead.SAMPLED_ROWS);
    Numeral numeral = Numeral.of(cell(row, column));
    // A last 1 below a single 1 is no sum of flags.
    return IntStream.range(0, sums.length)
        .anyMatch(style ->
            Math.abs(sums[style][column]) > 1
                && numeral.in(STYLES.get(style)) / sums[style][column] >= least);
  }

  /**
   * The first cell up to a colon or a bracket, in lower case, if that is a few letters; else empty.
   */
  private static String caption(RawRow row) {
    int at = 0;
    while (row.cells()[at].isBlank()) {
      at++;
    }
    String cell = row.cells()[at];
    int end = 0;
    for (; end < cell.length() && cell.charAt(end) != ':' && cell.charAt(end) != '('; end++) {
      if (end == MAX_CAPTION_CHARS
          || (cell.charAt(end) != ' ' && !Character.isLetter(cell.charAt(end)))) {
        return "";
      }
    }
    return cell.substring(0, end).strip().toLowerCase(Locale.ROOT);
  }
}
