package io.tributary.client.data.files;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataProblem.Severity;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Collects what is wrong while data is read: the first of them in words, the others as a count. */
public final class DataProblems {
  private static final int MAX_NAMED = 20;

  private final int most;
  private final List<DataProblem> kept = new ArrayList<>();
  private long leftOut;
  private boolean unreadable;

  public DataProblems(int most) {
    this.most = most;
  }

  /** The site cannot start with this. */
  public void unreadable(Path file, Long line, String message) {
    if (!unreadable
        && !kept.isEmpty()
        && kept.size() == most) { // warnings must not hide the only error
      kept.remove(most - 1);
      leftOut++;
    }
    unreadable = true;
    add(Severity.UNREADABLE, file, line, message);
  }

  /** The site's owner should know this. */
  public void warn(Path file, String message) {
    warn(file, null, message);
  }

  void warn(Path file, Long line, String message) {
    add(Severity.WARNING, file, line, message);
  }

  private void add(Severity severity, Path file, Long line, String message) {
    if (kept.size() < most) {
      kept.add(new DataProblem(severity, file == null ? null : file.toString(), line, message));
    } else {
      leftOut++;
    }
  }

  /** In the order in which they were found. */
  public List<DataProblem> kept() {
    return List.copyOf(kept);
  }

  /** How many more there were. */
  public long leftOut() {
    return leftOut;
  }

  /** Whether any of them keeps the site from starting, kept or not. */
  public boolean anyUnreadable() {
    return unreadable;
  }

  /** The warning of so many rows or files without a text; the path may be null. */
  public static Optional<DataProblem> ofEmpty(String path, int count) {
    return count == 0
        ? Optional.empty()
        : Optional.of(
            new DataProblem(
                Severity.WARNING,
                path,
                null,
                count + " rows or files hold no text: they are left out"));
  }

  /** Makes a warning about the data as a whole. */
  public static DataProblem warning(String message) {
    return new DataProblem(DataProblem.Severity.WARNING, null, null, message);
  }

  /** Warns of so many texts that equal an earlier one, if there are any. */
  public static List<DataProblem> ofCopies(int copies) {
    return copies == 0
        ? List.of()
        : List.of(
            warning(
                copies + " texts are exact copies of others: they count as often as they occur"));
  }

  /** Warns of the records that a private job cannot use, if there are any. */
  public static List<DataProblem> ofUnusable(String unit, int count, IntPredicate usable) {
    List<Integer> places =
        IntStream.range(0, count).filter(usable.negate()).mapToObj(place -> place + 1).toList();
    return places.isEmpty()
        ? List.of()
        : List.of(
            warning(
                "%d %s are of no use to this job, and teach nothing: check that their labels and values are spelt as in the job, and that they are not too long. The first, counted from 1 (a damaged row may count last): %s"
                    .formatted(places.size(), unit, places.stream().limit(MAX_NAMED).toList())));
  }

  /** Warns of the labels that a private job's classes lack, given with their numbers of records. */
  public static List<DataProblem> ofUnknownLabels(Map<String, Integer> labels) {
    return labels.isEmpty()
        ? List.of()
        : List.of(
            warning(
                    "the job's classes lack these labels, whose records teach nothing but cost the same privacy budget: %s. If a class is misspelt, run `tributary client refuse`, and tell the operator or map the labels by data.labels"
                        .formatted(some(labels.entrySet())))
                .about(DataProblem.Topic.UNKNOWN_LABELS));
  }

  /** Lists the first of these names, and counts the others. */
  public static String some(Collection<?> names) {
    return names.stream().limit(MAX_NAMED).map(String::valueOf).collect(Collectors.joining(", "))
        + (names.size() > MAX_NAMED ? " and " + (names.size() - MAX_NAMED) + " more" : "");
  }
}
