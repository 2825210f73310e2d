package io.tributary.client.data.tables;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataProblem.Topic;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reports the cells that a job replaces, in one warning for all columns: most tables have some. */
final class ReplacedCells {
  private static final int MAX_NAMED_COLUMNS = 10;

  private ReplacedCells() {}

  /** Returns a warning of the unseen values and one of the filled ones, if there are any. */
  public static List<DataProblem> warnings(String path, List<ColumnFindings> columns, long rows) {
    return Stream.of(
            counts(columns, ColumnFindings::unseenCells, ColumnFindings::commonestUnseen)
                .map(counts ->
                    warning(path, "values that the job does not list count as other", rows, counts)
                        .about(Topic.UNSEEN_VALUES)),
            counts(columns, ColumnFindings::filledCells, any -> "")
                .map(counts ->
                    warning(path, "missing values are filled and flagged", rows, counts)
                        .about(Topic.FILLED_VALUES)))
        .flatMap(Optional::stream)
        .toList();
  }

  private static DataProblem warning(String path, String what, long rows, String counts) {
    String message = "%s. Among %d rows, they are: %s".formatted(what, rows, counts);
    return new DataProblem(DataProblem.Severity.WARNING, path, null, message);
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
