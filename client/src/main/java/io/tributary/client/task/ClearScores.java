package io.tributary.client.task;

import io.tributary.client.config.SitePolicy;
import io.tributary.client.terms.UpdateTerms;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.data.Dataset;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.Requirement;
import io.tributary.common.job.Scores;
import io.tributary.common.measures.Measure;
import io.tributary.common.measures.ScoreWords;
import io.tributary.common.measures.Scored;
import io.tributary.common.program.ClosingTotal;
import io.tributary.common.scores.RightAnswers;
import io.tributary.common.wire.v1.MainScore;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What of its scores a site that requires secure aggregation sends without a mask: its loss and its
 * main score, each over enough records.
 */
@NullMarked
final class ClearScores {
  static final int MIN_RECORDS = 10;

  private ClearScores() {}

  /**
   * Whether no more may leave. In a job with a masked total that holds for every site, or the
   * total, less the reports of the others, would be one site's.
   */
  static boolean areAll(JobSpec job, SitePolicy policy) {
    return !job.asksStatistics()
        && (policy.require() != Requirement.NOTHING || ClosingTotal.of(job).isPresent());
  }

  /**
   * Whether so many validation examples come from enough records.
   *
   * @param data empty where a user's trainer reads it, whose examples then count as records
   */
  static boolean areEnough(JobSpec job, long examples, Supplier<Optional<Dataset>> data) {
    boolean countsTokens =
        job.objective() == Objective.TOKEN_CLASSIFICATION || ScoreWords.countsTokens(job);
    return examples >= MIN_RECORDS
        && (!countsTokens
            || data.get()
                .filter(own -> own.validationSet().records().size() < MIN_RECORDS)
                .isEmpty());
  }

  /** Whether a round's training loss is over enough records. */
  static boolean areEnoughToTrain(UpdateTerms terms, Supplier<Optional<Dataset>> data) {
    LocalPlan plan = terms.plan();
    long read = plan.opaque() ? Long.MAX_VALUE : plan.steps() * terms.job().local().batchSize();
    return Math.min(plan.exampleCount(), read) >= MIN_RECORDS
        && data.get().filter(own -> own.count() < MIN_RECORDS).isEmpty();
  }

  static TaskRefusedException tooFew() {
    return new TaskRefusedException(
        "this site has fewer than %d validation records, so it gives no scores: raise data.held-out-share"
            .formatted(MIN_RECORDS));
  }

  /** Returns the report without its counts by class and its histograms. */
  static SiteReport of(JobSpec job, LocalEvaluation found) {

    return new SiteReport(
        new LocalEvaluation(
            found.lossTotal(),
            found.exampleCount(),
            ScoreWords.countsTokens(job) && found.answers().counts().size() == 1
                ? new AnswerSums(found.answers().counts(), List.of())
                : AnswerSums.NONE,
            null,
            overEnough(found.rightAnswers())),
        null,
        Optional.empty(),
        ScoreWords.countsTokens(job) ? null : main(job, found),
        null,
        null);
  }

  /** Without its calls, a site's answers would make the total of calls wrong. */
  private static @Nullable RightAnswers overEnough(@Nullable RightAnswers answers) {
    if (answers == null || answers.total() < MIN_RECORDS) {
      return null;
    }
    RightAnswers calls = answers.calls();
    long others = calls == null ? 0 : answers.total() - calls.total();
    return calls == null || (calls.total() >= MIN_RECORDS && (others == 0 || others >= MIN_RECORDS))
        ? answers
        : null;
  }

  private static MainScore main(JobSpec job, LocalEvaluation found) {
    // The scores of several labels depend on a threshold, which the site does not know.
    Scores scores =
        job.objective() == Objective.MULTI_LABEL
            ? null
            : found.answers().scores(job, found.exampleCount());
    Scored own = new Scored(null, null, null, scores, null, Map.of(), null);
    Measure main = own.main(job);
    Double value = own.value(main);
    // The accuracy of one answer for all is the count of a class.
    return scores == null
            || value == null
            || (main == Measure.ACCURACY && scores.onlyAnswer() != null)
        ? MainScore.getDefaultInstance()
        : MainScore.newBuilder().setMeasure(main.key()).setValue(value).build();
  }
}
