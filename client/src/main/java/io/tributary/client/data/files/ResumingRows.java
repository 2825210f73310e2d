package io.tributary.client.data.files;

import java.io.IOException;
import java.io.Reader;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Parses CSV, and goes on after a stray quote or an endless row. That row is then its first line
 * alone, and the lines that it would swallow are parsed again.
 */
@NullMarked
final class ResumingRows implements RawRow.Source {
  private static final int PIECE = 8 << 10;

  private final Reader in;
  private final CsvDialect dialect;
  private final int maxRowChars;
  private final Predicate<RawRow> swallows;
  private final StringBuilder kept = new StringBuilder(); // what the parser may need again
  private final char[] piece = new char[PIECE];
  private long line = 1;
  private int lineStart; // in kept, as the next
  private int parsed;
  private CsvRows rows;

  /** The predicate says whether a row of several lines is in truth several rows. */
  ResumingRows(Reader in, CsvDialect dialect, int maxRowChars, Predicate<RawRow> swallows)
      throws IOException {
    this.in = in;
    this.dialect = dialect;
    this.maxRowChars = maxRowChars;
    this.swallows = swallows;
    this.rows = parserAt(dialect.firstLine());
  }

  @Override
  public @Nullable RawRow next() throws IOException {
    RawRow row = rows.next();
    if (row == null) {
      return null;
    }
    skipTo(row.line());
    if (row.fault() == null && (row.lastLine() == row.line() || !swallows.test(row))) {
      return row;
    }
    String first =
        kept.substring(lineStart, Math.min(kept.length(), lineStart + PIECE))
            .lines()
            .findFirst()
            .orElse("");
    rows = parserAt(row.line() + 1);
    String[] cells =
        first.replace("\"", "").split(Pattern.quote(String.valueOf(dialect.delimiter())), -1);
    return new RawRow(
        row.line(), row.line(), cells, null, "the row has a stray quote, or is too long");
  }

  private CsvRows parserAt(long firstLine) throws IOException {
    skipTo(firstLine);
    parsed = lineStart;
    Reader rest =
        new Reader() {
          @Override
          public int read(char[] target, int offset, int length) throws IOException {
            if (!has(parsed)) {
              return -1;
            }
            int count = Math.min(length, kept.length() - parsed);
            kept.getChars(parsed, parsed + count, target, offset);
            parsed += count;
            return count;
          }

          @Override
          public void close() {}
        };
    return new CsvRows(rest, firstLine - 1, dialect, maxRowChars);
  }

  private void skipTo(long wanted) throws IOException {
    while (line < wanted && has(lineStart)) {
      char next = kept.charAt(lineStart++);
      if (next == '\n' || (next == '\r' && !(has(lineStart) && kept.charAt(lineStart) == '\n'))) {
        line++;
      }
      if (lineStart > Math.max(PIECE, kept.length() / 2)) {
        kept.delete(0, lineStart);
        parsed -= lineStart;
        lineStart = 0;
      }
    }
  }

  private boolean has(int index) throws IOException {
    if (index == kept.length()) {
      kept.append(piece, 0, Math.max(0, in.read(piece)));
    }
    return index < kept.length();
  }
}
