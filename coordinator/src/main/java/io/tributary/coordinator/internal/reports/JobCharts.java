package io.tributary.coordinator.internal.reports;

import io.tributary.common.exchange.Exchanges;
import io.tributary.common.job.JobSpec;
import io.tributary.common.page.LargeChart;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Chart;
import io.tributary.common.page.Sheet.Point;
import io.tributary.common.page.Sheet.Section;
import io.tributary.common.page.Sheet.Series;
import io.tributary.coordinator.internal.views.ShownLoss;
import io.tributary.coordinator.job.RoundRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The charts of a job's rounds, and the troubles of sites that they leave out. Only new rounds are
 * plotted.
 */
final class JobCharts {

  /** More lines would hide each other. */
  private static final int MOST_SITE_LINES = 32;

  private static final String LOSS = "all sites";
  private static final String SECONDS = "total";
  private static final String OVERHEAD = "overhead";
  private static final String UP = "from sites";
  private static final String DOWN = "to sites";

  private final JobSpec job;
  private final boolean large; // whether a round sends megabytes

  // Of the history that was drawn last.
  private List<RoundRecord> history;
  private @Nullable Double unsolvedLoss;
  private final Map<String, List<Point>> lines = new HashMap<>(); // by their legend
  private final SortedMap<String, List<Point>> bySite = new TreeMap<>();
  private List<Object> judgedBefore = List.of(); // who has evaluated, and on how many examples
  private final Map<String, String> troubles = new HashMap<>(); // the newest of each site

  JobCharts(JobSpec job) {
    this.job = job;
    this.large = job.updateBytes() * job.round().cohort() > 1_000_000;
  }

  /** The newest trouble of each site, in all that was drawn. */
  Map<String, String> troubles() {
    return Collections.unmodifiableMap(troubles);
  }

  /**
   * The charts of these rounds, or the answer of a job that asks for statistics. An analysis has
   * none.
   */
  List<Section> draw(List<RoundRecord> records) {
    follow(records);
    if (job.analysis() != null) {
      return List.of();
    }
    return job.asksStatistics() ? statistics(records) : charts(records);
  }

  private static List<Section> statistics(List<RoundRecord> records) {
    return records.stream()
        .limit(1)
        .map(RoundRecord::heldOut)
        .filter(first -> first != null && first.statistics() != null)
        .<Section>map(first -> new Sheet.Text("Statistics", first.statisticsText()))
        .toList();
  }

  /** The result of a job of statistics, a row for each column. */
  static Optional<Section> columnTable(List<RoundRecord> records) {
    return records.stream()
        .findFirst()
        .map(RoundRecord::heldOut)
        .map(RoundRecord.HeldOut::statistics)
        .map(
            all ->
                new Sheet.Table(
                    "Columns",
                    List.of("column", "count", "missing", "mean", "standard deviation", "as of"),
                    all.columns().stream()
                        .map(
                            column ->
                                Sheet.row(
                                    column.name(),
                                    column.count(),
                                    column.gaps(),
                                    column.mean(),
                                    column.deviation(),
                                    column.date()))
                        .toList()));
  }

  private List<Section> charts(List<RoundRecord> records) {
    // A live history has only the newest rounds.
    String cut = records.isEmpty() || records.get(0).round() <= 1 ? "" : ", newest rounds";
    List<Section> charts = new ArrayList<>(List.of(lossChart(cut)));
    if (!line(JobFigures.scoreName(job)).isEmpty()) {
      charts.add(
          new Chart(
              (job.evaluatesOnTest() ? "Test " : "Validation ") + JobFigures.scoreName(job) + cut,
              false,
              series(JobFigures.scoreName(job))));
    }
    charts.add(new Chart("Seconds per round" + cut, true, series(SECONDS, OVERHEAD)));
    charts.add(new Chart((large ? "MB per round" : "kB per round") + cut, true, series(UP, DOWN)));
    return charts;
  }

  private Section lossChart(String cut) {
    List<Series> curves = new ArrayList<>(series(LOSS));
    int evaluations = line(LOSS).size();
    if (bySite.values().stream().anyMatch(points -> points.size() < evaluations)) {
      curves.replaceAll(curve -> new Series("the sites that answered", curve.points()));
    }
    String caption = "Lower is better.";
    if (unsolvedLoss != null && cut.isEmpty()) {
      caption +=
          " Round 0 has the solved head. Before that, the loss was "
              + Sheet.number(unsolvedLoss)
              + ".";
    }
    if (bySite.size() > MOST_SITE_LINES) {
      caption += " With more than " + MOST_SITE_LINES + " sites, single sites are not drawn.";
    } else if (!job.protectsRecords()) {
      bySite.forEach((site, points) -> curves.add(new Series(site, List.copyOf(points))));
    }
    if (line(LOSS).stream().skip(1).anyMatch(point -> !point.joined())) {
      caption += " The curve breaks where the sites or their validation sets changed.";
    }
    return new LargeChart(
        (job.evaluatesOnTest()
                ? "Test loss"
                : job.protectsRecords() ? "Capped validation loss, with noise" : "Validation loss")
            + cut,
        caption,
        true,
        curves);
  }

  /** The loss and the score over all sites, by their names. */
  Map<String, List<Point>> pooled() {
    String score = JobFigures.scoreName(job);
    return Map.of("loss", List.copyOf(line(LOSS)), score, List.copyOf(line(score)));
  }

  /** Plots the records that are new, and forgets the points of those that are gone. */
  private void follow(List<RoundRecord> records) {
    int known =
        history == null || history.isEmpty()
            ? 0
            : records.lastIndexOf(history.get(history.size() - 1)) + 1;
    int oldest = known == 0 ? Integer.MAX_VALUE : records.get(0).round();
    for (Map<String, List<Point>> kind : List.of(lines, bySite)) {
      for (List<Point> points : kind.values()) {
        while (!points.isEmpty() && points.get(0).round() < oldest) {
          points.remove(0);
        }
      }
      kind.values().removeIf(List::isEmpty);
    }
    records.subList(known, records.size()).forEach(this::plot);
    history = records;
  }

  /** Adds the next record. */
  void plot(RoundRecord record) {
    if (record.outcome().equals(Exchanges.SOLVED)
        && ShownLoss.of(job, record) != null) { // it has the round of the initial model
      unsolvedLoss = line(LOSS).isEmpty() ? null : line(LOSS).get(0).value();
      lines.clear();
      bySite.clear();
    }
    List<Object> judges = new ArrayList<>();
    for (RoundRecord.SiteLoss site :
        record.heldOut() == null ? List.<RoundRecord.SiteLoss>of() : record.heldOut().sites()) {
      if (site.loss() == null) {
        if (site.reason() != null) { // an analysis has no loss
          troubles.put(
              site.site(),
              site.state()
                  + " in the evaluation of round "
                  + record.round()
                  + ": "
                  + site.reason());
        }
        continue;
      }
      judges.add(site.site());
      judges.add(site.exampleCount());
      if (bySite.size() <= MOST_SITE_LINES) {
        List<Point> own = bySite.computeIfAbsent(site.site(), name -> new ArrayList<>());
        own.add(
            new Point(
                record.round(),
                site.loss(),
                !own.isEmpty()
                    && record.round() - own.get(own.size() - 1).round()
                        <= (job.evaluate() == null ? 1 : job.evaluate().every())));
      }
    }
    for (RoundRecord.Site site : record.sites()) {
      if (site.reason() != null && !site.reason().endsWith("by its operator")) {
        troubles.put(
            site.site(), site.state() + " in round " + record.round() + ": " + site.reason());
      }
    }
    if (ShownLoss.of(job, record) != null) {
      line(LOSS)
          .add(new Point(record.round(), record.heldOut().loss(), judges.equals(judgedBefore)));
      if (JobFigures.score(record) != null) {
        line(JobFigures.scoreName(job))
            .add(new Point(record.round(), JobFigures.score(record), judges.equals(judgedBefore)));
      }
      judgedBefore = judges;
    }
    if (record.outcome().equals("committed")) {
      double unit = large ? 1e6 : 1e3;
      line(SECONDS).add(new Point(record.round(), record.seconds(), true));
      line(OVERHEAD).add(new Point(record.round(), record.overheadSeconds(), true));
      line(UP).add(new Point(record.round(), record.bytesUp() / unit, true));
      line(DOWN).add(new Point(record.round(), record.bytesDown() / unit, true));
    }
  }

  private List<Point> line(String name) {
    return lines.computeIfAbsent(name, any -> new ArrayList<>());
  }

  private List<Series> series(String... names) {
    return Stream.of(names).map(name -> new Series(name, List.copyOf(line(name)))).toList();
  }
}
