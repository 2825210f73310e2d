package io.tributary.client.data.files;

import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.FileLayout;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.common.config.OneLine;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The one reader of files with rows, for tables, labelled texts and predictions alike. It detects
 * what the site does not state, and keeps what it has decided.
 *
 * <pre>
 *   UnpackedBytes ─► DataText ───────┬► JsonRows
 *                                    └► CsvRows ─┬► TableHead ─► TableFooter
 *                                    BinaryRows ─┘
 * </pre>
 */
public final class RowReader {
  /** With fewer delimiters in it, a quoted cell that looks like rows may well be a text. */
  private static final int TELLING_DELIMITERS = 5;

  private final DataSource source;
  private final DataLimits limits;
  private final Rows.Sink<String> errors;
  private final Rows.Sink<String> bad = this::refuse;
  private final DamagedRecords damaged;
  private final BlankRows blanks;
  private final DataProblems warnings;
  private final Map<Path, FileLayout> layouts = new LinkedHashMap<>();
  private BitSet numbers;
  private boolean foundSummary;
  private boolean keepsEmptyRows;
  private String person; // of the row at hand; null if its cells are not in their places
  private Supplier<List<String>> likelyIds = List::of; // of that row

  /** A reader that tells {@code bad} what is wrong with a row, and goes on with the next. */
  public RowReader(
      DataSource source, DataLimits limits, DataProblems warnings, Rows.Sink<String> bad) {
    this(source, limits, warnings, bad, DamagedRecords.REFUSED, bad);
  }

  /**
   * A reader that may blank damaged rows. {@code blank} then gets the person of each, or an empty
   * text, and {@code errors} only what ends a file.
   */
  public RowReader(
      DataSource source,
      DataLimits limits,
      DataProblems warnings,
      Rows.Sink<String> errors,
      DamagedRecords damaged,
      Rows.Sink<String> blank) {
    this.source = source;
    this.limits = limits;
    this.warnings = warnings;
    this.errors = errors;
    this.damaged = damaged;
    this.blanks = new BlankRows(damaged, blank);
  }

  /** Hands on rows without a value too, for answers that are matched to rows by position. */
  public RowReader keepingEmptyRows() {
    keepsEmptyRows = true;
    return this;
  }

  boolean keepsEmptyRows() {
    return keepsEmptyRows;
  }

  /** Reports a row that its reader cannot use. */
  public void refuse(Path file, long line, String problem) throws IOException {
    if (!damaged.areBlanked()) {
      errors.row(file, line, problem);
    } else if (source.person() == null || person != null) {
      blanks.add(file, line, Objects.toString(person, ""));
    } else {
      blanks.addLater(file, line, likelyIds.get());
    }
  }

  /** Keeps track of the persons of the rows that a sink gets, if blank records need that. */
  private <R> Rows.Sink<R> withPersons(Rows.Sink<R> sink, Function<R, String> personOf) {
    if (!damaged.areBlanked() || source.person() == null) {
      return sink;
    }
    return (file, line, row) -> {
      person = personOf.apply(row);
      blanks.seen(person);
      try {
        sink.row(file, line, row);
      } catch (BadTextException e) {
        refuse(file, line, e.getMessage());
      }
      person = null;
    };
  }

  private String personOf(Map<String, JsonRows.Value> object) {
    JsonRows.Value value = JsonRows.value(object, source.person());
    return value == null ? "" : value.cell();
  }

  /** A column's cell as counted from the row's start, and from its end. */
  private static List<String> likelyCells(RawRow row, int column, int width) {
    int fromEnd = row.width() - width + column;
    return (column == 0
            ? IntStream.of(0)
            : column == width - 1 ? IntStream.of(fromEnd, column) : IntStream.of(column, fromEnd))
        .filter(at -> at >= 0 && at < row.width())
        .mapToObj(at -> row.cells()[at])
        .toList();
  }

  public boolean blanksDamagedRows() {
    return damaged.areBlanked();
  }

  /** Of the files that were read. */
  public List<FileLayout> layouts() {
    return List.copyOf(layouts.values());
  }

  public FileLayout layout(Path file) {
    return layouts.get(file);
  }

  /** Whether the file stores this cell of the current row as a number. */
  public boolean storesNumber(int column) {
    return numbers != null && numbers.get(column);
  }

  /** The characters of a file that is no table. */
  public Reader text(Path file, String format) throws IOException {
    BinaryRows.requireText(file, source);
    return noted(file, format, open(file));
  }

  /** The characters of a file that is one text. Only a layout other than plain UTF-8 is noted. */
  public Reader wholeText(Path file) throws IOException {
    boolean packed = UnpackedBytes.isGzip(file);
    DataText in = DataText.open(file, source.encoding(), Long.MAX_VALUE, true);
    return packed || !in.encoding().equals(DataSource.UTF_8) ? noted(file, "text", in) : in;
  }

  private Reader noted(Path file, String format, DataText in) throws IOException {
    layouts.put(
        file,
        new FileLayout(file.toString(), packed(file, format), in.encoding(), null, null, null));
    return in;
  }

  /**
   * Reads JSON Lines, or the list in a .json file. A sink refuses a row by {@link
   * BadTextException}.
   */
  public void objects(Path file, Rows.Sink<Map<String, JsonRows.Value>> sink) throws IOException {
    JsonRows rows = new JsonRows(limits, bad);
    likelyIds = () -> rows.guess(source.person());
    if (FileFormats.isJson(file) && beginsList(file)) {
      Rows.Sink<Map<String, JsonRows.Value>> decoded =
          (in, line, item) -> {
            if (damaged.areBlanked() && DataText.isDamaged(item.toString())) {
              throw new BadTextException("the item is in another encoding");
            }
            sink.row(in, line, item);
          };
      rows.readList(file, text(file, "JSON list"), withPersons(decoded, this::personOf), errors);
    } else {
      rows.read(file, text(file, "JSON Lines"), withPersons(sink, this::personOf));
    }
    blanks.endFile(file);
  }

  /**
   * Reads a Parquet file as objects, if it has a list under one of these names.
   *
   * @return false for any other file, of which nothing is read
   */
  public boolean objectsWithLists(
      Path file, Collection<String> names, Rows.Sink<Map<String, JsonRows.Value>> sink)
      throws IOException {
    try (BinaryRows binary = BinaryRows.withLists(file, source, names).orElse(null)) {
      if (binary == null) {
        return false;
      }
      layouts.put(file, new FileLayout(file.toString(), binary.description(), null, null, null, 0));
      EmptyRows empty = new EmptyRows(keepsEmptyRows);
      RawRow header = binary.noting(empty).next();
      requireColumns(header.width());
      Rows.Sink<String[]> blank =
          (in, line, cells) -> sink.row(in, line, BinaryRows.emptyObject(header));
      for (RawRow row = binary.next(); row != null; row = binary.next()) {
        try {
          empty.putBack(file, row.line(), header.width(), blank);
          withPersons(sink, this::personOf).row(file, row.line(), binary.object(header, row));
        } catch (BadTextException e) {
          bad.row(file, row.line(), e.getMessage());
        }
      }
      empty.putBack(file, Long.MAX_VALUE, header.width(), blank);
      return true;
    }
  }

  private boolean beginsList(Path file) throws IOException {
    try (Reader in = new BufferedReader(text(file, "JSON"))) {
      int first = in.read();
      while (Character.isWhitespace(first)) {
        first = in.read();
      }
      return first == '[';
    }
  }

  /** Reads the sentences of a CoNLL file. */
  public void sentences(Path file, Rows.Sink<AnnotatedText> sink) throws IOException {
    new ConllRows(file, limits, bad, sink).read(text(file, "CoNLL"), source, warnings);
    blanks.endFile(file);
  }

  /** Reads CSV or a binary table, whichever the file holds. */
  public void cells(Path file, Rows.Header header) throws IOException {
    EmptyRows empty = new EmptyRows(keepsEmptyRows);
    try (BinaryRows binary = BinaryRows.open(file, source).orElse(null)) {
      if (binary != null) {
        TableHead head = new TableHead(binary.noting(empty), source, binary.isSheet());
        int footer = copy(file, head, null, empty, binary.isSheet(), header);
        boolean sheet = binary.isSheet() && !head.isEmpty();
        layouts.put(
            file,
            new FileLayout(
                file.toString(),
                binary.description(),
                null,
                null,
                sheet ? head.first().line() : null,
                footer));
        return;
      }
    }
    CsvDialect dialect;
    try (Reader in = open(file)) {
      dialect = CsvDialect.detect(in, file, source, damaged);
    }
    try (DataText in = open(file)) {
      RawRow.Source rows =
          damaged.areBlanked()
              ? new ResumingRows(in, dialect, limits.maxRowChars(), swallowing(file, dialect))
              : new CsvRows(in, dialect, limits.maxRowChars()).noting(empty);
      TableHead head = new TableHead(rows, source, true);
      // A header is no record, so it is refused under privacy too.
      if (!head.isEmpty()
          && head.names().stream()
              .anyMatch(name -> DataText.isDamaged(name) || name.indexOf(0) >= 0)) {
        throw DataText.wrongEncoding(in.encoding(), head.first().line());
      }
      int footer = copy(file, head, dialect, empty, false, header);
      layouts.put(
          file,
          new FileLayout(
              file.toString(),
              packed(file, "CSV"),
              in.encoding(),
              dialect.delimiterName(),
              head.isEmpty() ? null : head.first().line(),
              footer));
    }
  }

  /** Tells rows that two stray quotes have joined from one row, sound or not, with line breaks. */
  private Predicate<RawRow> swallowing(Path file, CsvDialect dialect) throws IOException {
    try (Reader in = open(file)) {
      TableHead head =
          new TableHead(
              new ResumingRows(in, dialect, limits.maxRowChars(), row -> false), source, true);
      if (head.isEmpty()) {
        return row -> false;
      }
      int width = head.rowWidth();
      int columns = head.names().size();
      return row ->
          row.line() >= head.first().line()
              && (row.width() == width
                  ? source.quotes() == null
                      && dialect.swallowingCell(row) >= 0
                      && isTelling(row, columns)
                  : dialect.widthOfLastLine(row) == width);
    }
  }

  private static boolean isTelling(RawRow row, int columns) {
    return (row.lastLine() - row.line()) * (columns - 1) >= TELLING_DELIMITERS;
  }

  private static String packed(Path file, String format) throws IOException {
    return UnpackedBytes.isGzip(file) ? format + " in gzip" : format;
  }

  private DataText open(Path file) throws IOException {
    return DataText.open(file, source.encoding(), limits.maxFileBytes(), !damaged.areBlanked());
  }

  /**
   * Hands on the header and the rows of data.
   *
   * @param dialect null for a binary table, whose cells cannot slip into another column
   * @param isSheet whether the table ends with its last value, since empty rows follow in any case
   * @return the number of rows in the footer
   */
  private int copy(
      Path file,
      TableHead head,
      CsvDialect dialect,
      EmptyRows empty,
      boolean isSheet,
      Rows.Header header)
      throws IOException {
    if (head.isEmpty()) {
      RawRow broken = head.next();
      if (broken != null) {
        bad.row(file, broken.line(), broken.fault());
      }
      return 0;
    }
    if (head.hasBrokenHeader()) {
      throw new BadTextException("has a stray quote in its header: remove it");
    }
    requireColumns(head.first().width());
    List<String> names = head.names();
    int width = head.rowWidth();
    int ids = source.person() == null ? -1 : Vocabulary.ofNames(names).indexOf(source.person());
    Rows.Sink<String[]> sink =
        withPersons(header.columns(names), cells -> ids < 0 ? "" : cells[ids]);
    // "Total" is a text like any other.
    TableFooter rows =
        new TableFooter(
            head,
            source.footerRows() == null && (source.text() != null || source.chat() != null)
                ? Integer.valueOf(0)
                : source.footerRows(),
            names.size(),
            empty,
            (row, warning) -> warnings.warn(file, row.line(), warning));
    empty.beginAfter(SourceKeys.hasHeader(source) ? head.first().lastLine() : 0);
    for (RawRow row = rows.next(); row != null; row = rows.next()) {
      empty.putBack(file, row.line(), names.size(), sink);
      RawRow atHand = row;
      likelyIds = () -> likelyCells(atHand, ids, width);
      if (row.fault() != null) {
        bad.row(file, row.line(), row.fault());
      } else if (damaged.areBlanked() && Stream.of(row.cells()).anyMatch(DataText::isDamaged)) {
        bad.row(file, row.line(), "the row is in another encoding");
      } else if (dialect != null && (row.width() != width || row.extent() > names.size())) {
        bad.row(file, row.line(), misfit(row, names.size(), width));
      } else if (dialect == null || quotesAreSound(file, row, names, dialect)) {
        numbers = row.numbers();
        sink.row(file, row.line(), fitted(row.cells(), names.size()));
      }
    }
    if (!isSheet) {
      empty.putBack(file, rows.firstLine(), names.size(), sink);
    }
    blanks.endFile(file);
    foundSummary |= rows.foundSummary();
    return rows.size();
  }

  /** Whether totals or notes were found in any file, and left out. */
  public boolean foundSummary() {
    return foundSummary;
  }

  /** Cut, or filled up with empty cells. */
  public static String[] fitted(String[] cells, int width) {
    if (cells.length == width) {
      return cells;
    }
    String[] fitted = Arrays.copyOf(cells, width);
    Arrays.fill(fitted, Math.min(width, cells.length), width, "");
    return fitted;
  }

  private static String misfit(RawRow row, int names, int width) {
    String remedy = "put quotes around a text that holds the delimiter, or mend the row";
    if (row.lastLine() > row.line()) {
      remedy =
          "a quote in it closes only in line "
              + row.lastLine()
              + ". Is it a stray quote? Else "
              + remedy;
    } else if (width == 1) {
      remedy += ". If a title stands above the header, set data.header-line (--header-line)";
    } else if (row.width() == width + 1 && row.line() == 2) {
      remedy += ". If R has written row names, write it again with row.names = FALSE";
    } else if (row.width() == 1) {
      remedy +=
          ". If \"%s\" is a note below the table, set data.footer-rows (--footer-rows)"
              .formatted(DataErrors.shown(List.of(row.cells())));
    }
    return "the row has %s columns but the first row has %s: %s"
        .formatted(row.width(), row.width() == width ? names : width, remedy);
  }

  private boolean quotesAreSound(Path file, RawRow row, List<String> names, CsvDialect dialect)
      throws IOException {
    int column =
        row.lastLine() > row.line() && source.quotes() == null ? dialect.swallowingCell(row) : -1;
    if (column < 0 || column >= names.size()) {
      return true;
    }
    String message =
        ("a quote in column %s closes only in line %d, and the lines up to there look like rows. If it is a stray"
                + " quote, remove it, or set data.quotes: false (--quotes false). If they are one cell, set data.quotes: true")
            .formatted(OneLine.of(names.get(column)), row.lastLine());
    if (!isTelling(row, names.size())) {
      warnings.warn(file, row.line(), message);
      return true;
    }
    bad.row(file, row.line(), message);
    return false;
  }

  public void requireColumns(int count) throws BadTextException {
    if (count > limits.maxColumns()) {
      throw new BadTextException(
          "has " + count + " columns but the bound is " + limits.maxColumns() + ": export fewer");
    }
  }
}
