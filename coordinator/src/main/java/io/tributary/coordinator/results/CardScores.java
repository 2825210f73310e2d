package io.tributary.coordinator.results;

import io.tributary.common.config.Kinds;
import io.tributary.common.history.DpSgd;
import io.tributary.common.history.TrainingJob;
import io.tributary.common.job.Scores;
import io.tributary.coordinator.job.RoundRecord;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** What a model's history and its card take from the evaluations of its job. */
public final class CardScores {
  private CardScores() {}

  /** Returns a round's scores under the card's names, unless it has no loss. */
  public static Optional<TrainingJob.Evaluation> of(
      Round round, boolean keptAsBest, Optional<RoundRecord.Conclusion> conclusion) {
    RoundRecord.HeldOut scored = round.record().heldOut();
    if (scored == null || scored.loss() == null) {
      return Optional.empty();
    }
    Map<String, Double> values = new LinkedHashMap<>();
    values.put("loss", scored.loss());
    Scores scores = scored.scores();
    if (scores != null) {
      values.put("accuracy", scores.accuracy());
      values.put("balanced_accuracy", scores.balancedAccuracy());
      values.put("macro_f1", scores.macroF1());
      values.put("roc_auc", scores.auc());
      values.put("f1", scores.f1());
      values.put("precision", scores.precision());
      values.put("recall", scores.recall());
      values.put("rmse", scores.rmse());
      values.put("r_squared", scores.r2());
      values.put("pearsonr", scores.pearson());
    }
    if (round.recorded().answers() != null) {
      values.put("answer_accuracy", scored.rightAnswers().share());
      Optional.ofNullable(scored.rightAnswers().calls())
          .ifPresent(calls -> values.put("call_accuracy", calls.share()));
    }
    RoundRecord.Privacy noisy = scored.privacy();
    if (noisy != null && noisy.auc() != null) {
      values.put("roc_auc", noisy.auc());
      values.put("roc_auc_lower_95", noisy.aucInterval().lower());
      values.put("roc_auc_upper_95", noisy.aucInterval().upper());
    }
    if (noisy != null && noisy.value() != null) {
      String name = noisy.metric().replace('-', '_');
      values.put(name, noisy.value());
      values.put(name + "_lower_95", noisy.interval().lower());
      values.put(name + "_upper_95", noisy.interval().upper());
    }
    values.values().removeIf(value -> value == null || !Double.isFinite(value));
    long sites = scored.sites().stream().filter(RoundRecord.SiteLoss::counts).count();
    return Optional.of(
        new TrainingJob.Evaluation(
            round.job().evaluatesOnTest() ? 0 : (int) sites,
            scored.exampleCount(),
            values,
            keptAsBest || conclusion.map(RoundRecord.Conclusion::keptRound).isPresent(),
            conclusion.map(RoundRecord.Conclusion::verdict).orElse(null)));
  }

  /** A claim that would make the model look more private needs the report of every contributor. */
  public static TrainingJob withReports(
      TrainingJob job,
      List<RoundRecord> records,
      Optional<RoundRecord> own,
      Set<String> contributors) {
    DpSgd promise = job.dpSgd();
    if (promise == null) {
      return job;
    }
    Optional<RoundRecord.Privacy> ofAll =
        own.map(RoundRecord::heldOut)
            .filter(scored ->
                scored.sites().stream()
                    .filter(site -> site.loss() != null)
                    .map(RoundRecord.SiteLoss::site)
                    .collect(Collectors.toSet())
                    .containsAll(contributors))
            .map(RoundRecord.HeldOut::privacy);
    boolean rows =
        records.stream()
            .map(RoundRecord::heldOut)
            .anyMatch(scored ->
                scored != null && scored.privacy() != null && !scored.privacy().persons());
    return Kinds.with(
        job,
        "dp-sgd",
        promise.reported(
            (rows || ofAll.isPresent()) ? !rows : null,
            ofAll.map(RoundRecord.Privacy::renyiCosts).orElse(null)));
  }
}
