package io.tributary.common.analysis.report;

import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Section;
import java.util.List;
import java.util.Map;

/** How one kind of findings is shown, on a terminal, on the page and in a report alike. */
interface FindingsView {
  /** The method's name, as a heading. */
  String title();

  /** What stands below it, before the counts of rows and sites. */
  Map<String, Cell> facts();

  /** Tables and plots. Each table of a report is a CSV file too. */
  List<Section> sections();

  /** Tables that only a report has. */
  default List<Section> appendix() {
    return List.of();
  }

  /** Its sentences of the methods paragraph. */
  String methods();
}
