package io.tributary.coordinator.page;

import io.tributary.common.analysis.report.ScoreSections;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Scores;
import io.tributary.common.measures.Measure;
import io.tributary.common.measures.ScoreWords;
import io.tributary.common.measures.Scored;
import io.tributary.common.page.Sheet;
import io.tributary.coordinator.job.JobNote;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.results.RunResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The tab with which a job's page and its report open: how good the model is, and where. */
final class ResultTab {
  static final Sheet.Tab RESULT = new Sheet.Tab("Result");
  static final Sheet.Tab SITES = new Sheet.Tab("Sites");
  static final Sheet.Tab ROUNDS = new Sheet.Tab("Rounds");
  static final Sheet.Tab SETTINGS = new Sheet.Tab("Settings");
  static final Sheet.Tab AUDIT = new Sheet.Tab("Audit");

  private final RunResult result;
  private final JobSpec job;
  private final Optional<Round> kept;

  ResultTab(RunResult result) {
    this.result = result;
    this.job = result.job();
    this.kept = result.kept();
  }

  /** Returns the curves, a classifier's ROC curve, and the main score of each site. */
  List<Sheet.Section> answer() {
    if (!result.hasScores()) {
      return new JobCharts(result).statistics();
    }
    List<Sheet.Section> sections = new ArrayList<>(new JobCharts(result).learning());
    sections.addAll(errors());
    calibration().filter(Sheet.Drawing.class::isInstance).forEach(sections::add);
    bySite().ifPresent(sections::add);
    return sections;
  }

  /** Returns the tables and the notes that follow. */
  List<Sheet.Section> details() {
    List<Sheet.Section> sections = new ArrayList<>(ClassFigures.table(job, kept, result.rounds()));
    calibration().filter(section -> !(section instanceof Sheet.Drawing)).forEach(sections::add);
    JobFigures.answers(kept)
        .forEach(section ->
            sections.add(
                section instanceof Sheet.Table table ? new Sheet.CsvOnly(table) : section));
    if (Measure.isNoisy(job) && kept.isPresent()) {
      sections.add(
          new Sheet.Prose(
              "About the noisy scores",
              Sheet.Look.PLAIN,
              result.notes(/* completed= */ true).stream().map(JobNote::text).toList()));
    }
    return sections;
  }

  private Stream<Sheet.Section> calibration() {
    return JobFigures.calibration(kept).stream();
  }

  /** With too few thresholds for a ROC curve, two classes have their confusion matrix. */
  private List<Sheet.Section> errors() {
    Scores scores = result.after().scores();
    if (scores == null) {
      return List.of();
    }
    return ScoreSections.roc(
            scores.thresholds(), scores.calibration() == null ? null : scores.calibration().of())
        .or(() -> ClassFigures.confusion(job, scores))
        .stream()
        .toList();
  }

  private Optional<Sheet.Section> bySite() {
    Map<String, Scored> after = kept.map(Round::bySite).orElse(Map.of());
    if (after.isEmpty()) {
      return Optional.empty();
    }
    Optional<Round> first = result.initial().filter(round -> !kept.equals(Optional.of(round)));
    Map<String, Scored> before = first.map(Round::bySite).orElse(Map.of());
    Measure main = result.main();
    List<Measure> others =
        Stream.concat(Measure.counted(job).stream(), Stream.of(Measure.LOSS))
            .filter(other -> other != main)
            .toList();
    List<String> heads =
        new ArrayList<>(
            List.of("site", ScoreWords.unit(job), main.head(job) + " before", main.head(job)));
    others.forEach(other -> heads.add(other.head(job)));
    heads.add("remark");
    List<List<Object>> rows = new ArrayList<>();
    rows.add(
        row(
            "all sites",
            first.flatMap(_ -> result.before()).map(Round::all).orElse(Scored.NOTHING),
            result.after(),
            main,
            others));
    after.forEach((site, own) ->
        rows.add(row(site, before.getOrDefault(site, Scored.NOTHING), own, main, others)));
    return Optional.of(new Sheet.Table("Scores by site", heads, rows));
  }

  private static List<Object> row(
      String site, Scored before, Scored after, Measure main, List<Measure> others) {
    List<Object> row =
        new ArrayList<>(
            Sheet.row(
                site,
                after.examples(),
                before
                    .get(main)
                    .filter(_ -> Objects.equals(before.examples(), after.examples()))
                    .map(value -> new Sheet.Figure(value.value(), value.brief()))
                    .orElse(null),
                figure(after, main)));
    others.forEach(other -> row.add(figure(after, other)));
    row.add(after.reason());
    return row;
  }

  private static Sheet.@Nullable Figure figure(Scored scored, Measure measure) {
    return scored
        .get(measure)
        .map(value -> new Sheet.Figure(value.value(), value.toString()))
        .orElse(null);
  }
}
