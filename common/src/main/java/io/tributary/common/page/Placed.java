package io.tributary.common.page;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * A section as a page shows it. The tabs need no script: the style sheet hides the sections of
 * those whose radio button is not checked.
 *
 * @param tab its number, or -1 for a section above the tabs
 * @param names of all tabs, for the bar that stands in the place of the first one
 */
@NullMarked
record Placed(Sheet.Section section, int tab, List<String> names) {
  static List<Placed> of(List<Sheet.Section> sections) {
    List<String> names =
        sections.stream()
            .flatMap(section ->
                section instanceof Sheet.Tab tab ? Stream.of(tab.name()) : Stream.empty())
            .toList();
    List<Placed> placed = new ArrayList<>();
    int tab = -1;
    for (Sheet.Section section : sections) {
      if (section instanceof Sheet.Tab) {
        if (++tab == 0) {
          placed.add(new Placed(section, -1, names));
        }
      } else if (!(section instanceof Sheet.CsvOnly)) {
        placed.add(new Placed(section, tab, List.of()));
      }
    }
    return placed;
  }

  String html() {
    if (names.isEmpty()) {
      return tab < 0 ? section.html() : section.html().replaceFirst(">", " data-tab=" + tab + ">");
    }
    return IntStream.range(0, names.size())
        .mapToObj(i ->
            "<label><input type=radio name=tab value=%d%s>%s</label>"
                .formatted(i, i == 0 ? " checked" : "", Html.escaped(names.get(i))))
        .collect(
            Collectors.joining(
                "", "<section class=tabs role=radiogroup aria-label=Parts>", "</section>"));
  }
}
