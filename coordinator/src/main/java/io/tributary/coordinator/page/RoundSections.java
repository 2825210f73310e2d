package io.tributary.coordinator.page;

import io.tributary.common.job.JobSpec;
import io.tributary.common.measures.Measure;
import io.tributary.common.page.Sheet;
import io.tributary.common.time.Durations;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.results.Round;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The rounds on a job's page, in its report, and in that report's CSV file. */
final class RoundSections {
  private static final String TITLE = "Rounds";

  private record Column(String head, Function<Round, @Nullable Object> cell) {}

  private final JobSpec job;
  private final boolean simulated;

  RoundSections(JobSpec job, boolean simulated) {
    this.job = job;
    this.simulated = simulated;
  }

  Sheet.Table table(List<Round> rounds) {
    List<Column> columns = ofScripts();
    if (!job.method().isAnalysis()) {
      columns.addAll(
          columns.stream().map(Column::head).toList().indexOf("time"),
          Stream.concat(Measure.counted(job).stream(), Stream.of(Measure.TRAINING_LOSS))
              .map(this::column)
              .toList());
    }
    return table(columns, rounds);
  }

  /** Returns the table with every score. Those that scripts do not know yet come last. */
  List<Sheet.Section> inReport(List<Round> rounds) {
    List<Column> columns = ofScripts();
    if (!job.method().isAnalysis()) {
      further(job).stream().map(this::column).forEach(columns::add);
    }
    List<Sheet.Section> sections =
        new ArrayList<>(List.of(table(rounds), new Sheet.CsvOnly(table(columns, rounds))));
    if (simulated) {
      sections.add(
          new Sheet.Prose(
              "Time and traffic",
              Sheet.Look.PLAIN,
              List.of(
                  "Simulated sites share one download, and their clock is virtual, so neither is shown. rounds.csv has the seconds that this machine took.")));
    }
    return sections;
  }

  /** Returns the scores besides the loss, the headline and the AUC. */
  static List<Measure> further(JobSpec job) {
    return Measure.of(job).stream()
        .filter(
            measure -> !List.of(Measure.LOSS, Measure.headline(job), Measure.AUC).contains(measure))
        .toList();
  }

  @SuppressWarnings("MixedMutabilityReturnType")
  private List<Column> ofScripts() {
    Column outcome =
        new Column(
            "outcome",
            round ->
                Sheet.Cell.of(round.record().outcome(), JobFigures.look(round.record().outcome())));
    Column time = real("time", record -> time(record.seconds()));
    Column why = new Column("why it closed", round -> round.record().reason());
    if (job.method().isAnalysis()) {
      return List.of(
          new Column("round", Round::number),
          outcome,
          new Column("answers", Round::updates),
          time,
          why);
    }
    return new ArrayList<>(
        List.of(
            new Column("round", round -> new Sheet.Figure(round.number(), round.name())),
            outcome,
            new Column("updates", Round::updates),
            new Column("asked", round -> round.record().sites().size()),
            new Column(
                job.evaluatesOnTest() ? "test loss" : "validation loss",
                round -> round.all().loss()),
            column(Measure.headline(job)),
            column(Measure.AUC),
            time,
            real("overhead", record -> time(record.overheadSeconds())),
            new Column("from sites", round -> Sheet.Figure.ofBytes(round.record().bytesUp())),
            real("to sites", record -> Sheet.Figure.ofBytes(record.bytesDown())),
            why));
  }

  private Column column(Measure measure) {
    return new Column(measure.head(job), round -> round.all().value(measure));
  }

  /** A column whose numbers would be false in a simulation. */
  private Column real(String head, Function<RoundRecord, Sheet.Figure> cell) {
    return new Column(head, round -> simulated ? null : cell.apply(round.record()));
  }

  private static Sheet.Figure time(double seconds) {
    return new Sheet.Figure(seconds, Durations.ofSeconds(seconds));
  }

  private static Sheet.Table table(List<Column> columns, List<Round> rounds) {
    return JobFigures.table(
        TITLE,
        columns.stream().map(Column::head).toList(),
        rounds.stream()
            .map(round ->
                Sheet.row(columns.stream().map(column -> column.cell().apply(round)).toArray()))
            .toList());
  }
}
