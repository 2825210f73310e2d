package io.tributary.lab;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The text of docs/benchmarks.md: new rows replace old ones, and no table mixes machines. */
final class BenchmarksPage {
  private static final String MACHINE = "Machine: ";

  private final Claims claims;
  private final Map<String, List<String>> rowsByRun = new HashMap<>();
  private final Map<String, String> machineByTitle = new HashMap<>();

  BenchmarksPage(Claims claims, List<String> oldLines) {
    this.claims = claims;
    String title = "";
    for (String line : oldLines) {
      if (line.startsWith("## ")) {
        title = line.substring("## ".length());
      } else if (line.startsWith(MACHINE)) {
        machineByTitle.put(title, line.substring(MACHINE.length()));
      }
    }
    for (Claims.Run run : claims.runs()) {
      List<String> rows =
          oldLines.stream().filter(line -> line.endsWith("| " + run.name() + " |")).toList();
      if (!rows.isEmpty()) {
        rowsByRun.put(run.name(), rows);
      }
    }
  }

  boolean isOfAnotherMachine(Claims.Section section, String machine) {
    return !machineByTitle.getOrDefault(section.title(), machine).equals(machine);
  }

  void put(Claims.Section section, Claims.Run run, List<String> rows, String machine) {
    if (isOfAnotherMachine(section, machine)) {
      section.runs().forEach(old -> rowsByRun.remove(old.name()));
    }
    machineByTitle.put(section.title(), machine);
    rowsByRun.put(run.name(), rows);
  }

  String text() {
    StringBuilder text = new StringBuilder("# Benchmarks\n");
    for (Claims.Section section : claims.sections()) {
      text.append("\n## ")
          .append(section.title())
          .append("\n\n")
          .append(section.heads())
          .append('\n');
      for (Claims.Run run : section.runs()) {
        rowsByRun
            .getOrDefault(run.name(), run.rows(claim -> claim.notMeasured("not run")))
            .forEach(row -> text.append(row).append('\n'));
      }
      if (machineByTitle.containsKey(section.title())) {
        text.append('\n').append(MACHINE).append(machineByTitle.get(section.title())).append('\n');
      }
      text.append('\n').append(section.notes().strip()).append('\n');
    }
    return text.toString();
  }
}
