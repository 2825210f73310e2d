package io.tributary.client.data.formats;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tributary.shaded.fastexcel.reader.Row;
import tributary.shaded.fastexcel.reader.Sheet;
import tributary.shaded.fastexcel.reader.SheetVisibility;

/** Finds the sheet that holds a workbook's table, beside notes, code books and hidden sheets. */
final class SheetChoice {
  private static final int ROWS_LOOKED_AT = 5_000;

  /** The table has at least so many times the cells of any other sheet. */
  private static final int LEAD = 5;

  /** A sheet's cells with a value, and its first row among the fullest, which is its header. */
  private record Extent(Sheet sheet, long cells, List<String> header) {}

  private SheetChoice() {}

  static Sheet among(List<Sheet> sheets, String wanted) throws IOException {
    if (wanted != null) {
      return Stream.concat(
              sheets.stream().filter(sheet -> sheet.getName().equals(wanted)),
              sheets.stream()
                  .filter(sheet -> sheet.getName().strip().equalsIgnoreCase(wanted.strip())))
          .findFirst()
          .orElseThrow(() ->
              new RefusedTableException(
                  "data.sheet is \""
                      + wanted
                      + "\" but the workbook's sheets are "
                      + names(sheets)));
    }
    if (sheets.size() == 1) {
      return sheets.get(0);
    }
    List<Extent> visible = new ArrayList<>();
    for (Sheet sheet : sheets) {
      if (sheet.getVisibility() == SheetVisibility.VISIBLE) {
        visible.add(extent(sheet));
      }
    }
    visible.sort(Comparator.comparingLong(Extent::cells).reversed());
    if (visible.isEmpty()
        || visible.stream().skip(1).anyMatch(other -> rivals(other, visible.get(0)))) {
      throw new RefusedTableException(
          "the workbook has several sheets that could be the table ("
              + names(sheets)
              + "): set data.sheet in the site's file, or give --sheet");
    }
    return visible.get(0).sheet();
  }

  static String names(List<Sheet> sheets) {
    return sheets.stream()
        .map(sheet -> '"' + sheet.getName() + '"')
        .collect(Collectors.joining(", "));
  }

  private static boolean rivals(Extent other, Extent largest) {
    return other.cells() > 0
        && (other.header().equals(largest.header())
            || (other.cells() * LEAD > largest.cells()
                && (other.header().size() > 1 || largest.header().size() == 1)));
  }

  private static Extent extent(Sheet sheet) throws IOException {
    long cells = 0;
    List<String> header = List.of();
    try (Stream<Row> rows = sheet.openStream()) {
      for (Iterator<Row> each = rows.limit(ROWS_LOOKED_AT).iterator(); each.hasNext(); ) {
        List<String> texts =
            each.next().stream()
                .filter(Objects::nonNull)
                .map(cell -> cell.getText())
                .filter(text -> !text.isBlank())
                .toList();
        cells += texts.size();
        header = texts.size() > header.size() ? texts : header;
      }
    }
    return new Extent(sheet, cells, header);
  }
}
