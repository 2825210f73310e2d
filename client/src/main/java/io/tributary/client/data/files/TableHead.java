package io.tributary.client.data.files;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.cells.Vocabulary;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Finds the header among the first rows of a file, and then gives the rows of data. */
final class TableHead implements RawRow.Source {
  static final int SAMPLED_ROWS = 100;
  private static final int SAMPLED_CHARS = 1 << 20;

  private final RawRow.Source rest;
  private final DataSource source;
  private final List<RawRow> sample = new ArrayList<>();
  private final int header;
  private RawRow fault; // that ended the sample
  private int next;

  /**
   * Reads the first rows.
   *
   * @param mayHaveTitles false for a format that begins with the names
   */
  TableHead(RawRow.Source rows, DataSource source, boolean mayHaveTitles) throws IOException {
    this.rest = rows;
    this.source = source;
    for (long chars = 0; sample.size() < SAMPLED_ROWS && chars < SAMPLED_CHARS; ) {
      RawRow row = rows.next();
      if (row == null || row.endsFile()) {
        fault = row;
        break;
      }
      sample.add(row);
      chars += Stream.of(row.cells()).mapToLong(cell -> cell.length() + 1L).sum();
    }
    header =
        mayHaveTitles && SourceKeys.hasHeader(source) && source.headerLine() == null && !isEmpty()
            ? findHeader()
            : 0;
    next = SourceKeys.hasHeader(source) ? header + 1 : 0;
  }

  /** The last row that looks like names and has only titles above it; else the first row. */
  private int findHeader() {
    for (int at = 0; at < sample.size(); at++) {
      if ((at == 0 || followsBlank(at) || source.label() != null)
          && namesTheTexts(sample.get(at))) {
        return at;
      }
    }
    long[] filled = sample.stream().mapToLong(row -> row.filled().count()).toArray();
    int found = 0;
    long fullest = 0; // of the rows above, as the next two
    int extent = 0;
    int width = 0;
    for (int at = 1; at < sample.size() - 1; at++) {
      RawRow row = sample.get(at);
      fullest = Math.max(fullest, filled[at - 1]);
      extent = Math.max(extent, sample.get(at - 1).extent());
      width = Math.max(width, sample.get(at - 1).width());
      // A header may leave its first columns unnamed, as pandas does. A title ends early.
      boolean apart = 2 * fullest <= filled[at] || followsBlank(at) || width < row.width();
      if (apart
          && extent < row.extent()
          && fullest < filled[at]
          && median(filled, at + 1) > fullest
          && looksLikeNames(at, fullest)) {
        found = at;
      }
    }
    return found;
  }

  private static long median(long[] values, int from) {
    long[] sorted = Arrays.stream(values, from, values.length).sorted().toArray();
    return sorted[sorted.length / 2];
  }

  private boolean followsBlank(int at) {
    return sample.get(at).line() > sample.get(at - 1).lastLine() + 1;
  }

  /** Numbers, such as years, pass for names only below titles of one cell. */
  private boolean looksLikeNames(int at, long titleCells) {
    List<String> cells = sample.get(at).filled().toList();
    long numbers = cells.stream().filter(cell -> Numeral.of(cell).isNumber()).count();
    return numbers == 0
        || (titleCells == 1 && (followsBlank(at) ? numbers : 2 * numbers) < cells.size());
  }

  boolean isEmpty() {
    return sample.isEmpty();
  }

  boolean hasBrokenHeader() {
    return SourceKeys.hasHeader(source) && first().fault() != null;
  }

  /** The header, or without one the first row. */
  RawRow first() {
    return sample.get(header);
  }

  /** Columns without a header have their numbers as names, from 1. */
  List<String> names() {
    return names(first());
  }

  private List<String> names(RawRow row) {
    return IntStream.range(0, width(row))
        .mapToObj(
            i -> SourceKeys.hasHeader(source) ? row.cells()[i].strip() : Integer.toString(i + 1))
        .toList();
  }

  /** Whether the site names columns of texts, and the header has them and their label. */
  boolean namesTheTexts() {
    return namesTheTexts(first());
  }

  private boolean namesTheTexts(RawRow row) {
    return source.text() != null
        && row.width() <= MemoryBounds.MAX_COLUMNS
        && Stream.concat(source.text().stream(), Stream.ofNullable(source.label()))
            .allMatch(Vocabulary.ofNames(names(row))::contains);
  }

  /** Without a header, the first row may be the damaged one. */
  private int width(RawRow names) {
    return SourceKeys.hasHeader(source) || sample.size() < 3 ? names.width() : (int) usualWidth();
  }

  /** The median from the header on. */
  long usualWidth() {
    return median(sample.stream().mapToLong(RawRow::width).toArray(), header);
  }

  /** The header's width, or one more if most rows below it end with a spare delimiter. */
  int rowWidth() {
    int width = width(first());
    boolean spare =
        sample.size() > header + 2
            && 2
                    * sample.stream()
                        .skip(header + 1L)
                        .filter(row -> row.width() == width + 1 && row.extent() <= width)
                        .count()
                > sample.size() - header - 1
            && sample.stream().skip(header + 1L).anyMatch(row -> row.extent() == width);
    return spare ? width + 1 : width;
  }

  /** Whether quotes stop fitting within a few rows, as they do with a wrong delimiter. */
  boolean breaksEarly() {
    return fault != null && sample.size() < SAMPLED_ROWS / 10;
  }

  boolean isRectangle() {
    return sample.stream().allMatch(row -> row.width() == first().width());
  }

  @Override
  public RawRow next() throws IOException {
    if (next < sample.size()) {
      return sample.get(next++);
    }
    RawRow last = fault;
    fault = null;
    return last != null ? last : rest.next();
  }
}
