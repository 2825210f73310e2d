package io.tributary.client.data;

import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.cells.Words;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Gives the rows of a file without its footer: a stated number of rows, or else the totals at its
 * end.
 */
final class TableFooter implements RawRow.Source {
  private static final Set<String> SUMS =
      Set.of(
          "total",
          "totals",
          "totale",
          "totaal",
          "totaux",
          "grand total",
          "subtotal",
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

  private final RawRow.Source rows;
  private final Integer stated;

  private final Deque<RawRow> held = new ArrayDeque<>();
  private final Set<String> captions = new HashSet<>();
  private int released; // of the held rows, from the first on
  private long count;
  private boolean ended;

  /** With null for a footer that is to be detected. */
  TableFooter(RawRow.Source rows, Integer stated) {
    this.rows = rows;
    this.stated = stated;
  }

  @Override
  public RawRow next() throws IOException {
    while (released == 0 && !ended) {
      RawRow row = rows.next();
      if (row == null) {
        ended = true;
        boolean footer =
            stated != null
                || (count > held.size() + 1L
                    && held.stream().anyMatch(each -> SUMS.contains(caption(each))));
        released = footer ? 0 : held.size();
      } else {
        count++;
        held.add(row);
        if (row.fault() != null || (stated == null && !isSummary(row))) {
          released = held.size();
        } else if (stated != null) {
          released = Math.max(0, held.size() - stated);
        }
      }
    }
    if (released == 0) {
      return null;
    }
    released--;
    return held.remove();
  }

  /** A caption and numbers. A caption that comes twice is a value, as in "total" and "partial". */
  private boolean isSummary(RawRow row) {
    String caption = caption(row);
    return !caption.isEmpty()
        && (SUMS.contains(caption) || BESIDE_SUMS.contains(caption))
        && captions.add(caption)
        && row.filled().count() > 1
        && row.filled()
            .skip(1)
            .allMatch(
                cell -> Numeral.of(cell).isNumber() || Words.isMissing(cell) || cell.equals("-"));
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

  /** The rows that were left out, once all others are read. */
  List<RawRow> leftOut() {
    return List.copyOf(held);
  }
}
