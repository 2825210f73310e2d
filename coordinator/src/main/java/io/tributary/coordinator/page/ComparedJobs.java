package io.tributary.coordinator.page;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.analysis.result.BoostedTrees;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.JobYaml;
import io.tributary.common.job.ShownState;
import io.tributary.common.measures.Measure;
import io.tributary.common.page.LargeChart;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Point;
import io.tributary.common.page.Sheet.Section;
import io.tributary.common.page.Sheet.Series;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.NewestMap;
import io.tributary.coordinator.results.Curve;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.views.JobViews;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Several jobs side by side: a chart for each metric, and the settings in which they differ. */
public final class ComparedJobs {
  private static final int MAX_JOBS = 2 * LargeChart.COLOURS;
  private static final Set<String> ANALYSIS_KEYS =
      Set.of("analysis", "round", "seed", "privacy", "study", "dataset", "sites");

  private final Ledger ledger;
  private final Map<String, Curves> byRun = new NewestMap<>(2 * MAX_JOBS);

  /** One job's curves. Each record is plotted once. */
  private final class Curves {
    final JobRow row;
    final Map<Measure, Curve> curves = new EnumMap<>(Measure.class);
    int plotted;
    @Nullable JobView seen;
    Map<String, List<Point>> byMetric = Map.of();
    Optional<JobScore> kept = Optional.empty();

    Curves(JobRow row) {
      this.row = row;
      Stream.concat(
              Stream.of(Measure.LOSS, Measure.headline(row.spec())),
              Measure.counted(row.spec()).stream())
          .forEach(measure -> curves.put(measure, new Curve(measure)));
    }

    void advance(JobView view) {
      if (view.equals(seen) && JobViews.state(view) != ShownState.RUNNING) {
        return;
      }
      if (row.spec().method().isAnalysis()) {
        byMetric =
            JobScore.trees(row.spec(), view).map(ComparedJobs::learningCurve).orElse(Map.of());
      } else if (!row.spec().hasNoModel()) {
        List<RoundRecord> more = JobViews.records(ledger, row, plotted);
        more.forEach(
            record -> curves.values().forEach(curve -> curve.add(new Round(row.spec(), record))));
        plotted += more.size();
        byMetric = new LinkedHashMap<>();
        curves.forEach((measure, curve) -> byMetric.put(measure.head(row.spec()), curve.points()));
      }
      kept = JobScore.stored(row.spec(), view, ledger);
      seen = view;
    }

    Series line(String metric) {
      return new Series(
          row.name() + (row.spec().protectsRecords() ? " (with noise)" : ""),
          byMetric.getOrDefault(metric, List.of()));
    }

    Stream<String> metrics() {
      return byMetric.keySet().stream().filter(metric -> !line(metric).points().isEmpty());
    }
  }

  public ComparedJobs(Ledger ledger) {
    this.ledger = ledger;
  }

  /** Compares the jobs of these names, which must be among {@code all}. */
  public synchronized List<Section> of(List<String> names, List<JobView> all) {
    if (names.size() > MAX_JOBS) {
      throw UserErrorException.usage(
          "%s jobs are selected, but at most %s can be compared: select fewer"
              .formatted(names.size(), MAX_JOBS));
    }
    List<Curves> jobs = names.stream().distinct().map(name -> curves(name, all)).toList();
    List<Section> sections = new ArrayList<>();
    jobs.stream()
        .flatMap(Curves::metrics)
        .distinct()
        .sorted(Comparator.comparing(metric -> !metric.equals("loss")))
        .forEach(metric ->
            sections.add(
                new LargeChart(
                    "Validation " + metric,
                    "The legend has each job's last value. Values are comparable only for the same task and validation sets.",
                    false,
                    jobs.stream().map(job -> job.line(metric)).toList())));
    sections.addAll(keptModels(jobs));
    List<String> without =
        jobs.stream()
            .filter(job -> job.metrics().findAny().isEmpty())
            .map(job -> job.row.name())
            .toList();
    if (!without.isEmpty()) {
      sections.add(
          new Sheet.Prose(
              "Jobs without a learning curve",
              Sheet.Look.PLAIN,
              List.of(String.join(", ", without))));
    }
    Sheet.Table differences = differences(jobs.stream().map(job -> job.row.spec()).toList());
    if (!differences.rows().isEmpty()) {
      sections.add(differences);
    }
    return sections;
  }

  /** A job may keep an earlier model than its last, so the table of jobs has other values. */
  private List<Section> keptModels(List<Curves> jobs) {
    List<List<Object>> rows = new ArrayList<>();
    for (Curves job : jobs) {
      job.kept.ifPresent(score ->
          rows.add(
              Sheet.row(
                  job.row.name(),
                  score.round(),
                  score.value() == null ? null : score.name() + " " + Sheet.number(score.value()),
                  score.loss(),
                  score.noisy() ? "with noise" : null,
                  String.join(", ", score.without()))));
    }
    return rows.isEmpty()
        ? List.of()
        : List.of(
            new Sheet.Table(
                "The model that each job keeps",
                List.of("job", "of round", "score", "loss", "privacy", "scored without"),
                rows));
  }

  private Curves curves(String name, List<JobView> all) {
    JobView view =
        all.stream()
            .filter(job -> job.job().equals(name))
            .findFirst()
            .orElseThrow(() ->
                UserErrorException.usage("there is no job " + OneLine.of(name) + " to compare"));
    Curves curves =
        byRun.computeIfAbsent(view.runId(), any -> new Curves(JobFigures.named(ledger, name)));
    curves.advance(view);
    return curves;
  }

  private static Map<String, List<Point>> learningCurve(BoostedTrees trees) {
    List<Point> points = new ArrayList<>();
    for (int i = 0; i < trees.losses().size(); i++) {
      Double loss = trees.losses().get(i).validation();
      if (loss != null) {
        points.add(new Point(i, loss, true));
      }
    }
    return Map.of(trees.metric() + " of boosted trees", points);
  }

  private static Sheet.Table differences(List<JobSpec> jobs) {
    List<Map<String, String>> settings = jobs.stream().map(ComparedJobs::settings).toList();
    List<List<Object>> rows = new ArrayList<>();
    for (String key :
        settings.stream().flatMap(job -> job.keySet().stream()).distinct().sorted().toList()) {
      List<String> values = settings.stream().map(job -> job.getOrDefault(key, "")).toList();
      if (Set.copyOf(values).size() > 1) {
        rows.add(Stream.<Object>concat(Stream.of(key), values.stream().map(OneLine::of)).toList());
      }
    }
    return new Sheet.Table(
        "Settings that differ",
        Stream.concat(Stream.of("setting"), jobs.stream().map(JobSpec::name)).toList(),
        rows);
  }

  private static Map<String, String> settings(JobSpec job) {
    ObjectNode tree = ConfigReader.readJson(job.toJson(), ObjectNode.class, "the job");
    tree.remove(List.of("name", "purpose", "reference"));
    if (job.method().isAnalysis()) {
      tree.retain(ANALYSIS_KEYS); // its keys of training are placeholders
    }
    Map<String, String> flat = new HashMap<>();
    flatten("", tree, flat);
    return flat;
  }

  private static void flatten(String prefix, JsonNode block, Map<String, String> into) {
    block.forEachEntry((key, value) -> {
      if (value.isObject()) {
        flatten(prefix + key + ".", value, into);
      } else if (value.path(0).has("name")) { // columns, each of which gets a row
        value.forEach(
            column -> into.put(prefix + key + ": " + column.path("name").asText(), text(column)));
      } else {
        into.put(prefix + key, text(value));
      }
    });
  }

  private static String text(JsonNode value) {
    if (value.isObject()) {
      return value
          .propertyStream()
          .map(part -> part.getKey() + ": " + text(part.getValue()))
          .collect(Collectors.joining(", "));
    }
    if (value.isFloatingPointNumber()) {
      return value.decimalValue().round(JobYaml.SIX_DIGITS).stripTrailingZeros().toPlainString();
    }
    return value.isArray()
        ? value.valueStream().map(ComparedJobs::text).toList().toString()
        : value.asText();
  }
}
