package io.tributary.coordinator.page;

import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Statistics;
import io.tributary.common.measures.Measure;
import io.tributary.common.page.LargeChart;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Chart;
import io.tributary.common.page.Sheet.Point;
import io.tributary.common.page.Sheet.Section;
import io.tributary.common.page.Sheet.Series;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.results.Curve;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.results.RunResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Function;

/** The charts of a job's rounds. */
final class JobCharts {
  /** More lines would hide each other. */
  private static final int MOST_SITE_LINES = 32;

  private final RunResult result;
  private final JobSpec job;
  private final String cut; // a live history has only the newest rounds

  JobCharts(RunResult result) {
    this.result = result;
    this.job = result.job();
    this.cut =
        result.rounds().isEmpty() || result.rounds().get(0).number() <= 1 ? "" : ", newest rounds";
  }

  /** The answer of a job that asks for statistics. */
  List<Section> statistics() {
    return result.statistics().stream()
        .<Section>map(found -> new Sheet.Text("Statistics", found.text()))
        .toList();
  }

  /** The main score by site, beside the training and the validation loss. */
  List<Section> learning() {
    Measure main = result.main();
    List<Point> training = Curve.of(result.rounds(), Measure.TRAINING_LOSS);
    LargeChart losses =
        new LargeChart(
            (training.size() < 2
                ? title(Measure.LOSS)
                : "Training and " + Measure.LOSS.title(job) + cut),
            "Lower is better.",
            false,
            List.of(
                new Series(Measure.LOSS.title(job), Curve.of(result.rounds(), Measure.LOSS)),
                new Series(
                    Measure.TRAINING_LOSS.head(job), training.size() < 2 ? List.of() : training)));
    return curves(
        main == Measure.LOSS && training.size() < 2
            ? List.of(bySite(main))
            : List.of(bySite(main), losses));
  }

  /** The loss of each site, unless {@link #learning} has that. */
  List<Section> lossBySite() {
    return result.hasScores()
            && result.main() != Measure.LOSS
            && !job.evaluatesOnTest()
            && !job.protectsRecords()
        ? curves(
            List.of(Kinds.with(bySite(Measure.LOSS), "title", "Validation loss by site" + cut)))
        : List.of();
  }

  private static List<Section> curves(List<LargeChart> charts) {
    return charts.stream()
        .filter(chart -> chart.lines().stream().anyMatch(JobCharts::isCurve))
        .map(Section.class::cast)
        .toList();
  }

  /** Two points say no more than the scores before and after. */
  private static boolean isCurve(Series line) {
    return line.points().size() > 2;
  }

  /** The result of a job of statistics, a row for each column. */
  Optional<Section> columnTable() {
    List<String> heads =
        List.of("column", "count", "missing", "mean", "standard deviation", "as of");
    return result
        .statistics()
        .map(found ->
            new Sheet.Table(
                "Columns", heads, found.figures().columns().stream().map(JobCharts::row).toList()));
  }

  private static List<Object> row(Statistics.Summary of) {
    return Sheet.row(of.name(), of.count(), of.gaps(), of.mean(), of.deviation(), of.date());
  }

  private String title(Measure measure) {
    String title =
        (measure == Measure.LOSS ? "" : job.evaluatesOnTest() ? "test " : "validation ")
            + measure.title(job);
    return title.substring(0, 1).toUpperCase(Locale.ROOT) + title.substring(1) + cut;
  }

  /** One score at all sites together, and at each. */
  LargeChart bySite(Measure measure) {
    List<Point> pooled = Curve.of(result.rounds(), measure);
    SortedMap<String, List<Point>> sites = Curve.bySite(result.rounds(), measure, MOST_SITE_LINES);
    boolean always = sites.values().stream().allMatch(own -> own.size() >= pooled.size());
    List<Series> curves =
        new ArrayList<>(
            List.of(new Series(always ? "all sites" : "the sites that answered", pooled)));
    if (!job.protectsRecords()) {
      sites.forEach((site, points) -> curves.add(new Series(site, points)));
    }
    String caption =
        measure.better() == Measure.Better.LOWER ? "Lower is better." : "Higher is better.";
    if (result.rounds().stream().anyMatch(Round::isSolve)) {
      caption +=
          result
              .before()
              .map(first -> first.all().value(measure))
              .map(value ->
                  " Round 0 has the fitted head. Before that, the %s was %s."
                      .formatted(measure.head(job), Sheet.number(value)))
              .orElse("");
    }
    if (sites.isEmpty()
        && result.kept().map(kept -> kept.bySite().size()).orElse(0) > MOST_SITE_LINES) {
      caption += " With more than " + MOST_SITE_LINES + " sites, single sites are not drawn.";
    }
    if (pooled.stream().skip(1).anyMatch(point -> !point.joined())) {
      caption += " The curve breaks where the sites or their validation sets changed.";
    }
    return new LargeChart(title(measure), caption, true, curves);
  }

  /** The time and the traffic of each round. */
  List<Section> costs() {
    boolean large = job.sizes().updateBytes() * job.round().cohort() > 1_000_000;
    double unit = large ? 1e6 : 1e3;
    if (!result.hasScores() || !isCurve(series("", RoundRecord::seconds))) {
      return List.of();
    }
    return List.of(
        new Chart(
            "Seconds per round" + cut,
            true,
            List.of(
                series("total", RoundRecord::seconds),
                series("overhead", RoundRecord::overheadSeconds))),
        new Chart(
            (large ? "MB per round" : "kB per round") + cut,
            true,
            List.of(
                series("from sites", record -> record.bytesUp() / unit),
                series("to sites", record -> record.bytesDown() / unit))));
  }

  private Series series(String name, Function<RoundRecord, Double> value) {
    return new Series(
        name,
        result.rounds().stream()
            .filter(Round::isCommitted)
            .map(round -> new Point(round.number(), value.apply(round.record()), true))
            .toList());
  }
}
