package io.tributary.client.data.internal.tables;

import io.tributary.client.data.DataProblem;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reports the cells that a job replaces, in one warning for all columns: most tables have some. */
public final class ReplacedCells {
  private static final int MAX_NAMED_COLUMNS = 10;

  private ReplacedCells() {}

  /** Returns a warning of the unseen values and one of the filled ones, if there are any. */
  public static List<DataProblem> warnings(String path, List<ColumnFindings> columns, long rows) {
    return Stream.of(
            counts(columns, ColumnFindings::unseenCells, ColumnFindings::commonestUnseen)
                .map(counts ->
                    "values that the job does not list count as other. Among %d rows, they are: %s"
                        .formatted(rows, counts)),
            counts(columns, ColumnFindings::filledCells, any -> "")
                .map(counts ->
                    "missing values are filled and flagged. Among %d rows, they are: %s"
                        .formatted(rows, counts)))
        .flatMap(Optional::stream)
        .map(message -> new DataProblem(DataProblem.Severity.WARNING, path, null, message))
        .toList();
  }

  private static Optional<String> counts(
      List<ColumnFindings> columns,
      ToLongFunction<ColumnFindings> cells,
      Function<ColumnFindings, String> examples) {
    List<ColumnFindings> found =
        columns.stream()
            .filter(column -> cells.applyAsLong(column) > 0)
            .sorted(Comparator.comparingLong(cells).reversed())
            .toList();
    if (found.isEmpty()) {
      return Optional.empty();
    }
    String named =
        found.stream()
            .limit(MAX_NAMED_COLUMNS)
            .map(column ->
                column.name() + " (" + cells.applyAsLong(column) + ")" + examples.apply(column))
            .collect(Collectors.joining(", "));
    return Optional.of(
        found.size() <= MAX_NAMED_COLUMNS
            ? named
            : "%s, and %d cells in other columns"
                .formatted(named, found.stream().skip(MAX_NAMED_COLUMNS).mapToLong(cells).sum()));
  }
}
