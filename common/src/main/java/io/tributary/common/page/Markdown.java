package io.tributary.common.page;

import static io.tributary.common.page.Sheet.oneLine;

import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Head;
import io.tributary.common.page.Sheet.Section;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Writes a sheet as Markdown. Every text is escaped. */
final class Markdown {

  private Markdown() {}

  static String page(List<Section> sections) {
    return sections.stream()
        .filter(section -> !(section instanceof Sheet.Drawing))
        .map(section ->
            (section instanceof Head ? "# " : "## ")
                + plain(section.title())
                + "\n\n"
                + section.markdown())
        .collect(Collectors.joining("\n"));
  }

  static String head(Cell state, Map<String, Cell> facts) {
    return plain(state.text()) + "\n\n" + facts(facts);
  }

  static String facts(Map<String, Cell> facts) {
    return facts.entrySet().stream()
        .map(fact -> "- " + plain(fact.getKey()) + ": " + plain(fact.getValue().text()) + "\n")
        .collect(Collectors.joining());
  }

  static String table(List<String> heads, List<List<Object>> rows) {
    Function<List<?>, String> line =
        row ->
            row.stream()
                .map(value -> plain(Cell.of(value).text()))
                .collect(Collectors.joining(" | ", "| ", " |\n"));
    return line.apply(heads)
        + "| --- ".repeat(heads.size())
        + "|\n"
        + rows.stream().map(line).collect(Collectors.joining());
  }

  static String prose(List<String> paragraphs) {
    return paragraphs.stream().map(Markdown::plain).collect(Collectors.joining("\n\n", "", "\n"));
  }

  static String text(String text) {
    return text.lines().map(line -> "    " + oneLine(line) + "\n").collect(Collectors.joining());
  }

  static String picture(String caption, String file) {
    return "%s\n\n![%1$s](<%s>)\n".formatted(plain(caption), oneLine(file));
  }

  private static String plain(String text) {
    return oneLine(text)
        .replace("&", "&amp;")
        .replace("<", "&lt;")
        .replaceAll("[\\\\`*_\\[\\]|#]", "\\\\$0");
  }
}
