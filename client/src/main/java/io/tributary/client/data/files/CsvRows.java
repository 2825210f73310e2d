package io.tributary.client.data.files;

import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.util.Iterator;
import tributary.shaded.commons.csv.CSVException;
import tributary.shaded.commons.csv.CSVFormat;
import tributary.shaded.commons.csv.CSVParser;
import tributary.shaded.commons.csv.CSVRecord;

/**
 * Parses CSV (RFC 4180). Where quotes do not fit together, the start of the next row is unknown:
 * that ends the file.
 */
final class CsvRows implements RawRow.Source, Closeable {
  private final RowLimit limit;
  private final CSVParser parser;
  private final Iterator<CSVRecord> records;
  private final long skipped;
  private EmptyRows empty = new EmptyRows(false);
  private boolean ended;

  /** Reads from the dialect's first line on. The caller closes {@code in} if this fails. */
  CsvRows(Reader in, CsvDialect dialect, int maxRowChars) throws IOException {
    this(below(in, dialect.firstLine() - 1), dialect.firstLine() - 1, dialect, maxRowChars);
  }

  /** Reads what is left of a file after so many lines. */
  CsvRows(Reader rest, long skipped, CsvDialect dialect, int maxRowChars) throws IOException {
    this.skipped = skipped;
    limit = new RowLimit(rest, maxRowChars, dialect.delimiter());
    parser =
        CSVFormat.RFC4180
            .builder()
            .setDelimiter(dialect.delimiter())
            .setQuote(dialect.quotes() ? Character.valueOf('"') : null)
            .setIgnoreSurroundingSpaces(dialect.spaced())
            .setIgnoreEmptyLines(false)
            .get()
            .parse(limit);
    records = parser.iterator();
  }

  /** Has the empty rows noted, which {@link #next} leaves out. */
  CsvRows noting(EmptyRows into) {
    empty = into;
    return this;
  }

  /** What follows some lines, whatever quotes they hold. */
  private static Reader below(Reader in, long lines) throws IOException {
    if (lines == 0) {
      return in;
    }
    BufferedReader rest = new BufferedReader(in);
    for (long left = lines; left > 0; ) {
      int c = rest.read();
      if (c == '\r') {
        rest.mark(1);
        if (rest.read() != '\n') {
          rest.reset();
        }
      }
      left -= c < 0 || c == '\r' || c == '\n' ? 1 : 0;
    }
    return rest;
  }

  @Override
  public RawRow next() throws IOException {
    while (!ended) {
      long line = skipped + parser.getCurrentLineNumber() + 1;
      try {
        if (!records.hasNext()) {
          return null;
        }
        RawRow row =
            new RawRow(
                line, skipped + parser.getCurrentLineNumber(), records.next().values(), null, null);
        limit.nextRow();
        if (row.extent() > 0) {
          return row;
        }
        empty.note(line, row.width() > 1);
      } catch (UncheckedIOException e) {
        ended = true;
        return new RawRow(line, line, new String[0], null, fault(e.getCause()));
      }
    }
    return null;
  }

  /** Whether a row beyond the limits has ended the file. */
  boolean isTooLong() {
    return limit.exceeded();
  }

  private String fault(IOException cause) throws IOException {
    if (limit.exceeded()) {
      return cause.getMessage();
    }
    if (cause instanceof CSVException) {
      // The parser's words are about positions; what is meant is always one of these two.
      return "quotes do not fit together: a quote in a text must be doubled and one that opens must"
          + " close; what follows in this CSV file was not read. If quotes are ordinary characters"
          + " here, set data.quotes: false (--quotes false)";
    }
    throw cause;
  }

  @Override
  public void close() throws IOException {
    parser.close();
  }
}
