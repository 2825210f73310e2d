package io.tributary.cli.manual;

import java.io.IOException;
import java.nio.file.Files;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Reads the tables of keys in the reference. */
final class ReferenceRows {
  private ReferenceRows() {}

  /** A key's cells, of which any may be empty. */
  record Row(String values, String byDefault, String meaning) {
    /** The cells as plain text, which an editor shows. */
    String description() {
      return (meaning
              + (values.isEmpty() ? "" : " Values: " + sentence(values))
              + (byDefault.isEmpty() || byDefault.equals("required") ? "" : " Default:")
              + (byDefault.isEmpty() ? "" : " " + sentence(byDefault)))
          .replaceAll(" \\[†]\\([^)]*\\)", " (model.from has its own)")
          .replaceAll("\\[([^\\[\\]]*)]\\([^)]*\\)", "$1")
          .replaceAll("`|\\*\\*", "")
          .strip();
    }

    private static String sentence(String cell) {
      return (cell.equals("required") ? "Required" : cell) + (cell.endsWith(".") ? "" : ".");
    }
  }

  /** The rows by their keys. The first page that has a key counts. */
  static Map<String, Row> of(List<String> pages) throws IOException {
    Map<String, Row> rows = new LinkedHashMap<>();
    for (String page : pages) {
      List<String> headings = List.of();
      for (String line : Files.readAllLines(Manual.DOCS.resolve("reference").resolve(page))) {
        if (line.startsWith("| key |")) {
          headings = cells(line);
        } else if (!line.startsWith("|")) {
          headings = List.of();
        } else if (!headings.isEmpty()) {
          List<String> cells = cells(line);
          Row row =
              new Row(
                  headings.contains("values") ? cells.get(headings.indexOf("values")) : "",
                  headings.contains("default") ? cells.get(headings.indexOf("default")) : "",
                  cells.get(headings.size() - 1));
          Manual.matches("`([^`]+)`", cells.get(0)).forEach(key -> rows.putIfAbsent(key, row));
        }
      }
    }
    return rows;
  }

  private static List<String> cells(String line) {
    return Stream.of(line.substring(1, line.length() - 1).split("(?<!\\\\)\\|", -1))
        .map(String::strip)
        .toList();
  }
}
