package io.tributary.common.analysis.report;

import static io.tributary.common.analysis.report.Figures.figure;
import static io.tributary.common.page.Sheet.row;

import io.tributary.common.analysis.result.TableOne;
import io.tributary.common.analysis.result.TableOne.Part;
import io.tributary.common.analysis.result.TableOne.Quantile;
import io.tributary.common.analysis.result.TableOne.Summary;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Figure;
import io.tributary.common.page.Sheet.Section;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Table 1 as journals print it, and the same with one number in each row. */
record TableOneView(AnalysisRules rules, TableOne found) implements FindingsView {
  private static final String WITHHELD = "withheld";

  @Override
  public String title() {
    return "Descriptive statistics";
  }

  @Override
  public Map<String, Cell> facts() {
    return Sheet.facts(
        "percentages",
        "of the rows with a value",
        "SMD",
        hasGroups()
            ? "absolute standardised mean difference"
                + (found.groups().size() > 2 ? ", averaged over all pairs of groups" : "")
            : null,
        "a..b",
        hasRanges() ? "the quartile lies in this range" : null);
  }

  private boolean hasRanges() {
    return parts()
        .flatMap(part -> part.columns().stream())
        .flatMap(
            column -> Stream.of(column.lowerQuartile(), column.median(), column.upperQuartile()))
        .anyMatch(quartile -> quartile != null && quartile.least() < quartile.most());
  }

  private Stream<Part> parts() {
    return Stream.of(
            Stream.of(found.all()),
            found.groups().stream()
                .map(group ->
                    new Part(
                        rules.group().name() + "=" + group.name(), group.rows(), group.columns())),
            found.sites().stream())
        .flatMap(some -> some);
  }

  private boolean hasGroups() {
    return !found.groups().isEmpty();
  }

  private Figure difference(int column) {
    Double value = found.standardisedDifferences().get(found.all().columns().get(column).name());
    if (value != null) {
      return new Figure(value, String.format(Locale.ROOT, "%.3f", value));
    }
    return found.groups().stream().anyMatch(group -> group.columns().get(column).withholds())
        ? Figures.WITHHELD
        : figure(null);
  }

  /** Ends a line with its cell of the column SMD, if the table has one. */
  private <T> List<T> ended(List<T> line, T last) {
    return hasGroups() ? Stream.concat(line.stream(), Stream.of(last)).toList() : line;
  }

  @Override
  public List<Section> sections() {
    List<List<Object>> rows = new ArrayList<>();
    rows.add(ended(line("n", parts().map(part -> Figures.count(part.rows()))), ""));
    for (int column = 0; column < found.all().columns().size(); column++) {
      List<List<Object>> lines = lines(column);
      for (int i = 0; i < lines.size(); i++) {
        rows.add(ended(lines.get(i), i == 0 ? difference(column) : ""));
      }
    }
    return List.of(
        new Sheet.Table(
            "Table 1",
            ended(
                Stream.concat(Stream.of("characteristic"), parts().map(Part::name)).toList(),
                "SMD"),
            rows));
  }

  private List<List<Object>> lines(int column) {
    List<Summary> cells = parts().map(part -> part.columns().get(column)).toList();
    Summary all = cells.get(0);
    List<List<Object>> lines = new ArrayList<>();
    if (all.levels().isEmpty()) {
      lines.add(line(all.name() + ", mean (SD)", cells.stream().map(TableOneView::mean)));
      lines.add(line(all.name() + ", median [Q1, Q3]", cells.stream().map(TableOneView::median)));
    }
    IntStream.range(0, all.levels().size())
        .forEach(level ->
            lines.add(
                line(
                    all.name() + "=" + all.levels().get(level).value() + ", n (%)",
                    cells.stream().map(cell -> count(cell, level)))));
    if (all.missing() > 0) {
      lines.add(line(all.name() + ", missing", cells.stream().map(Summary::missing)));
    }
    return lines;
  }

  private static List<Object> line(String name, Stream<?> cells) {
    return Stream.<Object>concat(Stream.of(name), cells).toList();
  }

  private static String absent(Summary of) {
    return of.count() == 0 ? "NA" : WITHHELD;
  }

  private static String mean(Summary of) {
    Double mean = of.mean();
    return mean == null
        ? absent(of)
        : figure(mean, Objects.requireNonNullElse(of.standardDeviation(), 0.0))
            + " ("
            + figure(of.standardDeviation())
            + ")";
  }

  private static String median(Summary of) {
    Quantile lower = of.lowerQuartile();
    Quantile upper = of.upperQuartile();
    double spread = lower == null || upper == null ? 0 : upper.most() - lower.least();
    return of.median() == null
        ? absent(of)
        : "%s [%s, %s]"
            .formatted(
                quartile(of.median(), spread), quartile(lower, spread), quartile(upper, spread));
  }

  private static String quartile(@Nullable Quantile of, double spread) {
    if (of == null) {
      return WITHHELD;
    }
    return of.least() < of.most()
        ? Figures.brief(of.least(), spread, RoundingMode.FLOOR)
            + ".."
            + Figures.brief(of.most(), spread, RoundingMode.CEILING)
        : Figures.brief(of.least(), spread, RoundingMode.HALF_UP);
  }

  private static String count(Summary of, int level) {
    Long count = of.levels().get(level).count();
    return count == null || of.count() == 0
        ? absent(of)
        : String.format(Locale.ROOT, "%d (%.1f)", count, 100.0 * count / of.count());
  }

  @Override
  public List<Section> appendix() {
    List<List<Object>> rows = new ArrayList<>();
    for (Part part : parts().toList()) {
      for (Summary column : part.columns()) {
        numbers(column)
            .forEach((statistic, value) ->
                rows.add(
                    row(
                        part.name(),
                        column.name(),
                        statistic,
                        new Figure(
                            value,
                            value == null
                                ? absent(column)
                                : Figures.exact(value.doubleValue()).text()))));
      }
    }
    for (int column = 0; hasGroups() && column < found.all().columns().size(); column++) {
      rows.add(
          row(
              found.all().name(),
              found.all().columns().get(column).name(),
              "SMD",
              difference(column)));
    }
    return List.of(
        new Sheet.Table("Table 1 values", List.of("site", "column", "statistic", "value"), rows));
  }

  private static Map<String, @Nullable Number> numbers(Summary of) {
    Map<String, @Nullable Number> numbers = new LinkedHashMap<>();
    numbers.put("n", of.count());
    numbers.put("missing", of.missing());
    of.levels().forEach(level -> numbers.put("n of " + level.value(), level.count()));
    if (of.levels().isEmpty()) {
      numbers.put("mean", of.mean());
      numbers.put("SD", of.standardDeviation());
      put(numbers, "Q1", of.lowerQuartile());
      put(numbers, "median", of.median());
      put(numbers, "Q3", of.upperQuartile());
    }
    return numbers;
  }

  private static void put(
      Map<String, @Nullable Number> numbers, String name, @Nullable Quantile of) {
    if (of != null && of.least() < of.most()) {
      numbers.put(name + " at least", of.least());
      numbers.put(name + " at most", of.most());
    } else {
      numbers.put(name, of == null ? null : of.least());
    }
  }

  @Override
  public String methods() {
    return "We describe continuous variables by mean, standard deviation, median and quartiles, and categorical variables by counts and percentages of the records with a value."
        + (hasGroups()
            ? " The groups of %s are compared by absolute standardised mean differences, for categories by the method of Yang and Dalton."
                .formatted(rules.group().name())
            : "")
        + (hasRanges()
            ? " Where the sites' counts do not determine a quartile, we give a range that contains it."
            : "")
        + (found.leastCell() > 1
            ? " Figures that could disclose a group of fewer than %s records were withheld; none was altered."
                .formatted(found.leastCell())
            : "");
  }
}
