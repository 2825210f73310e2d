package io.tributary.lab;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The file lab/claims.yaml, whose head explains the keys. */
record Claims(List<Section> sections) {
  /** One table, measured on one machine, and the text below it. */
  record Section(String title, List<Run> runs, String notes) {
    String heads() {
      return "| what | "
          + String.join(" | ", runs.get(0).claims().get(0).heads())
          + " | run |\n"
          + "| --- ".repeat(5)
          + "|";
    }
  }

  /** One command, and the claims that its output decides. */
  record Run(String name, double seconds, String command, List<Claim> claims) {
    List<String> rows(Function<Claim, List<String>> figures) {
      return claims.stream()
          .map(claim ->
              Stream.of(List.of(claim.claim()), figures.apply(claim), List.of(name))
                  .flatMap(List::stream)
                  .map(cell -> cell.replace("|", "\\|"))
                  .collect(Collectors.joining(" | ", "| ", " |")))
          .toList();
    }
  }

  List<Run> runs() {
    return sections.stream().flatMap(section -> section.runs().stream()).toList();
  }
}
