package io.tributary.client.data.tables;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.files.Rows;
import io.tributary.client.data.files.TableFiles;
import io.tributary.common.config.Checks;
import io.tributary.common.usage.Require;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;

/**
 * Reads a table of any length in parts, with its empty rows. It first goes through all rows,
 * because the format of a column's numbers may show only in its last ones.
 */
@NullMarked
public final class TableStream {
  private static final int MAX_FIRST_CELLS = 1 << 24;
  private static final int HEAP_BYTES_A_CELL = 256;

  /** A text takes as much heap beside its characters. */
  private static final int STRING_BYTES = 48;

  private final DataLimits limits;
  private final Table first;

  /** Surveys the files. It refuses what {@link Table#read} does, except for their length. */
  public TableStream(DataSource source, DataLimits limits) {
    this.limits = limits;
    this.first =
        Table.toAnswer(
            source, limits, Math.min(MAX_FIRST_CELLS, limits.heapBytes() / HEAP_BYTES_A_CELL));
  }

  /** Returns the whole table, or the first rows of one with millions of cells. */
  public Table first() {
    return first;
  }

  /** Returns the number of all rows. */
  public long rows() {
    return first.rows() + first.rowsNotKept();
  }

  /** Reads the files again, and gives each part both as a table and as its cells. */
  public void forEachPart(int maxRows, BiConsumer<Table, List<String[]>> each) {
    Checks.atLeast("maxRows", maxRows, 1);
    TableFiles files = new TableFiles(first.source(), limits).keepingEmptyRows();
    var part =
        new Rows.Sink<String[]>() {
          private Table table = first.emptyPart();
          private List<String[]> cells = new ArrayList<>();
          private long bytes;
          private long read;

          @Override
          public void row(Path file, long line, String[] row) {
            if (cells.size() >= maxRows || bytes > limits.heapBytes() / HEAP_BYTES_A_CELL) {
              end();
            }
            table.add(file, line, row, files);
            cells.add(row.clone());
            read++;
            for (String cell : row) {
              bytes += STRING_BYTES + cell.length();
            }
          }

          void end() {
            each.accept(table, cells);
            table = first.emptyPart();
            cells = new ArrayList<>();
            bytes = 0;
          }
        };
    files.read(names -> {
      requireUnchanged(names.equals(first.names()));
      return part;
    });
    requireUnchanged(part.read == rows());
    part.end();
  }

  private void requireUnchanged(boolean same) {
    Require.that(same, first.source().path() + " has changed while it was read: try again");
  }
}
