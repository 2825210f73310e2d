package io.tributary.client.data.files;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.common.config.ClosestName;
import io.tributary.common.config.UserErrorException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The rows of a table, one after the other, whatever its files are. */
public final class Rows {

  /**
   * Takes rows of one form.
   *
   * @param <R> that form
   */
  @FunctionalInterface
  public interface Sink<R> {
    /** Takes a row that begins in this line of this file. */
    void row(Path file, long line, R row) throws IOException;
  }

  /** Takes the names of the columns, and says what takes the cells below them. */
  @FunctionalInterface
  public interface Header {
    /** Columns without a header have their numbers as names, from 1. */
    Sink<String[]> columns(List<String> names) throws IOException;
  }

  private Rows() {}

  /**
   * Reads all files of a source as one table: the header is told once, and cells come in its order.
   * Rows of empty cells, which spreadsheets leave behind, are left out.
   *
   * @throws UserErrorException naming file and line of the first row that is none
   */
  public static void ofTable(DataSource stated, DataLimits limits, Header header) {
    new TableFiles(stated, limits).read(header);
  }

  /**
   * Finds the column that a key or an option names.
   *
   * @throws IOException unless there is exactly one; its words go on from the file's name
   */
  public static int column(List<String> names, String wanted, String key) throws IOException {
    int at = Vocabulary.ofNames(names).indexOf(wanted);
    if (at == Vocabulary.ABSENT) {
      throw new BadTextException(
          "has no column %s for %s: its columns are %s (%s)"
              .formatted(
                  wanted,
                  key,
                  DataErrors.shown(names),
                  ClosestName.of(wanted, names)
                      .map(name -> "did you mean " + name + "?")
                      .orElse(
                          "a header line must name the columns; if there is one, is data.delimiter right? Is data.header-line?")));
    }
    if (at == Vocabulary.AMBIGUOUS) {
      throw new BadTextException(
          "has two columns " + wanted + ": rename one, or set data.header: false and numbers");
    }
    return at;
  }
}
