package io.tributary.client.data.tables;

import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.files.DamagedRecords;
import io.tributary.client.data.files.Rows;
import io.tributary.client.data.files.SourceKeys;
import io.tributary.client.data.files.TableFiles;
import io.tributary.client.data.texts.DataReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The names by which a job can read a table's columns, without anything that may be a cell. */
public final class ListedColumns {
  private static final int SAMPLED_ROWS = 200;

  /** Ends a reading early. */
  private static final class Sampled extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  private final DataSource source;
  private final List<String> header = new ArrayList<>();
  private final List<String[]> rows = new ArrayList<>();

  private ListedColumns(DataSource source) {
    this.source = source;
  }

  /**
   * Reads the first rows. Texts and images have no columns to list.
   *
   * @throws io.tributary.common.config.UserErrorException if the table cannot be read
   */
  public static List<String> of(DataSource stated) {
    if (!DataReader.holdsTable(stated) || SourceKeys.holdsImages(stated)) {
      return List.of();
    }
    ListedColumns table = new ListedColumns(SourceKeys.completed(stated));
    try {
      new TableFiles(stated, DataLimits.standard(), DamagedRecords.blanked()).read(table::begin);
      return table.names();
    } catch (Sampled enough) {
      return table.names();
    }
  }

  private Rows.Sink<String[]> begin(List<String> names) {
    header.addAll(names);
    return (file, line, cells) -> {
      rows.add(cells.clone());
      if (rows.size() == SAMPLED_ROWS) {
        throw new Sampled();
      }
    };
  }

  private List<String> names() {
    ColumnEntries entries = new ColumnEntries(source, header);
    Map<Integer, String> byPlace = new TreeMap<>();
    if (headerIsCertain()) {
      IntStream.range(0, header.size()).forEach(place -> byPlace.put(place, header.get(place)));
    }
    if (source.columns() != null) {
      source
          .columns()
          .keySet()
          .forEach(name -> byPlace.put(entries.indexOf(entries.of(name, false).name()), name));
    }
    if (source.person() != null) {
      byPlace.remove(entries.indexOf(source.person()));
    }
    byPlace.keySet().removeIf(place -> place < 0);
    return byPlace.values().stream().filter(name -> !name.isBlank()).distinct().toList();
  }

  /**
   * A file without a header is read as if its first row were one, unless the site says otherwise.
   */
  private boolean headerIsCertain() {
    if (source.format() != DataFormat.CSV || source.header() != null) {
      return SourceKeys.hasHeader(source);
    }
    return IntStream.range(0, header.size()).noneMatch(this::mayBeCell)
        && IntStream.range(0, header.size()).anyMatch(this::isWordAboveNumbers);
  }

  private Stream<String> cells(int column) {
    return rows.stream().map(row -> row[column].strip()).filter(cell -> !isMissing(cell));
  }

  private boolean isMissing(String cell) {
    return Words.isMissing(cell) || SourceKeys.statedMissing(source).contains(cell);
  }

  private boolean mayBeCell(int column) {
    String name = header.get(column);
    return !name.isBlank()
        && (name.codePoints().noneMatch(Character::isLetter)
            || Numeral.of(name).isNumber()
            || cells(column).anyMatch(name::equalsIgnoreCase));
  }

  private boolean isWordAboveNumbers(int column) {
    return !isMissing(header.get(column))
        && cells(column).findAny().isPresent()
        && cells(column).allMatch(cell -> Numeral.of(cell).isNumber());
  }
}
