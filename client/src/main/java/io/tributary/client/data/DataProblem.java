package io.tributary.client.data;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.Locale;

/**
 * What is wrong with a site's data, for the site's own eyes: it may name files and labels.
 *
 * @param severity what follows from it
 * @param file where, or null
 * @param line row's first line, counted from 1, or null
 * @param message what is wrong and what to do
 * @param topic null unless some caller tells this problem from the others
 */
public record DataProblem(
    Severity severity, String file, Long line, String message, @JsonIgnore Topic topic) {
  /** What follows from a problem. */
  public enum Severity {
    /** A notice: nothing has to be changed. */
    @JsonProperty("warning")
    WARNING,
    /** The site would refuse the job. */
    @JsonProperty("refused")
    REFUSED,
    /** The site would not start. */
    @JsonProperty("unreadable")
    UNREADABLE;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** The warnings that are shown or counted in a way of their own. */
  public enum Topic {
    /** Exact sums merge rare values, which leaves nothing to mend. */
    MERGED_VALUES,
    /** Exact sums leave out the classes of too few persons. */
    SMALL_CLASSES,
    ABSENT_CLASSES,
    /** A private job's classes lack labels of the site. */
    UNKNOWN_LABELS,
    UNSCORED_CLASSES,
    UNTRAINED_CLASSES,
    UNSEEN_VALUES,
    FILLED_VALUES
  }

  public DataProblem(Severity severity, String file, Long line, String message) {
    this(severity, file, line, message, null);
  }

  /** Returns the same problem with a topic. */
  public DataProblem about(Topic topic) {
    return new DataProblem(severity, file, line, message, topic);
  }

  @Override
  public String toString() {
    return (file == null ? "" : file + (line == null ? "" : " line " + line) + ": ") + message;
  }
}
