package io.tributary.coordinator.results;

import io.tributary.common.job.JobSpec;
import io.tributary.common.measures.Measure;
import io.tributary.common.measures.Scored;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The table of rounds. Each view chooses its columns, and the job's scores follow them. */
public final class RoundsTable {
  private static final double MEGA = 1e6;

  private final JobSpec job;
  private final List<Column> columns = new ArrayList<>();

  /**
   * A column for a terminal.
   *
   * @param format of the cell with the spaces before it, such as " %7s"
   */
  private record Column(String head, String format, Function<Round, String> cell) {}

  public RoundsTable(JobSpec job) {
    this.job = job;
    add("round", "%5s", Round::name);
  }

  /** Adds a column that only one view has. */
  public RoundsTable add(String head, String format, Function<Round, String> cell) {
    columns.add(new Column(head, format, cell));
    return this;
  }

  public RoundsTable outcome(String format) {
    return add("outcome", format, round -> round.record().outcome());
  }

  /** Adds a count such as "2/3": the updates in the model, and the sites that were asked. */
  public RoundsTable updates(String head, String format) {
    return add(head, format, round -> round.updates() + "/" + round.record().selected().size());
  }

  public RoundsTable sitesThatAre(String state, String format) {
    return add(state, format, round -> Integer.toString(round.sitesThatAre(state).size()));
  }

  public RoundsTable loss(String format, int decimals) {
    return add("loss", format, round -> number(round.all().loss(), decimals));
  }

  public RoundsTable seconds(String format, int decimals) {
    return add("seconds", format, round -> number(round.seconds(), decimals));
  }

  public RoundsTable megabytes(String format) {
    return add("MB up", format, round -> number(round.record().bytesUp() / MEGA, 1))
        .add("MB down", format, round -> number(round.record().bytesDown() / MEGA, 1));
  }

  public RoundsTable scores() {
    for (Measure measure : Measure.columns(job)) {
      add(measure.head(job), format(job, measure), round -> cell(round.all(), measure));
    }
    return this;
  }

  /** Adds the shares of whole answers, which name themselves. */
  public RoundsTable counts() {
    return add("", "%s", round -> counts(job, round.all(), "  "));
  }

  public String head() {
    return line(Column::head);
  }

  public String row(Round round) {
    return line(column -> column.cell().apply(round));
  }

  private String line(Function<Column, String> cell) {
    return columns.stream()
        .map(column -> column.format().formatted(cell.apply(column)))
        .collect(Collectors.joining());
  }

  /** Returns the heads of a job's scores, for a table of sites. */
  public static String scoreHeads(JobSpec job) {
    return scoreCells(job, measure -> measure.head(job));
  }

  public static String scoreCells(JobSpec job, Scored scored) {
    return scoreCells(job, measure -> cell(scored, measure));
  }

  private static String scoreCells(JobSpec job, Function<Measure, String> cell) {
    return Measure.columns(job).stream()
        .map(measure -> format(job, measure).formatted(cell.apply(measure)))
        .collect(Collectors.joining());
  }

  /** Returns phrases such as "answer accuracy 0.375 (3 of 8)", each after a separator. */
  public static String counts(JobSpec job, Scored scored, String separator) {
    return Measure.counted(job).stream()
        .flatMap(measure ->
            scored.get(measure).map(value -> separator + measure.head(job) + " " + value).stream())
        .collect(Collectors.joining());
  }

  private static String format(JobSpec job, Measure measure) {
    return " %" + Math.max(9, measure.head(job).length()) + "s";
  }

  private static String cell(Scored scored, Measure measure) {
    return number(scored.value(measure), 3);
  }

  public static String number(@Nullable Double value, int decimals) {
    return value == null ? "-" : String.format(Locale.ROOT, "%." + decimals + "f", value);
  }
}
