package io.tributary.client.data.files;

import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.FileLayout;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.common.config.UserErrorException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Reads all files of a source, or its query, as one table with the columns of the first file. For
 * one reading.
 */
public final class TableFiles {
  private final DataSource source;
  private final DataLimits limits;
  private final DataProblems warnings;
  private final RowReader reader;
  private List<String> first;
  private Rows.Sink<String[]> sink;
  private IntPredicate storesNumber;

  public TableFiles(DataSource stated, DataLimits limits) {
    this(stated, limits, DamagedRecords.REFUSED);
  }

  /** A row that is blanked comes with empty cells, but for its person. */
  public TableFiles(DataSource stated, DataLimits limits, DamagedRecords damaged) {
    this.source = SourceKeys.completed(stated);
    this.limits = limits;
    this.warnings = new DataProblems(limits.maxProblems());
    this.reader =
        new RowReader(
            source,
            limits,
            warnings,
            (file, line, problem) -> {
              throw DataErrors.failed(file + " line " + line + ": " + problem, null);
            },
            damaged,
            this::addBlank);
    this.storesNumber = column -> false;
  }

  /** See {@link RowReader#keepingEmptyRows}. */
  public TableFiles keepingEmptyRows() {
    reader.keepingEmptyRows();
    return this;
  }

  /** See {@link Rows#ofTable}. */
  public void read(Rows.Header header) {
    if (source.database() != null) {
      DatabaseQuery.read(source.database(), SourceKeys.location(source), limits, header);
      return;
    }
    if (!source.format().hasRows()) {
      throw UserErrorException.usage(
          source.path()
              + " is not read as a table: name a file that ends in .csv, .tsv, .jsonl, .xlsx or .parquet,"
              + " or set its format (csv or json-lines)");
    }
    List<Path> files = FileListing.at(SourceKeys.location(source), limits);
    Path file = null;
    try {
      Set<String> keys = new LinkedHashSet<>(); // an object may leave a key out
      for (int i = 0; source.format() == DataFormat.JSON_LINES && i < files.size(); i++) {
        file = files.get(i);
        reader.objects(
            file,
            (in, line, values) -> {
              keys.addAll(values.keySet());
              reader.requireColumns(keys.size());
            });
      }
      for (Path next : files) {
        file = next;
        if (source.format() == DataFormat.CSV) {
          reader.cells(file, names -> joined(names, header));
        } else {
          objects(file, joined(List.copyOf(keys), header));
        }
      }
    } catch (BadTextException e) {
      throw DataErrors.failed(file + " " + e.getMessage(), e);
    } catch (IOException e) {
      throw DataErrors.unreadable(file, e);
    } finally {
      sink = null; // the layouts outlive what took the rows
    }
  }

  private void addBlank(Path file, long line, String person) throws IOException {
    if (sink == null) {
      return; // the keys of JSON are still being collected
    }
    String[] cells = RowReader.fitted(new String[0], first.size());
    if (!person.isEmpty()) {
      cells[Rows.column(first, source.person(), "data.person")] = person;
    }
    sink.row(file, line, cells);
  }

  private void objects(Path file, Rows.Sink<String[]> into) throws IOException {
    BitSet numbers = new BitSet();
    storesNumber = numbers::get;
    reader.objects(
        file,
        (in, line, values) -> {
          String[] cells = new String[first.size()];
          for (int c = 0; c < cells.length; c++) {
            JsonRows.Value value = values.get(first.get(c));
            cells[c] = value == null ? "" : value.cell();
            numbers.set(c, value != null && value.kind().isNumeric());
          }
          if (reader.keepsEmptyRows() || !Stream.of(cells).allMatch(String::isBlank)) {
            into.row(in, line, cells);
          }
        });
  }

  private Rows.Sink<String[]> joined(List<String> names, Rows.Header header) throws IOException {
    if (first == null) {
      first = names;
      sink = header.columns(names);
    }
    if (names.equals(first)) {
      storesNumber = reader::storesNumber;
      return sink;
    }
    Vocabulary here = Vocabulary.ofNames(names);
    int[] order =
        first.stream()
            .mapToInt(name ->
                here.indexOf(name) == Vocabulary.AMBIGUOUS
                    ? names.indexOf(name)
                    : here.indexOf(name))
            .toArray();
    if (IntStream.range(0, order.length).anyMatch(c -> order[c] < 0 && !first.get(c).isEmpty())) {
      throw new BadTextException(
          "has the columns %s but the first file has %s: give all files the same"
              .formatted(DataErrors.shown(names), DataErrors.shown(first)));
    }
    storesNumber = column -> order[column] >= 0 && reader.storesNumber(order[column]);
    return (file, line, cells) ->
        sink.row(
            file,
            line,
            IntStream.of(order).mapToObj(at -> at < 0 ? "" : cells[at]).toArray(String[]::new));
  }

  /**
   * Whether the file stores this cell of the current row as a number, which no style applies to.
   */
  public boolean storesNumber(int column) {
    return storesNumber.test(column);
  }

  public List<FileLayout> layouts() {
    return reader.layouts();
  }

  /** Of a file that was read to its end. */
  public boolean isCommaSeparated(Path file) {
    String delimiter = reader.layout(file).delimiter();
    return source.format() == DataFormat.JSON_LINES || ",".equals(delimiter);
  }

  public boolean foundSummary() {
    return reader.foundSummary();
  }

  public List<DataProblem> warnings() {
    return warnings.kept();
  }
}
