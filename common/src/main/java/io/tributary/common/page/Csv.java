package io.tributary.common.page;

import static io.tributary.common.page.Sheet.oneLine;

import io.tributary.common.page.Sheet.Cell;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Writes a sheet's table as CSV. */
final class Csv {

  private Csv() {}

  static String table(List<String> heads, List<List<Object>> rows) {
    return Stream.<List<?>>concat(Stream.of(heads), rows.stream())
        .map(row ->
            row.stream()
                .map(value -> value instanceof Sheet.Figure figure ? figure.value() : value)
                .map(value ->
                    value == null || value instanceof Number
                        ? Objects.toString(value, "")
                        : '"'
                            + CsvCells.text(oneLine(Cell.of(value).text())).replace("\"", "\"\"")
                            + '"')
                .collect(Collectors.joining(",", "", "\n")))
        .collect(Collectors.joining());
  }
}
