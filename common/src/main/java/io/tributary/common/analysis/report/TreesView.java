package io.tributary.common.analysis.report;

import static io.tributary.common.analysis.report.Figures.exact;
import static io.tributary.common.analysis.report.Figures.figure;

import io.tributary.common.analysis.result.BoostedTrees;
import io.tributary.common.job.Scores;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.TreeRules;
import io.tributary.common.page.LargeChart;
import io.tributary.common.page.Sheet;
import io.tributary.common.scores.ClassScores;
import io.tributary.common.scores.Interval;
import io.tributary.common.store.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Boosted trees: scores, calibration, learning curve and feature importance. */
record TreesView(AnalysisRules rules, BoostedTrees found) implements FindingsView {
  @Override
  public String title() {
    return "Gradient-boosted trees";
  }

  @Override
  public Map<String, Sheet.Cell> facts() {
    return Sheet.facts(
        "outcome",
        outcome(),
        "trees",
        size(),
        "validation set",
        found.validationRows() + " of the rows",
        "training " + found.metric(),
        figure(lastLoss().training()));
  }

  private String outcome() {
    List<String> levels = rules.outcome().levels();
    return rules.outcome().name() + (levels.size() == 2 ? " = " + levels.get(1) : "");
  }

  private String size() {
    TreeRules trees = rules.trees();
    BoostedTrees.Tuning tuning = found.tuning();
    int iterations = found.losses().size() - 1;
    return "%s iteration%s, depth up to %s%s, learning rate %s"
        .formatted(
            iterations,
            iterations == 1 ? "" : "s",
            tuning != null ? tuning.depth() : trees.tune() != null ? 1 : trees.maxDepth(),
            tuning == null ? "" : ", both chosen by the validation loss",
            exact(trees.learningRate()));
  }

  private BoostedTrees.Loss lastLoss() {
    return found.losses().get(found.losses().size() - 1);
  }

  private Optional<ClassScores> classification() {
    return Optional.ofNullable(found.validation()).map(BoostedTrees.Validation::classification);
  }

  @Override
  public List<Sheet.Section> sections() {
    List<Sheet.Section> sections = new ArrayList<>();
    classification().map(this::ofClasses).ifPresent(sections::addAll);
    Optional.ofNullable(found.validation())
        .map(BoostedTrees.Validation::regression)
        .map(TreesView::ofNumbers)
        .ifPresent(sections::add);
    Optional.ofNullable(found.tuning()).map(this::ofTuning).ifPresent(sections::addAll);
    sections.add(learningCurve());
    sections.add(
        new Sheet.Table(
            "Feature importance",
            List.of("covariate", "share of gain", "splits", "missing values"),
            found.importance().stream()
                .map(each ->
                    Sheet.row(
                        each.column(),
                        figure(each.gainShare()),
                        each.splits(),
                        found.rows().missing().getOrDefault(each.column(), 0L)))
                .toList()));
    return sections;
  }

  private List<Sheet.Section> ofClasses(ClassScores of) {
    Scores scores = Json.MAPPER.convertValue(of, Scores.class);
    List<Sheet.Section> sections = new ArrayList<>();
    sections.add(
        new Sheet.Table(
            "Validation scores",
            List.of("score", "value", "lower 95%", "upper 95%"),
            List.of(
                score("AUC", of.auc(), of.aucInterval()),
                score("average precision", of.averagePrecision(), null),
                score("Brier score", of.brier(), null),
                score("accuracy", of.accuracy(), of.accuracyInterval()),
                score("balanced accuracy", of.balancedAccuracy(), null),
                score("macro-F1", of.macroF1(), null),
                score(found.metric(), lastLoss().validation(), null))));
    sections.add(
        new Sheet.Prose(
            "Baseline",
            Sheet.Look.PLAIN,
            List.of(
                "The model is "
                    + scores.verdict()
                    + "."
                    + (of.onlyAnswer() == null
                        ? ""
                        : " The most probable class is " + of.onlyAnswer() + " in every row."))));
    if (of.thresholds() != null || of.calibration() == null) {
      sections.addAll(ScoreSections.of(scores));
    } else {
      sections.addAll(ScoreSections.groups(of.calibration()));
      sections.add(
          new Sheet.Prose(
              "Further scores",
              Sheet.Look.PLAIN,
              List.of(
                  "These trees are stored as earlier releases read them, without average precision, Brier score, calibration slope and thresholds. `evaluate` computes those, and so does a job with analysis.trees.tune.")));
    }
    return sections;
  }

  private static List<Object> score(
      String name, @Nullable Double value, @Nullable Interval interval) {
    return Sheet.row(
        name,
        figure(value),
        figure(interval == null ? null : interval.lower()),
        figure(interval == null ? null : interval.upper()));
  }

  private static Sheet.Section ofNumbers(BoostedTrees.Errors of) {
    return new Sheet.Table(
        "Validation scores",
        List.of("score", "value"),
        List.of(
            Sheet.row("RMSE", figure(of.rmse())),
            Sheet.row("RMSE of the mean", figure(of.meanRmse())),
            Sheet.row("R^2", figure(of.r2()))));
  }

  private List<Sheet.Section> ofTuning(BoostedTrees.Tuning tuning) {
    return List.of(
        new Sheet.Table(
            "Depths tried",
            List.of("depth", "best iteration", "validation " + found.metric(), "chosen"),
            tuning.tried().stream()
                .map(each ->
                    Sheet.row(
                        each.depth(),
                        each.iterations(),
                        figure(each.validationLoss()),
                        each.depth() == tuning.depth() ? "yes" : "no"))
                .toList()),
        new Sheet.Prose(
            "Tuning",
            Sheet.Look.PLAIN,
            List.of(
                "The validation set chose the depth and the iterations, so its scores are optimistic. Report those of a test set.")));
  }

  private Sheet.Section learningCurve() {
    List<Sheet.Point> training = new ArrayList<>();
    List<Sheet.Point> validation = new ArrayList<>();
    for (BoostedTrees.Loss loss : found.losses()) {
      int iteration = training.size();
      training.add(new Sheet.Point(iteration, loss.training(), iteration > 0));
      if (loss.validation() != null) {
        validation.add(new Sheet.Point(iteration, loss.validation(), iteration > 0));
      }
    }
    return new LargeChart(
        "Learning curve: " + found.metric() + " by boosting round",
        "Lower is better.",
        false,
        Stream.of(
                new Sheet.Series("validation", validation), new Sheet.Series("training", training))
            .filter(line -> !line.points().isEmpty())
            .toList());
  }

  @Override
  public List<Sheet.Section> appendix() {
    List<BoostedTrees.Loss> losses = found.losses();
    return List.of(
        new Sheet.Table(
            "Learning curve",
            List.of("iteration", "training " + found.metric(), "validation " + found.metric()),
            IntStream.range(0, losses.size())
                .mapToObj(i ->
                    Sheet.row(
                        i, figure(losses.get(i).training()), figure(losses.get(i).validation())))
                .toList()));
  }

  @Override
  public String methods() {
    TreeRules trees = rules.trees();
    return ("We predicted %s with gradient-boosted trees that minimise the %s (%s, lambda %s, gamma %s, minimum child weight %s, at least %s records in a leaf)."
            + " Numeric covariates were cut at pooled quantiles into at most %s bins, and each split learned a direction for their missing values; categories were one-hot encoded."
            + " We held out %s records for validation, chosen by %s.%s%s")
        .formatted(
            outcome(),
            found.metric(),
            size(),
            exact(trees.lambda()),
            exact(trees.gamma()),
            exact(trees.minChildWeight()),
            rules.cellBound(),
            trees.maxBins(),
            found.validationRows(),
            trees.validationColumn() == null
                ? "a hash of their person or of their values"
                : "the column " + trees.validationColumn(),
            found.tuning() == null
                ? ""
                : " Their loss chose among the depths %s and up to %s iterations, with early stopping, so their scores are optimistic."
                    .formatted(
                        found.tuning().tried().stream()
                            .map(each -> Integer.toString(each.depth()))
                            .collect(Collectors.joining(", ")),
                        trees.count()),
            classification().isEmpty()
                ? ""
                : " Confidence intervals (95%) are Wilson's for accuracy and DeLong's for the AUC, or a conservative bound where the records do not tell its variance.");
  }
}
