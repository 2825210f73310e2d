package io.tributary.client.data.internal.files;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataProblem.Severity;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Collects what is wrong while data is read: the first of them in words, the others as a count. */
public final class DataProblems {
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
}
