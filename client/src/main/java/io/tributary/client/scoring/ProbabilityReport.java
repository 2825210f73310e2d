package io.tributary.client.scoring;

import io.tributary.common.analysis.report.ScoreSections;
import io.tributary.common.job.Objective;
import io.tributary.common.page.Sheet;
import io.tributary.common.scores.Calibration;
import io.tributary.common.scores.Ranking;
import io.tributary.common.scores.Threshold;
import io.tributary.training.scoring.ScoredRecords;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The calibration and the thresholds of a test set, as a job has them of its validation sets. */
record ProbabilityReport(Calibration calibration, List<Threshold> thresholds) {
  /** Null if the model gives no probabilities, or has too many classes. */
  static @Nullable ProbabilityReport of(ScoredRecords scored, List<String> classes) {
    Ranking ranking = scored.pooledRanking(classes.size());
    Calibration calibration =
        ranking.calibration(
            classes,
            scored.objective() == Objective.CLASSIFICATION,
            scored.examples().count() == scored.records().size(),
            1);
    return calibration == null ? null : new ProbabilityReport(calibration, ranking.thresholds());
  }

  void putInto(Map<String, Object> json) {
    json.put("calibration", calibration);
    json.put("thresholds", thresholds);
  }

  List<Sheet.Section> sections() {
    return ScoreSections.of(calibration, thresholds);
  }
}
