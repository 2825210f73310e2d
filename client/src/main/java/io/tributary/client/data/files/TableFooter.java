package io.tributary.client.data.files;

import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.cells.Words;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;

/**
 * Gives the rows of a file without its footer: a stated number of rows, or else the totals and
 * notes at its end, and subtotals.
 */
final class TableFooter implements RawRow.Source {
  private static final int MOST_DETECTED_ROWS = 12;
  private static final int MOST_DETECTED_CHARS = 1 << 20;
  private static final Pattern NOTE =
      Pattern.compile("[*\u2020].*|\\p{L}[\\p{L} ]*: .*", Pattern.DOTALL);

  private final RawRow.Source rows;
  private final Integer stated;
  private final int width;
  private final SummaryRows summaries;
  private final EmptyRows empty;
  private final BiConsumer<RawRow, String> warnings;
  private final Deque<RawRow> held = new ArrayDeque<>();
  private long heldChars;
  private RawRow above; // the last row of data
  private boolean ended;
  private boolean broken;
  private boolean foundSummary;

  /** With null for a footer that is to be detected. */
  TableFooter(
      RawRow.Source rows,
      Integer stated,
      int width,
      EmptyRows empty,
      BiConsumer<RawRow, String> warnings) {
    this.rows = rows;
    this.stated = stated;
    this.width = width;
    this.empty = empty;
    this.summaries = new SummaryRows(width);
    this.warnings = warnings;
  }

  @Override
  public RawRow next() throws IOException {
    for (readAhead(); !held.isEmpty() && !beginsFooter(); readAhead()) {
      RawRow row = held.remove();
      heldChars -= chars(row);
      if (stated != null || row.fault() != null) {
        return row;
      }
      if (!summaries.isSubtotal(row)) {
        summaries.add(row);
        above = row;
        return row;
      }
      empty.note(row.line(), true); // or the rows below it would move up
      warnLeftOut(row, "a row of subtotals is");
    }
    RawRow first = held.peek();
    if (first != null && stated == null) {
      warnLeftOut(first, "the totals or notes from here to the end are");
    } else if (first != null
        && 2 * first.filled().count() > width
        && !SummaryRows.hasCaption(first)) {
      warnings.accept(
          first,
          "data.footer-rows (--footer-rows) leaves out this row, which may be data: empty rows are not counted");
    }
    return null;
  }

  private void warnLeftOut(RawRow row, String what) {
    foundSummary = true;
    warnings.accept(
        row,
        what + " left out: to keep all rows as data, set data.footer-rows: 0 (--footer-rows 0)");
  }

  private void readAhead() throws IOException {
    while (!ended
        && !broken
        && (stated != null
            ? held.size() <= stated
            : held.size() < 2
                || (held.size() <= MOST_DETECTED_ROWS && heldChars < MOST_DETECTED_CHARS))) {
      RawRow row = rows.next();
      ended = row == null;
      if (!ended) {
        held.add(row);
        heldChars += chars(row);
        broken = row.endsFile();
      }
    }
  }

  private static long chars(RawRow row) {
    long chars = 0;
    for (String cell : row.cells()) {
      chars += cell.length() + 1L;
    }
    return chars;
  }

  private boolean beginsFooter() {
    if (!ended || stated != null) {
      return ended;
    }
    List<RawRow> rest = List.copyOf(held);
    return above != null
        && rest.stream().skip(1).allMatch(row -> SummaryRows.hasShape(row) || isOneText(row))
        && (isNote(rest.get(0))
            || summaries.isSummary(rest.get(0), rest.size() > 1 ? rest.get(1) : null));
  }

  /** A row that was cut off is one text too, and must stay an error. */
  private boolean isNote(RawRow row) {
    return isOneText(row)
        && !isOneText(above)
        && row.cells()[0].strip().contains(" ")
        && (row.line() > above.lastLine() + 1
            || (width > 2 && NOTE.matcher(row.cells()[0]).matches()));
  }

  private boolean isOneText(RawRow row) {
    return width > 1 && row.extent() == 1 && !Numeral.of(Words.strip(row.cells()[0])).isNumber();
  }

  boolean foundSummary() {
    return foundSummary;
  }

  /** The footer's first line, once all others are read. */
  long firstLine() {
    return held.isEmpty() ? Long.MAX_VALUE : held.element().line();
  }

  /** The rows of the footer, once all others are read. */
  int size() {
    return held.size();
  }
}
