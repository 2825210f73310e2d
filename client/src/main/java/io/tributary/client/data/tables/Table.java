package io.tributary.client.data.tables;

import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Records;
import io.tributary.client.data.cells.NumberStyle;
import io.tributary.client.data.cells.NumberSurvey;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.files.BadTextException;
import io.tributary.client.data.files.DamagedRecords;
import io.tributary.client.data.files.DataErrors;
import io.tributary.client.data.files.MemoryBounds;
import io.tributary.client.data.files.RowReader;
import io.tributary.client.data.files.Rows;
import io.tributary.client.data.files.SourceKeys;
import io.tributary.client.data.files.TableFiles;
import io.tributary.client.data.images.ImageGroups;
import io.tributary.client.data.images.Picture;
import io.tributary.client.data.images.SiteImages;
import io.tributary.client.data.images.StoredImage;
import io.tributary.common.config.Checks;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.Word;
import io.tributary.common.model.Feature;
import io.tributary.common.model.ImageSize;
import io.tributary.common.model.Label;
import io.tributary.common.runtime.JavaOptions;
import io.tributary.training.examples.RecordPersons;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cells of a site's table, read once and without a job: every job, check and report then takes
 * a fraction of the time that parsing takes. Immutable once it is read, and safe on any thread.
 *
 * <p>The first reading takes each number by itself and surveys the columns. Only if a whole column
 * then shows that a cell such as 1.234 means something else are the files read a second time.
 */
public final class Table {
  private static final Logger LOG = LoggerFactory.getLogger(Table.class);

  /** Heap that a column needs beside its cells. */
  private static final int BYTES_A_COLUMN = 1_024;

  /** Where the style of a column's numbers comes from, unless the site states it. */
  private enum Pass {
    SURVEY,
    AS_SURVEYED,
    BY_CELL
  }

  /** One column, with what people want to know of it. */
  public static final class Column {
    private final String name;
    private final ColumnCells cells;

    private Column(String name, ColumnCells cells) {
      this.name = name;
      this.cells = cells;
    }

    /** As in the header. */
    public String name() {
      return name;
    }

    /** Of the cells that are numbers. */
    public DoubleSummaryStatistics numbers() {
      return cells.numbers();
    }

    /** Cells that are empty, or say so. */
    public long gaps() {
      return cells.missing();
    }

    /** Whether {@link #values} has all: there are not very many, and none is very long. */
    public boolean complete() {
      return cells.complete();
    }

    /** How often each value occurs, gaps apart, under its most frequent spelling. */
    public SortedMap<String, Long> values() {
      return Vocabulary.merged(spellings());
    }

    /** How often each spelling of a value occurs. */
    public Map<String, Long> spellings() {
      return cells.counts(false);
    }

    /** The markers of a missing value that occur. */
    public List<String> missingValues() {
      return List.copyOf(cells.counts(true).keySet());
    }
  }

  private final DataSource source;
  private final DataLimits limits;
  private final List<Column> columns = new ArrayList<>();
  private final NavigableMap<Integer, Path> files = new TreeMap<>(); // by their first rows
  private final TableFiles reader;
  private final Pass pass;
  private final DamagedRecords damaged;
  private final NumberStyles styles;
  private List<String> header = List.of();
  private ColumnEntries entries;
  private ColumnEntries rules; // the same, but blind to names that depend on the records
  private CellStore store; // the columns, and the line
  private TablePictures pictures; // null without images; with them, the only column is the label
  private int rows;
  private long maxCells = Long.MAX_VALUE; // later rows are only surveyed
  private long rowsNotKept;
  private int personColumn = -1;
  private long[] personOfRow = {};
  private int[] hashOfRow = {};
  private PatientIds patients = new PatientIds(List.of());
  private boolean exact; // then the remainder of each number follows the line
  private Table exactCopy; // guarded by this

  private long[] recordNames; // of a private job's rows
  private List<Object> lastColumns; // guarded by this
  private Table lastByRecord;

  private Table(DataSource source, DataLimits limits, Pass pass, NumberStyles surveyed) {
    this(source, limits, pass, surveyed, DamagedRecords.REFUSED);
  }

  private Table(
      DataSource source,
      DataLimits limits,
      Pass pass,
      NumberStyles surveyed,
      DamagedRecords damaged) {
    this.reader = new TableFiles(source, limits, damaged);
    this.damaged = damaged;
    this.pass = pass;
    this.entries = new ColumnEntries(source, List.of());
    this.rules = entries;
    this.styles = surveyed == null ? new NumberStyles(reader) : surveyed;
    this.source = source;
    this.limits = limits;
  }

  /**
   * Reads a table.
   *
   * @throws UserErrorException naming file, line and remedy
   */
  public static Table read(DataSource source, DataLimits limits) {
    return read(source, limits, false);
  }

  /** Reads a table, and if it is exact keeps its numbers as doubles, in twice the memory. */
  public static Table read(DataSource source, DataLimits limits, boolean exact) {
    return read(source, limits, empty -> empty.exact = exact);
  }

  /** Surveys all rows, also the empty ones, and keeps the first, up to so many cells. */
  static Table toAnswer(DataSource source, DataLimits limits, long maxCells) {
    return read(
        source,
        limits,
        empty -> {
          empty.exact = true;
          empty.maxCells = maxCells;
          empty.reader.keepingEmptyRows();
        });
  }

  private static Table read(DataSource source, DataLimits limits, Consumer<Table> setUp) {
    if (SourceKeys.holdsImages(source)) {
      return ofImages(source, limits, null, DamagedRecords.REFUSED);
    }
    Table table =
        surveyed(
            source,
            limits,
            empty -> {
              setUp.accept(empty);
              return empty::begin;
            });
    return table.requireRows();
  }

  private Table requireRows() {
    if (rows == 0) {
      throw DataErrors.failed(source.path() + " has no rows below its header: give some", null);
    }
    return this;
  }

  /** Reads each row by itself, and blanks the damaged ones. */
  public static Table withBlanks(DataSource source, DataLimits limits, DamagedRecords damaged) {
    Table table = new Table(keepingTotals(source), limits, Pass.BY_CELL, null, damaged);
    table.reader.read(table::begin);
    damaged.requireMostSound(table.rows);
    return table.requireRows();
  }

  private static DataSource keepingTotals(DataSource source) {
    return source.footerRows() == null && SourceKeys.completed(source).format() == DataFormat.CSV
        ? Kinds.with(source, "footer-rows", 0)
        : source;
  }

  /** Makes a table of rows in memory, whose numbers have a decimal point. */
  public static Table of(List<String> names, List<String[]> rows) {
    DataSource source =
        DataSource.builder().path("rows").format(DataFormat.CSV).decimalComma(false).build();
    Table table = new Table(source, DataLimits.standard(), Pass.BY_CELL, null).exactWith(names);
    for (String[] cells : rows) {
      Checks.range("the number of cells in a row", cells.length, names.size(), names.size());
      table.add(Path.of(source.path()), table.rows + 1L, cells);
    }
    return table;
  }

  /** An empty table that reads cells as this one does. */
  Table emptyPart() {
    return new Table(source, limits, pass == Pass.SURVEY ? Pass.BY_CELL : pass, styles)
        .exactWith(header);
  }

  private Table exactWith(List<String> names) {
    exact = true;
    makeColumns(names, Long.MAX_VALUE);
    return this;
  }

  long rowsNotKept() {
    return rowsNotKept;
  }

  private static Table surveyed(
      DataSource source, DataLimits limits, Function<Table, Rows.Header> filling) {
    // A database writes its numbers with a point, and is not asked twice.
    Table table =
        new Table(source, limits, source.database() == null ? Pass.SURVEY : Pass.BY_CELL, null);
    table.reader.read(filling.apply(table));
    table.styles.end();
    if (table.styles.changesCells()) {
      table = new Table(source, limits, Pass.AS_SURVEYED, table.styles);
      table.reader.read(filling.apply(table));
    }
    return table;
  }

  /**
   * Reads the files again for a private job. Which spellings are kept then follows from the job and
   * the site's file: as the first ones of a column, they would let one row change how others are
   * read. For the same reason neither number formats nor totals are detected, and a damaged row is
   * blank.
   *
   * @param dealt whether a simulation has dealt out the rows of this table, which must keep their
   *     places
   */
  public synchronized Table byRecord(List<Feature> features, Label label, boolean dealt) {
    if (holdsPictures()) { // all of their labels are kept
      if (recordNames == null) {
        IntFunction<String> labels = texts(0);
        recordNames =
            IntStream.range(0, rows)
                .mapToLong(row ->
                    source.person() != null
                        ? images().get(row).person()
                        : Records.name(pictures.digest(row) + labels.apply(row)))
                .toArray();
      }
      return this;
    }
    if (List.of(features, label, dealt).equals(lastColumns)) {
      return lastByRecord;
    }
    lastColumns = null;
    lastByRecord = null;
    decisions()
        .forPrivateJob(features, label)
        .forEach(warning -> LOG.warn("{}", OneLine.of(warning.toString(), Integer.MAX_VALUE)));
    boolean keyed = SourceKeys.completed(source).format() == DataFormat.JSON_LINES;
    ColumnEntries unnamed = new ColumnEntries(source, List.of());
    Map<String, Set<String>> known = new TreeMap<>();
    for (int f = 0; f <= features.size(); f++) {
      Feature feature = f < features.size() ? features.get(f) : label.column();
      DataSource.Column here = (keyed ? unnamed : entries).of(feature.name(), f == features.size());

      Stream.of(feature.values(), here.values().keySet(), here.gaps())
          .filter(Objects::nonNull)
          .flatMap(Collection::stream)
          .map(Words::valueKey)
          .forEach(known.computeIfAbsent(here.name(), name -> new HashSet<>())::add);
    }
    Table table =
        new Table(
            dealt ? source : keepingTotals(source),
            limits,
            Pass.BY_CELL,
            null,
            DamagedRecords.blanked());
    LongStream.Builder hashes = LongStream.builder();
    table.reader.read(found -> {
      List<String> all = new ArrayList<>(found);
      if (keyed) { // whether any line has a key is content
        known.keySet().stream().filter(name -> !found.contains(name)).forEach(all::add);
      }
      Rows.Sink<String[]> sink = table.begin(all);
      table.rules = keyed ? unnamed : table.entries;
      Map<Integer, Set<String>> kept = new HashMap<>();
      known.forEach((name, keys) ->
          kept.computeIfAbsent(table.entries.indexOf(name), at -> new HashSet<>()).addAll(keys));
      for (int c = 0; c < all.size(); c++) {
        table.cellsOf(c).keepOnly(kept.getOrDefault(c, Set.of()));
      }
      int[] naming =
          source.person() != null
              ? new int[] {Rows.column(found, source.person(), "data.person")}
              : IntStream.range(0, found.size())
                  .boxed()
                  .sorted(Comparator.comparing(found::get))
                  .mapToInt(c -> c)
                  .toArray();
      return (file, line, cells) -> {
        StringBuilder record = new StringBuilder();
        for (int c : naming) {
          if (!cells[c].isBlank()) {
            record.append(found.get(c)).append('\0').append(cells[c].strip()).append('\0');
          }
        }
        hashes.add(
            source.person() == null
                ? Records.name(record.toString())
                : Records.person(cells[naming[0]]));
        sink.row(file, line, RowReader.fitted(cells, all.size()));
      };
    });
    table.damaged.requireMostSound(table.rows);
    table.recordNames = hashes.build().toArray();
    lastColumns = List.of(features, label, dealt);
    lastByRecord = table;
    return table;
  }

  /** Reads each row's person from the files, because a column keeps only its first values. */
  public long[] persons() {
    LongStream.Builder persons = LongStream.builder();
    new TableFiles(source, limits, DamagedRecords.blanked())
        .read(names -> {
          int column = Rows.column(names, source.person(), "data.person");
          return (file, line, cells) -> persons.add(Records.person(cells[column]));
        });
    return persons.build().toArray();
  }

  /** Reads a table with one row for each record: with {@code data.person}, each person's first. */
  static Table ofPersons(DataSource source, DataLimits limits) {
    if (source.person() == null || source.image() != null) {
      return read(source, limits);
    }
    return surveyed(
        source,
        limits,
        table ->
            names -> {
              Set<Long> seen = new HashSet<>(Set.of(Records.person("")));
              Rows.Sink<String[]> sink = table.begin(names);
              int person = table.entries.indexOf(source.person());
              return (file, line, cells) -> {
                if (seen.add(Records.person(cells[person]))) {
                  sink.row(file, line, cells);
                }
              };
            });
  }

  /** The images of a source. Files that have not changed since the earlier ones are not opened. */
  public static Table ofImages(
      DataSource source, DataLimits limits, SiteImages earlier, DamagedRecords damaged) {
    Table table = new Table(source, limits, Pass.BY_CELL, null);
    SiteImages images = SiteImages.read(source, limits, null, earlier, damaged);
    images.blankWarning(null).ifPresent(LOG::warn);
    table.pictures = new TablePictures(images, source.resize(), limits);
    table.makeColumns(List.of(Objects.requireNonNullElse(source.label(), "label")), Long.MAX_VALUE);
    for (int row = 0; row < images.count(); row++) {
      StoredImage image = images.get(row);
      table.add(image.file(), image.frame(), new String[] {image.ownLabel()});
    }
    Column labels = table.columns.get(0);
    if (source.image() != null && labels.gaps() == table.rows) {
      throw DataErrors.failed(
          source.path() + " has no images with a label: name its column by data.label", null);
    } else if (labels.gaps() == table.rows || (source.image() == null && !labels.complete())) {
      throw DataErrors.failed(
          source.path()
              + " has no images with a label, or thousands of labels: put them into a folder for each label, or name a table that lists them, with its column data.image",
          null);
    }
    return table;
  }

  /** Whether each row is a picture. */
  public boolean holdsPictures() {
    return pictures != null;
  }

  Picture picture(int row) {
    return pictures.get(row);
  }

  Optional<String> misfit(int row, ImageSize wanted) {
    return pictures.misfit(row, wanted);
  }

  public SiteImages images() {
    return pictures.images();
  }

  /** The records of some rows of a table that was read {@link #byRecord}. */
  public Records records(int[] some) {
    return new Records(
        IntStream.of(some).mapToLong(row -> recordNames[row]).toArray(), source.person() != null);
  }

  private Rows.Sink<String[]> begin(List<String> names) throws IOException {
    if (source.person() != null) {
      personColumn = Rows.column(names, source.person(), "data.person");
    } else {
      patients = new PatientIds(names);
    }
    if ((long) names.size() * BYTES_A_COLUMN > MemoryBounds.room(limits)) {
      throw new BadTextException(
          "has %d columns but this heap has room for %d: raise %s"
              .formatted(
                  names.size(), MemoryBounds.room(limits) / BYTES_A_COLUMN, JavaOptions.heap()));
    }
    makeColumns(names, MemoryBounds.room(limits));
    return this::add;
  }

  private void makeColumns(List<String> names, long roomBytes) {
    header = List.copyOf(names);
    entries = new ColumnEntries(source, names);
    rules = entries;
    store = new CellStore(source.path(), rowWidth(), roomBytes);
    ColumnCells.Room room = new ColumnCells.Room(names.size() + 1);
    Vocabulary missing = SourceKeys.statedMissing(source);
    Map<Integer, DataSource.Column> formats = entries.formats();
    for (String name : names) {
      DataSource.Column stated =
          formats.getOrDefault(columns.size(), DataSource.Column.named(null));
      columns.add(
          new Column(
              name,
              new ColumnCells(
                  room,
                  missing,
                  stated.decimalComma() == null ? source.decimalComma() : stated.decimalComma(),
                  stated.dates())));
    }
  }

  private void add(Path file, long line, String[] cells) {
    add(file, line, cells, reader);
  }

  void add(Path file, long line, String[] cells, TableFiles from) {
    if (rows == limits.maxTableRows()) {
      throw DataErrors.failed(
          "%s has more than the %s rows that a heap of %s bytes can list: raise %s"
              .formatted(source.path(), rows, limits.heapBytes(), JavaOptions.heap()),
          null);
    }
    if (rows == 0 || !files.lastEntry().getValue().equals(file)) {
      beginFile(file);
    }
    int[] row = new int[rowWidth()];
    for (int c = 0; c < cells.length; c++) {
      row[c] = cellsOf(c).add(Words.strip(cells[c]), from.storesNumber(c), line);
      if (exact) {
        row[cells.length + 1 + c] = cellsOf(c).lastRemainder();
      }
    }
    if ((long) rows * cells.length >= maxCells) {
      rowsNotKept++;
      return;
    }
    row[cells.length] = (int) line;
    store.add(row);
    patients.add(cells);
    if (rows == hashOfRow.length) {
      hashOfRow = Arrays.copyOf(hashOfRow, rows + rows / 2 + 1);
    }
    for (int c = 0; c < cells.length; c++) {
      long cell = cells[c].hashCode() * (2L * header.get(c).hashCode() + 1) * 0x9E3779B97F4A7C15L;
      hashOfRow[rows] += Long.hashCode((cell ^ (cell >>> 29)) * 0xBF58476D1CE4E5B9L);
    }
    if (personColumn >= 0) {
      if (rows == personOfRow.length) {
        personOfRow = Arrays.copyOf(personOfRow, rows + rows / 2 + 1);
      }
      personOfRow[rows] = Records.person(cells[personColumn]);
    }
    rows++;
  }

  private int rowWidth() {
    return (exact ? 2 : 1) * header.size() + 1;
  }

  /** This table with all digits of its numbers; the files are read again unless it has them. */
  synchronized Table exact() {
    if (exactCopy == null) {
      exactCopy = exact ? this : read(source, limits, true);
    }
    return exactCopy;
  }

  /** The number in one of a row's {@link #cells} of an exact table, or NaN. */
  double exactNumber(int[] cells, int column) {
    float rounded = cellsOf(column).number(cells[column]);
    return Float.isNaN(rounded)
        ? rounded
        : Double.longBitsToDouble(
            Double.doubleToRawLongBits(rounded) + cells[columns.size() + 1 + column]);
  }

  private void beginFile(Path file) {
    files.put(rows, file);
    NumberSurvey[] surveys = pass == Pass.SURVEY ? styles.begin(file, columns.size()) : null;
    for (int c = 0; c < columns.size(); c++) {
      cellsOf(c)
          .beginFile(
              pass == Pass.AS_SURVEYED ? styles.of(file, c) : NumberStyle.BY_CELL,
              surveys == null ? null : surveys[c]);
    }
  }

  /** The number that a text spells by itself or with the stated decimal comma, or NaN. */
  public float number(String text) {
    return Numeral.of(text)
        .in(Boolean.TRUE.equals(source.decimalComma()) ? NumberStyle.COMMA : NumberStyle.BY_CELL);
  }

  /** The number in a cell, as its column is written, or NaN. */
  public float number(int row, int column) {
    return cellsOf(column).number(cellAt(row, column));
  }

  /** What was stated or detected when it was read. */
  public TableDecisions decisions() {
    return new TableDecisions(this, reader, styles);
  }

  ColumnCells cellsOf(int column) {
    return columns.get(column).cells;
  }

  ColumnEntries entries() {
    return rules;
  }

  /** See {@link Vocabulary#indexOf}. */
  int indexOf(String name) {
    return entries.indexOf(name);
  }

  /** Whether it was read for a private job. */
  boolean isByRecord() {
    return recordNames != null;
  }

  /** See {@link ColumnEntries#mistyped}; none where the names depend on the records. */
  Map<String, String> mistyped(List<String> jobNames) {
    return rules == entries ? entries.mistyped(jobNames) : Map.of();
  }

  /** The cells of a row, and then its line. */
  int[] cells(int row) {
    return store.row(row);
  }

  /** One cell, without a copy of its row. */
  int cellAt(int row, int column) {
    return store.cell(row, column);
  }

  /** The cells of a column as texts, by row. */
  public IntFunction<String> texts(int column) {
    List<String> words = cellsOf(column).words();
    return row -> {
      int cell = cellAt(row, column);
      float number = Float.intBitsToFloat(cell);
      if (ColumnCells.wordOf(cell) >= 0) {
        return words.get(ColumnCells.wordOf(cell));
      }
      return Float.isFinite(number) ? Word.of(number) : "(a long text, or one of very many)";
    };
  }

  /**
   * The column that a key or an option names.
   *
   * @throws UserErrorException unless there is exactly one
   */
  public int column(String name, String key) {
    try {
      int at = indexOf(name);
      return at >= 0 ? at : Rows.column(header, name, key);
    } catch (IOException e) {
      throw new UserErrorException(
          UserErrorException.Kind.USAGE, source.path() + " " + e.getMessage(), e);
    }
  }

  /** The names of all columns. */
  public List<String> names() {
    return header;
  }

  /** All columns. */
  public List<Column> columns() {
    return Collections.unmodifiableList(columns);
  }

  /** Number of rows. */
  public int rows() {
    return rows;
  }

  /**
   * Returns a number that the rows of one person share, or 0 if the row's {@code data.person} is
   * missing. Without that key, and for images, each row has its own.
   */
  public long person(int row) {
    return personColumn < 0 ? row + 1L : personOfRow[row];
  }

  /** The same, but without that key it goes by a column with a name such as {@code patient_id}. */
  public long patient(int row) {
    return personColumn < 0 ? patients.of(row) : personOfRow[row];
  }

  /**
   * Names a column that seems to identify persons, and has one of them twice at a site. It is empty
   * if the source says who is who.
   *
   * @param site a number that the rows of one site share
   */
  public Optional<String> repeatedId(IntToLongFunction site) {
    return source.independentRows() == null ? patients.repeated(site) : Optional.empty();
  }

  /** Says whose these rows are, as far as the table tells, whatever a job states. */
  public RecordPersons personsOf(int[] some) {
    if (holdsPictures()) {
      return ImageGroups.persons(images(), some);
    }
    RecordPersons persons = RecordPersons.of(IntStream.of(some).mapToLong(this::patient));
    return persons.repeat() && (personColumn >= 0 || repeatedId(row -> 0).isPresent())
        ? persons
        : RecordPersons.NONE;
  }

  /** Returns a hash of all cells of a row as they are written, in any order of the columns. */
  public int hashOfRow(int row) {
    return hashOfRow[row];
  }

  /** The file that a row stands in. */
  public Path file(int row) {
    return files.floorEntry(row).getValue();
  }

  /** The line in which a row begins, from 1. */
  public long line(int row) {
    return Integer.toUnsignedLong(cellAt(row, columns.size()));
  }

  /** Where and how it was read. */
  public DataSource source() {
    return source;
  }
}
