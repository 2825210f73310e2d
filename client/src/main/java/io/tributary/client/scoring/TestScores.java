package io.tributary.client.scoring;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.Objective;
import io.tributary.common.job.Scores;
import io.tributary.common.page.Sheet;
import io.tributary.common.scores.ClassCounts;
import io.tributary.common.scores.Interval;
import io.tributary.common.scores.RareClass;
import io.tributary.common.tags.TagSet;
import io.tributary.common.tags.ThresholdCounts;
import io.tributary.training.scoring.Bootstrap;
import io.tributary.training.scoring.Difference;
import io.tributary.training.scoring.Estimate;
import io.tributary.training.scoring.Metric;
import io.tributary.training.scoring.ScoredExample;
import io.tributary.training.scoring.ScoredRecords;
import io.tributary.training.scoring.ScoringProgress;
import io.tributary.training.scoring.TypeCounts;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A model's scores on a test set beside those of its base, for people and as JSON. */
public final class TestScores {
  private static final int MAX_SHOWN_CLASSES = 20;
  private static final int MAX_LISTED_CONFUSIONS = 30;

  /** What a model is shown beside, in words, and its answers to the same records. */
  public record Base(String description, ScoredRecords scored) {}

  private final ScoredRecords model;
  private final @Nullable Base base;
  private final String unit;
  private final Optional<Double> threshold;
  private final List<String> types;
  private final Map<Metric, Estimate> scores;
  private final Map<Metric, Estimate> baseScores;
  private final List<Difference> differences;
  private final List<OfClass> byClass;
  private final @Nullable ProbabilityReport report;
  private @Nullable SubgroupScores subgroups;

  /** Computes all intervals. The classes are those of the model's head, if it has any. */
  public TestScores(
      ScoredRecords model,
      @Nullable Base base,
      String unit,
      List<String> classes,
      ScoringProgress progress) {
    this(model, Optional.empty(), base, unit, classes, progress);
  }

  /** The same for a model that may have a fitted threshold. */
  public TestScores(
      ScoredRecords answers,
      Optional<Double> threshold,
      @Nullable Base base,
      String unit,
      List<String> classes,
      ScoringProgress progress) {
    this.model = answers.at(threshold);
    this.threshold = threshold;
    if (!model.isFinite() || (base != null && !base.scored.isFinite())) {
      throw UserErrorException.failed(
          "the %s's loss on this data is not finite, so there are no scores: look for extreme values in the data, or train with a lower learning rate"
              .formatted(model.isFinite() ? "base" : "model"));
    }

    this.base = base;
    this.unit = unit;
    this.types =
        model.objective() == Objective.TOKEN_CLASSIFICATION ? new TagSet(classes).types() : classes;
    AtomicLong done = new AtomicLong();
    Runnable resampled =
        () ->
            progress.at(
                "computing confidence intervals: resample",
                done.incrementAndGet(),
                (base == null ? 1L : 2L) * (Bootstrap.RESAMPLES + 1));
    this.scores = model.scores(types.size(), resampled);
    this.baseScores = base == null ? Map.of() : base.scored.scores(types.size(), resampled);
    progress.at("comparing the model with its base", 0, 0);
    this.differences =
        base == null
            ? List.of()
            : model.compared().stream().map(metric -> model.minus(base.scored, metric)).toList();
    this.byClass = byClass(model);
    this.report = ProbabilityReport.of(model, types);
  }

  /** Adds the model's scores in each subgroup. */
  public void addSubgroups(Subgroups of, ScoringProgress progress) {
    subgroups = new SubgroupScores(of, model, types, progress);
  }

  /** Its JSON. */
  public Map<String, Object> fields() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("objective", model.objective().toString());
    json.put("records", model.records().size());
    json.put("unit", unit);
    json.put("predictions", predictions());
    if (!types.isEmpty()) {
      json.put("classes", types);
      json.put("absentClasses", absentClasses());
    }
    if (classifies() && types.size() == 2) {
      json.put("positiveClass", types.get(1));
    }
    if (model.objective() == Objective.MULTI_LABEL) {
      json.put("threshold", threshold.orElse(ThresholdCounts.UNFITTED));
    }
    json.putAll(fields(model, byClass, scores));
    if (report != null) {
      report.putInto(json);
    }
    if (subgroups != null) {
      json.put("subgroups", subgroups.fields());
    }
    if (classifies()) {
      json.put(
          "constant",
          new TreeMap<>(
              Map.of(
                  Metric.LOSS.key(),
                  lossOfShares(),
                  "accuracy",
                  majorityAccuracy(),
                  "p",
                  majorityP())));
    } else if (model.objective() == Objective.REGRESSION) {
      json.put("constant", Map.of(Metric.RMSE.key(), rmseOfMean()));
    }
    if (base != null) {
      Map<String, Object> ofBase = fields(base.scored, byClass(base.scored), baseScores);
      ofBase.put("description", base.description);
      json.put("base", ofBase);
      json.put("difference", Difference.fields(differences));
    }
    return json;
  }

  private Map<String, Object> fields(
      ScoredRecords scored, List<OfClass> classes, Map<Metric, Estimate> estimates) {
    Map<String, Object> json = new LinkedHashMap<>();
    estimates.forEach((metric, estimate) -> estimate.putInto(json, metric.key()));
    if (!types.isEmpty()) {
      json.put("byClass", classes);
    }
    if (classifies()) {
      json.put("confusionMatrix", scored.confusionMatrix(types.size()));
    }
    return json;
  }

  private boolean classifies() {
    return model.objective() == Objective.CLASSIFICATION;
  }

  private long predictions() {
    return model.examples().mapToLong(ScoredExample::targets).sum();
  }

  /** As {@link Scores.OfClass}, with the average precision. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  private record OfClass(
      String name,
      long support,
      double f1,
      double precision,
      double recall,
      @Nullable Double auc,
      @Nullable Double averagePrecision) {}

  private List<OfClass> byClass(ScoredRecords scored) {
    List<OfClass> all = new ArrayList<>();
    List<TypeCounts> counts = scored.counts(types.size());
    Map<Metric, Map<String, Double>> ranked = scored.rankingScores(types);
    for (int i = 0; i < counts.size(); i++) {
      TypeCounts type = counts.get(i);
      if (type.occurs()) {
        all.add(
            new OfClass(
                types.get(i),
                type.expected(),
                type.f1(),
                type.precision(),
                type.recall(),
                ranked.getOrDefault(Metric.AUC, Map.of()).get(types.get(i)),
                ranked.getOrDefault(Metric.AVERAGE_PRECISION, Map.of()).get(types.get(i))));
      }
    }
    return all;
  }

  private List<String> absentClasses() {
    List<TypeCounts> counts = model.counts(types.size());
    return IntStream.range(0, types.size())
        .filter(i -> !counts.get(i).occurs())
        .mapToObj(types::get)
        .toList();
  }

  /** The loss of always answering the shares of the classes, which is their entropy. */
  private double lossOfShares() {
    double all = (double) predictions();
    return byClass.stream()
        .filter(each -> each.support() > 0)
        .mapToDouble(each -> each.support() / all * Math.log(all / each.support()))
        .sum();
  }

  private OfClass majority() {
    return Collections.max(byClass, Comparator.comparingLong(OfClass::support));
  }

  private double majorityAccuracy() {
    return (double) majority().support() / predictions();
  }

  /** McNemar's test of the model against always answering the majority. */
  private double majorityP() {
    int[][] matrix = model.confusionMatrix(types.size());
    int frequent = types.indexOf(majority().name());
    long bothRight = matrix[frequent][frequent];
    long right = IntStream.range(0, matrix.length).mapToLong(each -> matrix[each][each]).sum();
    return ClassCounts.mcNemarP(right - bothRight, majority().support() - bothRight);
  }

  private String againstMajority() {
    if (majorityP() >= Difference.SIGNIFICANCE) {
      return "within chance of that";
    }
    return model.score(Metric.ACCURACY).value() > majorityAccuracy() ? "better" : "worse";
  }

  private String againstChance(Estimate auc) {
    long fewest =
        byClass.stream().mapToLong(OfClass::support).filter(size -> size > 0).min().orElseThrow();
    // Resampling a few cases gives too narrow an interval, so this takes the widest that an AUC
    // has.
    Interval interval =
        fewest < RareClass.MIN_CASES || auc.interval() == null
            ? Interval.wilson(auc.value(), (double) fewest)
            : auc.interval();
    return "By its AUC of %s, the model is %s. Accuracy says little here, because %s of the examples are %s."
        .formatted(
            Scores.shown(auc.value(), null),
            RareClass.verdict(auc.value(), interval),
            String.format(Locale.ROOT, "%.1f%%", 100 * majorityAccuracy()),
            majority().name());
  }

  private double rmseOfMean() {
    double[] labels =
        model.examples().mapToDouble(each -> ((ScoredExample.Value) each).label()).toArray();
    double mean = Arrays.stream(labels).sum() / labels.length;
    return Math.sqrt(
        Arrays.stream(labels).map(label -> Math.pow(label - mean, 2)).sum() / labels.length);
  }

  /** The tables, and how to read them. */
  public String text() {
    List<List<Object>> rows = new ArrayList<>();
    scores.forEach((metric, score) ->
        rows.add(
            Sheet.row(
                metric == Metric.ACCURACY && types.isEmpty() ? "token accuracy" : metric,
                score.text(),
                Optional.ofNullable(baseScores.get(metric)).map(Estimate::text).orElse("-"))));
    int columns = base == null ? 2 : 3;
    List<Sheet.Section> sections = new ArrayList<>();
    sections.add(
        new Sheet.Table(
            "Scores on %d %s, with 95%% confidence intervals"
                .formatted(model.records().size(), unit),
            List.of("score", "model", "base").subList(0, columns),
            rows.stream().map(row -> row.subList(0, columns)).toList()));
    sections.add(new Sheet.Prose("What they say", Sheet.Look.PLAIN, remarks()));
    if (classifies()) {
      sections.add(confusions());
    }
    if (!types.isEmpty()) {
      int shown = scores.containsKey(Metric.AUC) && !(classifies() && types.size() == 2) ? 7 : 5;
      sections.add(
          new Sheet.Table(
              "By class",
              List.of("class", "support", "precision", "recall", "F1", "AUC", "average precision")
                  .subList(0, shown),
              byClass.stream()
                  .map(each ->
                      Sheet.row(
                              each.name(),
                              each.support(),
                              Scores.shown(each.precision(), null),
                              Scores.shown(each.recall(), null),
                              Scores.shown(each.f1(), null),
                              Scores.shown(each.auc(), null),
                              Scores.shown(each.averagePrecision(), null))
                          .subList(0, shown))
                  .toList()));
    }
    if (report != null) {
      sections.addAll(report.sections());
    }
    if (subgroups != null) {
      sections.addAll(subgroups.sections(unit));
    }
    return new Sheet(sections).terminal();
  }

  public static String thresholdRemark(Optional<Double> fitted) {
    return fitted
        .map(
            "A label is answered above a probability of %s, which was fitted on the sites' validation data, or is a private job's default."
                ::formatted)
        .orElse(
            "A label is answered above a probability of 0.5, which often misses rare ones. This model has no fitted threshold: docs/how-to/text-tasks.md says why.");
  }

  private List<String> remarks() {
    List<String> lines = new ArrayList<>();
    Estimate auc = scores.get(Metric.AUC);
    if (auc != null && model.hasRareClass()) {
      lines.add(againstChance(auc));
    }
    if (base != null) {
      lines.add("The base is " + base.description + ".");
    }
    for (Difference each : differences) {
      lines.add(each.sentence("the model", "the base"));
    }
    switch (model.objective()) {
      case CLASSIFICATION -> {
        lines.add(
            "Always answering %s has an accuracy of %s. %s is %s (p %s)."
                .formatted(
                    majority().name(),
                    Scores.shown(majorityAccuracy(), null),
                    model.hasRareClass() ? "The model's accuracy" : "The model",
                    againstMajority(),
                    majorityP() < 0.001 ? "< 0.001" : "= " + Scores.shown(majorityP(), null)));
        lines.add(
            "Always answering this data's shares of the classes has a loss of %s."
                .formatted(Scores.shown(lossOfShares(), null)));
        if (report != null && types.size() > 2) {
          lines.add(
              "AUC and average precision are means of each class against the rest. The Brier score is the sum over the classes.");
        }
        lines.add(
            "F1, precision and recall are "
                + (types.size() == 2
                    ? "those of the class " + types.get(1)
                    : "means over the classes")
                + ".");
      }
      case TOKEN_CLASSIFICATION ->
          lines.add(
              "F1, precision and recall count whole entities. Loss and accuracy count words.");
      case MULTI_LABEL -> {
        lines.add("F1 counts labels. Accuracy counts the examples with all labels right.");
        lines.add(thresholdRemark(threshold));
        if (threshold.isEmpty()) {
          model
              .bestThreshold(types.size())
              .filter(best ->
                  model.at(Optional.of(best)).score(Metric.F1).value()
                      > model.score(Metric.F1).value())
              .ifPresent(best ->
                  lines.add(
                      "`predict --threshold %s` would have an F1 of %s here. That is optimistic, since this data chose it."
                          .formatted(
                              best,
                              Scores.shown(
                                  model.at(Optional.of(best)).score(Metric.F1).value(), null))));
        }
        if (scores.containsKey(Metric.AUC)) {
          lines.add(
              "AUC is the mean over %d of the %d labels. A label has none if all examples have it, or none."
                  .formatted(
                      byClass.stream().filter(each -> each.auc() != null).count(), types.size()));
        }
      }
      case REGRESSION ->
          lines.add(
              "RMSE and MAE are in the label's unit. Always answering this data's mean has an RMSE of %s."
                  .formatted(new Estimate(rmseOfMean(), null).text()));
      default ->
          lines.add(
              "Loss and token accuracy are means over " + predictions() + " predicted tokens.");
    }
    model
        .rightAnswers()
        .ifPresent(answers ->
            lines.add(
                "Answer accuracy counts the %s of %s answers in which every token is the likeliest. Free text can be right with different wording, so judge it by generated answers."
                    .formatted(answers.right(), answers.total())));
    List<String> absent = absentClasses();
    if (!absent.isEmpty()) {
      lines.add(
          "Absent from both the data and the model's answers, and so left out of its scores: %s."
              .formatted(
                  absent.size() > MAX_SHOWN_CLASSES
                      ? absent.size() + " classes"
                      : String.join(", ", absent)));
    }
    if (Stream.concat(scores.values().stream(), baseScores.values().stream())
        .anyMatch(score -> score.interval() == null)) {
      lines.add(
          "A score has no interval if the records, or those of one of its classes, are too few, or if resampling them does not move it.");
    }
    return lines;
  }

  private Sheet.Table confusions() {
    int[][] matrix = model.confusionMatrix(types.size());
    if (types.size() <= MAX_SHOWN_CLASSES) {
      return new Sheet.Table(
          "Confusion matrix: a row for each true class, a column for each answer",
          Stream.concat(Stream.of(""), types.stream()).toList(),
          IntStream.range(0, types.size())
              .mapToObj(label ->
                  Stream.<Object>concat(
                          Stream.of(types.get(label)), IntStream.of(matrix[label]).boxed())
                      .toList())
              .toList());
    }
    return new Sheet.Table(
        "The most frequent errors; --output json has the whole confusion matrix",
        List.of("true class", "answer", "examples"),
        model
            .examples()
            .map(ScoredExample.Choice.class::cast)
            .filter(choice -> choice.right() == 0)
            .sorted(Comparator.comparingInt(choice -> -matrix[choice.label()][choice.answer()]))
            .map(choice ->
                Sheet.row(
                    types.get(choice.label()),
                    types.get(choice.answer()),
                    matrix[choice.label()][choice.answer()]))
            .distinct()
            .limit(MAX_LISTED_CONFUSIONS)
            .toList());
  }
}
