package io.tributary.client.scoring;

import io.tributary.common.algorithm.Custom;
import io.tributary.common.job.JobSpec;
import io.tributary.common.page.ForestPlot;
import io.tributary.common.page.Sheet;
import io.tributary.common.program.Trait;
import io.tributary.common.scores.Interval;
import io.tributary.training.scoring.Bootstrap;
import io.tributary.training.scoring.Difference;
import io.tributary.training.scoring.Estimate;
import io.tributary.training.scoring.Metric;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A federated model beside its baselines, all scored on the same validation records.
 *
 * @param pooled null at a real site
 * @param alone by site
 * @param onOwnRecords the same models on their own site's validation records only; empty at a real
 *     site
 * @param onTest the same models on a simulation's test set, if it has one
 */
public record ModelComparison(
    JobSpec job,
    int records,
    String unit,
    ComparedModel federated,
    @Nullable ComparedModel pooled,
    SortedMap<String, ComparedModel> alone,
    SortedMap<String, ComparedModel> onOwnRecords,
    @Nullable ModelComparison onTest) {
  private static final int MAX_NAMED_SITES = 10;

  /** Its JSON. */
  public Map<String, Object> fields() {
    Map<String, Object> json = scores();
    if (onTest != null) {
      json.put("onTest", onTest.scores());
    }
    json.put("conclusions", conclusions());
    return json;
  }

  private Map<String, Object> scores() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("records", records);
    json.put("unit", unit);
    json.put("federated", federated.fields());
    if (pooled != null) {
      json.put("pooled", pooled.fields());
    }
    Map<String, Map<String, Object>> sites = new TreeMap<>();
    alone.forEach((site, model) -> sites.put(site, model.fields()));
    onOwnRecords.forEach((site, model) ->
        Objects.requireNonNull(sites.get(site)).put("onOwnRecords", model.fields()));
    json.put("alone", pooled == null ? sites.get(alone.firstKey()) : sites);
    return json;
  }

  /** The tables, and what follows from them. */
  public String text() {
    return new Sheet(tablesAndProse("Was it worth joining?")).terminal();
  }

  private List<Sheet.Section> tablesAndProse(String title) {
    List<Sheet.Section> sections = new ArrayList<>(List.of(table(title, models())));
    answersBySite().ifPresent(sections::add);
    if (onTest != null) {
      sections.add(
          onTest.table(
              "On the %d %s of the test set".formatted(onTest.records, onTest.unit),
              onTest.models()));
    }
    sections.add(prose());
    return sections;
  }

  private Optional<Sheet.Table> answersBySite() {
    List<List<Object>> rows = new ArrayList<>();
    onOwnRecords.forEach((site, model) -> {
      Estimate own = model.scores().get(Metric.ANSWER_ACCURACY);
      Difference gain = model.differences().get(Metric.ANSWER_ACCURACY);
      if (own != null && gain != null) {
        rows.add(
            List.of(
                site,
                model.records(),
                figure(own.value() + gain.estimate().value()),
                figure(own.value()),
                model.verdict(gain)));
      }
    });
    return rows.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Sheet.Table(
                "Answer accuracy on each site's own records",
                List.of("site", unit, "federated", "alone", "federated is"),
                rows));
  }

  private static Sheet.Figure figure(double score) {
    return new Sheet.Figure(score, String.format(Locale.ROOT, "%.4f", score));
  }

  /** The same for a report, with a plot of each score's differences. */
  public List<Sheet.Section> sections() {
    List<Sheet.Section> sections = new ArrayList<>();
    federated.scores().keySet().forEach(metric -> sections.add(plot(metric, "validation " + unit)));
    if (onTest != null) {
      onTest
          .federated
          .scores()
          .keySet()
          .forEach(metric -> sections.add(onTest.plot(metric, onTest.unit + " of the test set")));
    }
    sections.addAll(tablesAndProse("Comparison"));
    Map<String, ComparedModel> own = new LinkedHashMap<>();
    onOwnRecords.forEach((site, model) -> own.put(site + ", on " + model.records(), model));
    sections.add(table("Sites alone on their own validation " + unit, own));
    return sections;
  }

  private Map<String, ComparedModel> models() {
    Map<String, ComparedModel> all = new LinkedHashMap<>();
    all.put("federated", federated);
    if (pooled != null) {
      all.put("pooled", pooled);
    }
    alone.forEach((site, model) -> all.put(site + " alone", model));
    return all;
  }

  private Sheet.Table table(String title, Map<String, ComparedModel> models) {
    List<List<Object>> rows = new ArrayList<>();
    for (Metric metric : federated.scores().keySet()) {
      models.forEach((name, model) -> {
        Estimate score = model.scores().get(metric);
        Difference difference = model.differences().get(metric);
        List<Object> row =
            new ArrayList<>(
                List.of(
                    name,
                    model.examples() == null ? "" : model.examples(),
                    metric.toString(),
                    score == null
                        ? model.scores().isEmpty() ? "diverged" : "too few cases"
                        : figure(score.value())));
        row.addAll(
            difference == null
                ? List.of("", "", "")
                : List.of(
                    difference.estimate().signed(),
                    new Sheet.Figure(difference.p(), difference.pText()),
                    model.verdict(difference)));
        rows.add(row);
      });
    }
    return new Sheet.Table(
        title,
        List.of(
            "model",
            "examples read",
            "score",
            "value",
            "federated minus it (95% CI)",
            "p",
            "federated is"),
        rows);
  }

  private ForestPlot plot(Metric metric, String scoredOn) {
    List<ForestPlot.Row> rows = new ArrayList<>();
    models()
        .forEach((name, model) -> {
          Difference difference = model.differences().get(metric);
          if (difference != null) {
            Estimate estimate = difference.estimate();
            Interval drawn =
                Objects.requireNonNullElse(
                    estimate.interval(), new Interval(estimate.value(), estimate.value()));
            rows.add(
                new ForestPlot.Row(
                    name,
                    estimate.value(),
                    drawn.lower(),
                    drawn.upper(),
                    estimate.signed() + ", " + model.verdict(difference)));
          }
        });
    return new ForestPlot(
        "Was it worth joining? By %s, on %d %s".formatted(metric, records, scoredOn),
        "federated %s minus the other model's; the federation is better to the %s"
            .formatted(metric, metric.lowerIsBetter() ? "left" : "right"),
        false,
        rows);
  }

  private Sheet.Prose prose() {
    return new Sheet.Prose("Conclusions", Sheet.Look.PLAIN, conclusions());
  }

  private List<String> conclusions() {
    List<String> lines = new ArrayList<>();
    for (Metric metric : federated.scores().keySet()) {
      if (pooled == null) {
        alone.values().forEach(model -> lines.add(sentence(metric, model, "this site alone")));
      } else {
        lines.add(sentence(metric, pooled, "pooled training"));
        lines.add(
            "By "
                + metric
                + " on each site's own records, joining is "
                + bySite(metric, onOwnRecords)
                + ".");
      }
    }
    lines.add(
        "All models are scored on the same %d validation %s%s."
            .formatted(
                records, unit, pooled == null ? " of this site" : ", which no run trained on"));
    if (!onOwnRecords.isEmpty()) {
      lines.add(
          "A site's own records are only a part of these, so its verdict may differ from the table's. The report has those scores.");
    }
    if (onTest != null) {
      for (Metric metric : onTest.federated.scores().keySet()) {
        lines.add(
            sentence(
                metric, Objects.requireNonNull(onTest.pooled), "pooled training on the test set"));
        lines.add(
            "By " + metric + " on the test set, joining is " + bySite(metric, onTest.alone) + ".");
      }
    }
    lines.add(
        records < Bootstrap.MIN_RECORDS
            ? "An interval needs at least %d records.".formatted(Bootstrap.MIN_RECORDS)
            : "The intervals cover the choice of these records and of a baseline's checkpoint, and not that of the seed. A difference is beyond chance if its interval excludes 0 and p is below 0.05.");
    if (job.protectsRecords()) {
      lines.add(
          "Only the federation trained with DP-SGD. These scores have no noise, unlike the job's own validation loss, so epsilon does not cover them.");
    }
    if (job.algorithm() != null) {
      lines.add("Only the federation used the job's algorithm.");
    }
    if (job.server().optimizer() instanceof Custom) {
      lines.add("Only the federation used your server step.");
    }
    if (Trait.SINGLE_PASS.holdsFor(job)) {
      lines.add(
          "Each baseline was fitted from sums, with a ridge that its own validation records chose.");
      return lines;
    }
    lines.add(
        "Each baseline chose how long to train by its own validation records, which flatters its scores on them. The federation kept its %s."
            .formatted(
                job.keep() != JobSpec.Keep.BEST
                    ? "last round"
                    : job.evaluatesOnTest() ? "best round by the test set" : "best round"));
    if (losesToALoneSite() || (onTest != null && onTest.losesToALoneSite())) {
      lines.add(
          "A site alone may take more steps than it does in the job. Where it beats the federation, the job may need more rounds or steps.");
    }
    return lines;
  }

  private boolean losesToALoneSite() {
    return Stream.concat(alone.values().stream(), onOwnRecords.values().stream())
        .flatMap(model -> model.differences().values().stream())
        .anyMatch(difference -> difference.verdict() == Difference.Verdict.WORSE);
  }

  private static String sentence(Metric metric, ComparedModel model, String name) {
    Difference difference = model.differences().get(metric);
    if (difference == null) {
      return "There is no %s of %s, because it diverged.".formatted(metric, name);
    }
    // With too few records, "within chance" would claim more than the table does.
    return difference.sentence("the federated model", name, model.verdict(difference));
  }

  private String bySite(Metric metric, Map<String, ComparedModel> models) {
    Map<String, List<String>> sites = new TreeMap<>();
    models.forEach((site, model) -> {
      Difference difference = model.differences().get(metric);
      sites
          .computeIfAbsent(
              difference == null ? "not compared" : model.verdict(difference),
              any -> new ArrayList<>())
          .add(site);
    });
    return sites.entrySet().stream()
        .map(each ->
            each.getKey()
                + " at "
                + (each.getValue().size() > MAX_NAMED_SITES
                    ? each.getValue().size() + " sites"
                    : String.join(", ", each.getValue())))
        .collect(Collectors.joining("; "));
  }
}
