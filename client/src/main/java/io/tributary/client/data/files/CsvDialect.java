package io.tributary.client.data.files;

import io.tributary.client.data.DataSource;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Reader;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How a CSV file parts its cells.
 *
 * @param quotes whether a quote encloses a cell
 * @param spaced whether a space follows each delimiter
 * @param firstLine that is parsed, from 1
 */
record CsvDialect(char delimiter, boolean quotes, boolean spaced, long firstLine) {
  private static final Pattern EXCEL_HINT =
      Pattern.compile("(?i)\"?sep=([^\"\\r\\n\\x00])\"?[,;\\t ]*+[\\r\\n]");
  private static final int SAMPLED_CHARS = 1 << 20;

  /** How well a delimiter explains the first rows, the worst first. */
  private enum Fit {
    NONE,
    MOST_ROWS,
    ALL_ROWS,
    NAMES_THE_TEXTS
  }

  private record Trial(CsvDialect dialect, Fit fit, int width) {}

  /**
   * As stated, as a first line {@code sep=;} says, or else the one that fits the first rows best.
   */
  static CsvDialect detect(Reader in, Path file, DataSource source, DamagedRecords damaged)
      throws IOException {
    long firstLine = Objects.requireNonNullElse(source.headerLine(), 1);
    String head = head(in, firstLine + 2L * TableHead.SAMPLED_ROWS);
    Matcher hint = EXCEL_HINT.matcher(head);
    boolean hinted = hint.lookingAt();
    String candidates = String.valueOf(SourceKeys.delimiterOf(source, file));
    if (source.delimiter() == null) {
      candidates = hinted ? hint.group(1) : candidates + ",;\t|";
    }
    Comparator<Trial> order = Comparator.comparing(Trial::fit).thenComparingInt(Trial::width);
    Trial best = null;
    for (int delimiter : candidates.chars().distinct().toArray()) {
      Trial trial =
          new CsvDialect(
                  (char) delimiter,
                  !Boolean.FALSE.equals(source.quotes()),
                  false,
                  Math.max(firstLine, hinted ? 2 : 1))
              .tryOn(head, source, damaged);
      best = best == null || order.compare(trial, best) > 0 ? trial : best;
      if (best.fit() == Fit.NAMES_THE_TEXTS) {
        break;
      }
    }
    return best.dialect();
  }

  /** The first lines; the last is cut off only if it is the only one. */
  private static String head(Reader in, long lines) throws IOException {
    StringBuilder head = new StringBuilder();
    Reader buffered = new BufferedReader(in);
    int whole = 0;
    for (long left = 2 * lines; left > 0 && head.length() < SAMPLED_CHARS; ) { // CRLF counts twice
      int c = buffered.read();
      if (c < 0) {
        return head.toString();
      }
      head.append((char) c);
      if (c == '\n' || c == '\r') {
        left--;
        whole = head.length();
      }
    }
    return head.substring(0, whole == 0 ? head.length() : whole);
  }

  private Trial tryOn(String text, DataSource source, DamagedRecords damaged) throws IOException {
    try (CsvRows rows = new CsvRows(new StringReader(text), this, SAMPLED_CHARS)) {
      TableHead head =
          new TableHead(
              damaged.areBlanked()
                  ? new ResumingRows(new StringReader(text), this, SAMPLED_CHARS, row -> false)
                  : rows,
              source,
              true);
      if (head.isEmpty() || head.hasBrokenHeader()) {
        return new Trial(this, Fit.NONE, rows.isTooLong() ? Integer.MAX_VALUE : 0);
      }
      RawRow first = head.first();
      if (!spaced
          && SourceKeys.hasHeader(source)
          && first.extent() > 1
          && Arrays.stream(first.cells(), 1, first.extent())
              .allMatch(cell -> cell.startsWith(" "))) {
        return new CsvDialect(delimiter, quotes, true, firstLine).tryOn(text, source, damaged);
      }
      Fit fit = Fit.NONE;
      if (head.namesTheTexts()) {
        fit = Fit.NAMES_THE_TEXTS;
      } else if (first.width() > 1 && !head.breaksEarly() && head.usualWidth() == head.rowWidth()) {
        fit = head.isRectangle() ? Fit.ALL_ROWS : Fit.MOST_ROWS;
      }
      return new Trial(this, fit, first.width());
    }
  }

  /** As a site's file states it. */
  String delimiterName() {
    return delimiter == '\t' ? "tab" : String.valueOf(delimiter);
  }

  /** The column of a quoted cell whose lines would be whole rows without the quotes, or −1. */
  int swallowingCell(RawRow row) {
    int between = row.width() - 1;
    for (int c = 0; between > 0 && c <= between; c++) {
      // The dots stand for the quotes, so that the first and the last line are never blank.
      int[] counts =
          ("." + row.cells()[c] + ".")
              .lines()
              .filter(line -> !line.isEmpty())
              .mapToInt(line -> delimitersIn(line, between))
              .toArray();
      int inner = counts.length - 2;
      if (inner >= 0 && counts[inner + 1] == c) {
        long whole = Arrays.stream(counts, 1, inner + 1).filter(count -> count == between).count();
        if (counts[0] == between - c && 2 * whole >= inner) {
          return c;
        }
      }
    }
    return -1;
  }

  /** The number of cells that a row's last line would have by itself. */
  int widthOfLastLine(RawRow row) {
    for (int c = row.width() - 1; c >= 0; c--) {
      String cell = row.cells()[c];
      int end = Math.max(cell.lastIndexOf('\n'), cell.lastIndexOf('\r'));
      if (end >= 0) {
        return row.width() - c + delimitersIn(cell.substring(end) + ".", 0);
      }
    }
    return row.width();
  }

  /** Leaves out those of prose: before a space, or with two columns at the end of a line. */
  private int delimitersIn(String line, int between) {
    int count = 0;
    for (int at = line.indexOf(delimiter); at >= 0; at = line.indexOf(delimiter, at + 1)) {
      boolean prose = line.startsWith(" ", at + 1) || (between == 1 && at == line.length() - 1);
      count += prose && !spaced && delimiter != '\t' ? 0 : 1;
    }
    return count;
  }
}
