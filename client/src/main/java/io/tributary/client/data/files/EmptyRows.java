package io.tributary.client.data.files;

import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import org.jspecify.annotations.NullMarked;

/**
 * Where a file has rows without a value. Headers, footers and delimiters are detected without them.
 * They are put back where answers are matched to rows by position.
 */
@NullMarked
final class EmptyRows {
  private final boolean wanted;
  private final BitSet withCells = new BitSet();
  private final BitSet all = new BitSet();
  private int next = 1; // the first line that has not been passed

  EmptyRows(boolean wanted) {
    this.wanted = wanted;
  }

  /** Takes the first line of a row that is left out. A blank line has no cells. */
  void note(long line, boolean hasCells) {
    if (wanted) {
      all.set(Math.toIntExact(line));
      withCells.set(Math.toIntExact(line), hasCells);
    }
  }

  /** Forgets those up to the header. */
  void beginAfter(long line) {
    next = wanted ? Math.toIntExact(line + 1) : next;
  }

  /** Hands on those above a line. A line without cells is a row only in a table of one column. */
  void putBack(Path file, long above, int columns, Rows.Sink<String[]> sink) throws IOException {
    BitSet rows = columns == 1 ? all : withCells;
    for (int at = rows.nextSetBit(next); at >= 0 && at < above; at = rows.nextSetBit(next)) {
      next = at + 1;
      sink.row(file, at, RowReader.fitted(new String[0], columns));
    }
  }
}
