package io.tributary.common.analysis.report;

import io.tributary.common.job.Scores;
import io.tributary.common.page.ProbabilityPlot;
import io.tributary.common.page.Sheet;
import io.tributary.common.scores.Calibration;
import io.tributary.common.scores.Interval;
import io.tributary.common.scores.Threshold;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The calibration and the thresholds of any classifier, for a page, a report or a terminal. */
public final class ScoreSections {
  private ScoreSections() {}

  /** Those that a job's scores have. */
  public static List<Sheet.Section> of(@Nullable Scores scores) {
    return scores == null ? List.of() : of(scores.calibration(), scores.thresholds());
  }

  /** The ROC curve through the thresholds that may be shown, if there are enough for a curve. */
  public static Optional<Sheet.Section> roc(
      @Nullable List<Threshold> thresholds, @Nullable String of) {
    if (thresholds == null || thresholds.size() < 2) {
      return Optional.empty();
    }
    List<ProbabilityPlot.Point> points = new ArrayList<>(List.of(point(1, 1)));
    thresholds.forEach(row -> points.add(point(1 - row.specificity(), row.sensitivity())));
    points.add(point(0, 0));
    return Optional.of(
        new ProbabilityPlot(
            "ROC curve",
            ProbabilityPlot.Kind.ROC,
            "1 − specificity",
            "sensitivity",
            List.of(
                new ProbabilityPlot.Curve(
                    Objects.requireNonNullElse(of, "each class against the rest"), points)),
            "Each dot is a threshold. Guessing lies on the diagonal."));
  }

  private static ProbabilityPlot.Point point(double at, double value) {
    return new ProbabilityPlot.Point(at, value, value, value);
  }

  /** The sections of whichever is there. */
  public static List<Sheet.Section> of(
      @Nullable Calibration calibration, @Nullable List<Threshold> thresholds) {
    List<Sheet.Section> sections = new ArrayList<>();
    if (calibration != null) {
      sections.addAll(groups(calibration));
    }
    if (calibration != null && thresholds != null) { // earlier releases stored only the groups
      sections.add(line(calibration));
    }
    if (thresholds != null && !thresholds.isEmpty()) {
      sections.add(thresholds(thresholds, calibration == null ? null : calibration.of()));
    }
    return sections;
  }

  private static Sheet.Section line(Calibration calibration) {
    List<String> lines = new ArrayList<>();
    lines.add(
        calibration.slope() == null
            ? "The slope is withheld: the cases are too few, or their probabilities do not tell it."
            : "The slope is %s. At 1 it is ideal, and below 1 the probabilities are too extreme."
                .formatted(Scores.shown(calibration.slope(), calibration.slopeInterval())));
    if (calibration.intercept() != null) {
      lines.add(
          "The intercept is %s. At 0 it is ideal, and below 0 the probabilities are too high."
              .formatted(Scores.shown(calibration.intercept(), calibration.interceptInterval())));
    }
    if (calibration.of() == null) {
      lines.add("The classes are pooled: an example counts once for each, as a case or not.");
    }
    return new Sheet.Prose("Calibration slope", Sheet.Look.PLAIN, lines);
  }

  private static Sheet.Table thresholds(List<Threshold> thresholds, @Nullable String of) {
    return new Sheet.Table(
        "Thresholds",
        List.of(
            "probability of %s from".formatted(Objects.requireNonNullElse(of, "any class")),
            "share flagged",
            "sensitivity",
            "specificity",
            "PPV",
            "NPV"),
        thresholds.stream()
            .map(row ->
                Sheet.row(
                    new Sheet.Figure(row.threshold(), brief(row.threshold())),
                    Figures.figure(row.flagged()),
                    Figures.figure(row.sensitivity()),
                    Figures.figure(row.specificity()),
                    Figures.figure(row.ppv()),
                    Figures.figure(row.npv())))
            .toList(),
        List.of("threshold", "flagged", "sensitivity", "specificity", "ppv", "npv"),
        /* collapsed= */ of == null);
  }

  /** Four digits of its distance from 0 or from 1. */
  private static String brief(double probability) {
    BigDecimal distance =
        new BigDecimal(Math.min(probability, 1 - probability), new MathContext(4));
    return (probability > 0.5 ? BigDecimal.ONE.subtract(distance) : distance)
        .stripTrailingZeros()
        .toPlainString();
  }

  static List<Sheet.Section> groups(Calibration calibration) {
    List<ProbabilityPlot.Point> points = new ArrayList<>();
    List<List<Object>> rows = new ArrayList<>();
    for (Calibration.Group group : calibration.groups()) {
      Interval interval = Interval.wilson(group.observed(), (double) group.count());
      points.add(
          new ProbabilityPlot.Point(
              group.predicted(), group.observed(), interval.lower(), interval.upper()));
      rows.add(
          Sheet.row(
              Figures.figure(group.predicted()),
              group.count(),
              Figures.figure(group.observed()),
              Figures.figure(interval.lower()),
              Figures.figure(interval.upper())));
    }
    return List.of(
        new ProbabilityPlot(
            "Calibration plot",
            ProbabilityPlot.Kind.CALIBRATION,
            "predicted probability",
            "observed frequency",
            List.of(
                new ProbabilityPlot.Curve(
                    Objects.requireNonNullElse(calibration.of(), "each class against the rest"),
                    points)),
            "Bars: 95% confidence intervals. A calibrated model lies on the diagonal."),
        new Sheet.Table(
                "Calibration",
                List.of("predicted", "n", "observed", "lower 95%", "upper 95%"),
                rows)
            .collapse());
  }
}
