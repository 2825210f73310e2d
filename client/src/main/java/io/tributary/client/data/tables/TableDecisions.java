package io.tributary.client.data.tables;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.FileLayout;
import io.tributary.client.data.cells.NumberStyle;
import io.tributary.client.data.files.TableFiles;
import io.tributary.common.config.Kinds;
import io.tributary.common.model.Feature;
import io.tributary.common.model.KebabCase;
import io.tributary.common.model.Label;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What was stated or detected when a table was read, and what is uncertain in that. For the site's
 * own eyes.
 */
public final class TableDecisions {
  private final Table table;
  private final TableFiles files;
  private final NumberStyles styles;

  TableDecisions(Table table, TableFiles files, NumberStyles styles) {
    this.table = table;
    this.files = files;
    this.styles = styles;
  }

  /** How each file was read. */
  public List<FileLayout> layouts() {
    return files.layouts();
  }

  /** Warnings about whole files. */
  public List<DataProblem> warnings() {
    return files.warnings();
  }

  private Stream<NumberStyle> stylesOf(int column) {
    return table.cellsOf(column).statedStyle().map(Stream::of).orElseGet(() -> styles.of(column));
  }

  /** How a column's numbers are read, for people; empty if there was nothing to decide. */
  public String numberFormat(int column) {
    return table
        .cellsOf(column)
        .dates()
        .map(order -> "dates: " + order)
        .orElseGet(() ->
            stylesOf(column)
                .filter(style ->
                    style == NumberStyle.AMBIGUOUS
                        || (style != NumberStyle.BY_CELL
                            && table.cellsOf(column).numbers().getCount() > 0))
                .map(style ->
                    style == NumberStyle.AMBIGUOUS
                        ? "ambiguous separator"
                        : "decimal " + KebabCase.of(style))
                .collect(Collectors.joining(" or ")));
  }

  /** Whether the table as a whole writes one and a half as 1,5. */
  public boolean decimalComma() {
    if (table.source().decimalComma() != null) {
      return table.source().decimalComma();
    }
    Set<NumberStyle> all =
        IntStream.range(0, table.names().size())
            .boxed()
            .flatMap(this::stylesOf)
            .collect(Collectors.toSet());
    return all.contains(NumberStyle.COMMA)
        && !all.contains(NumberStyle.POINT)
        && layouts().stream().noneMatch(layout -> ",".equals(layout.delimiter()));
  }

  /** What is uncertain in a column, if a job reads it as numbers under this name. */
  public Optional<DataProblem> doubt(int column, String jobName) {
    return styles.doubt(column, table.names().get(column), jobName);
  }

  /** All that may matter to some job, as warnings. */
  public List<DataProblem> withoutJob() {
    List<DataProblem> all = new ArrayList<>(warnings());
    all.addAll(table.entries().strays(List.of()));
    for (int c = 0; c < table.names().size(); c++) {
      doubt(c, table.names().get(c))
          .ifPresent(doubt -> all.add(Kinds.with(doubt, "severity", DataProblem.Severity.WARNING)));
    }
    return all;
  }

  /** Warnings of the columns whose number format a private job needs stated. */
  public List<DataProblem> forPrivateJob(List<Feature> features, Label label) {
    List<DataProblem> all = new ArrayList<>();
    for (int f = 0; f <= features.size(); f++) {
      Feature feature = f < features.size() ? features.get(f) : label.column();
      String name = table.entries().of(feature.name(), f == features.size()).name();
      if (!feature.categorical()) {
        styles.dependence(table.indexOf(name), name, feature.name()).ifPresent(all::add);
      }
    }
    return all;
  }

  /** Whether totals or notes were found. */
  boolean leavesOutRows() {
    return files.foundSummary();
  }

  boolean dependsOnOtherRows(int column) {
    return styles.dependsOnOtherRows(column);
  }
}
