package io.tributary.common.analysis.report;

import io.tributary.common.job.Scores;
import io.tributary.common.page.ProbabilityPlot;
import io.tributary.common.page.Sheet;
import io.tributary.common.scores.Calibration;
import io.tributary.common.scores.Interval;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The calibration of any classifier, for a page or a report. */
public final class ScoreSections {
  private ScoreSections() {}

  /** A plot and its table; none if there is no calibration. */
  public static List<Sheet.Section> calibration(@Nullable Scores scores) {
    if (scores == null || scores.calibration() == null) {
      return List.of();
    }
    Calibration calibration = scores.calibration();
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
            "Calibration", List.of("predicted", "n", "observed", "lower 95%", "upper 95%"), rows));
  }
}
