package io.tributary.common.page;

import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Writes a sheet as plain text. No text keeps a control character. */
final class Terminal {
  private Terminal() {}

  static String page(List<Sheet.Section> sections) {
    StringJoiner out = new StringJoiner("\n");
    for (Sheet.Section section : sections) {
      String body = section.terminal();
      if (!body.isEmpty()) {
        out.add(Sheet.oneLine(section.title()) + "\n" + body);
      }
    }
    return out.toString();
  }

  static String facts(Map<String, Sheet.Cell> facts) {
    return prose(
        facts.entrySet().stream()
            .map(fact -> fact.getKey() + ": " + fact.getValue().text())
            .toList());
  }

  static String prose(List<String> lines) {
    return lines.stream()
        .map(line -> "  " + Sheet.oneLine(line) + "\n")
        .collect(Collectors.joining());
  }

  /** The first column is flush left, and the others flush right. */
  static String table(List<String> heads, List<List<Object>> rows) {
    List<List<String>> lines =
        Stream.<List<?>>concat(Stream.of(heads), rows.stream())
            .map(row ->
                row.stream().map(value -> Sheet.oneLine(Sheet.Cell.of(value).text())).toList())
            .toList();
    String format =
        IntStream.range(0, heads.size())
            .mapToObj(column ->
                (column == 0 ? "  %-" : "  %")
                    + lines.stream()
                        .mapToInt(line -> line.get(column).length())
                        .reduce(1, Math::max)
                    + "s")
            .collect(Collectors.joining());
    return lines.stream()
        .map(line -> format.formatted(line.toArray()).stripTrailing() + "\n")
        .collect(Collectors.joining());
  }
}
