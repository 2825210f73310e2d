package io.tributary.coordinator.page;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonProcessingException;
import io.tributary.common.analysis.result.BoostedTrees;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ShownState;
import io.tributary.common.measures.Measure;
import io.tributary.common.measures.ScoreWords;
import io.tributary.common.measures.Scored;
import io.tributary.common.scores.RareClass;
import io.tributary.common.store.Json;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.LedgerException;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.results.RunResult;
import io.tributary.coordinator.views.JobResults;
import io.tributary.coordinator.views.JobViews;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How good a job's model is on the validation sets.
 *
 * @param name of the value, such as accuracy
 * @param value absent if the job reports only a loss
 * @param noisy whether differential privacy has added noise to the loss
 * @param caveat why the value flatters the model, if it does
 * @param round of the model; absent for trees
 * @param without the job's sites whose data the value does not cover
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record JobScore(
    String name,
    @Nullable Double value,
    @Nullable Double loss,
    boolean noisy,
    @Nullable String caveat,
    @Nullable Integer round,
    List<String> without) {
  private static final Logger LOG = LoggerFactory.getLogger(JobScore.class);

  static Optional<JobScore> ofNewest(JobSpec job, JobView view, List<RoundRecord> history) {
    return of(RunResult.of(job, history), view);
  }

  /**
   * Of the model that a job keeps. One damaged job must not hide the others, so it has no score.
   */
  static Optional<JobScore> stored(JobSpec job, JobView view, Ledger ledger) {
    try {
      if (job.method().isAnalysis()) {
        return trees(job, view).flatMap(JobScore::ofTrees);
      }
      return ledger.records(view.runId()).reversed().stream() // so that only the newest are parsed
          .map(json -> RunResult.of(job, view, List.of(parsed(json))))
          .filter(result -> result.kept().isPresent())
          .findFirst()
          .flatMap(result -> of(result, view));
    } catch (UserErrorException | LedgerException e) {
      LOG.warn("the score of job {} cannot be read: {}", view.job(), e.getMessage());
      return Optional.empty();
    }
  }

  /** The result of a completed job of boosted trees. */
  static Optional<BoostedTrees> trees(JobSpec job, JobView view) {
    return job.method().isAnalysis()
            && job.analysis().trees() != null
            && JobViews.state(view) == ShownState.COMPLETED
            && view.modelDirectory() != null
        ? Optional.of(
            (BoostedTrees)
                JobResults.report(Path.of(view.modelDirectory()), view.modelDigest())
                    .result()
                    .findings())
        : Optional.empty();
  }

  private static Optional<JobScore> ofTrees(BoostedTrees trees) {
    Double loss = trees.losses().getLast().validation();
    Optional<BoostedTrees.Validation> found = Optional.ofNullable(trees.validation());
    return found
        .map(BoostedTrees.Validation::classification)
        .map(of ->
            RareClass.beside(of.majorityAccuracy()) && of.auc() != null
                ? new JobScore("AUC", of.auc(), loss, false, null, null, List.of())
                : new JobScore("accuracy", of.accuracy(), loss, false, null, null, List.of()))
        .or(() ->
            found
                .map(BoostedTrees.Validation::regression)
                .map(of -> new JobScore("RMSE", of.rmse(), null, false, null, null, List.of())));
  }

  private static Optional<JobScore> of(RunResult result, JobView view) {
    JobSpec job = result.job();
    Measure main = result.main() == Measure.LOSS ? Measure.headline(job) : result.main();
    return result
        .kept()
        .filter(any -> result.hasScores())
        .map(kept ->
            new JobScore(
                // Programs read the name, so that of tokens stays "accuracy".
                main == Measure.ACCURACY ? "accuracy" : main.head(job),
                kept.all().value(main),
                kept.recorded().loss(),
                job.protectsRecords(),
                caveat(kept, main),
                kept.number(),
                kept.isScoredBySites() ? kept.scoredSites(view).others() : List.of()));
  }

  private static @Nullable String caveat(Round kept, Measure main) {
    Scored all = kept.all();
    Double value = all.value(main);
    Double baseline =
        main == Measure.AUC ? Double.valueOf(0.5) : all.value(Measure.MAJORITY_ACCURACY);
    if (main == Measure.ACCURACY && value != null && ScoreWords.countsTokens(kept.job())) {
      return "of single tokens";
    }
    return value != null && baseline != null && value <= baseline
        ? "no better than " + (main == Measure.AUC ? "chance" : "the majority")
        : ClassFigures.coverage(kept).orElse(null);
  }

  private static RoundRecord parsed(String json) {
    try {
      return Json.MAPPER.readValue(json, RoundRecord.class);
    } catch (JsonProcessingException e) {
      throw new LedgerException("a record in the ledger is not readable", e);
    }
  }
}
