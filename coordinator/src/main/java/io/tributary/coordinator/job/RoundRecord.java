package io.tributary.coordinator.job;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.history.Verdict;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Scores;
import io.tributary.common.job.Statistics;
import io.tributary.common.measures.Measure;
import io.tributary.common.measures.Measured;
import io.tributary.common.measures.Scored;
import io.tributary.common.program.SummedScores;
import io.tributary.common.scores.ComparisonCounts;
import io.tributary.common.scores.Interval;
import io.tributary.common.scores.RightAnswers;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How one attempt at a round ended: one line of {@code rounds.jsonl}, and the history of the admin
 * API. Component names are the JSON's keys and part of the contract.
 *
 * <p>Overhead is the wall time of the round, from the start of its training phase to the end of its
 * evaluation, minus the time in which at least one site was seen training or evaluating: from its
 * first progress report of that stage until its upload offer or evaluation report arrived, or it
 * was lost. What a restarted coordinator measures begins at its restart.
 *
 * @param job its name
 * @param round from 1; 0 is the evaluation of the initial weights
 * @param attempt from 1
 * @param outcome {@code initial}, {@code committed} or {@code aborted}; {@code solved} for the head
 *     that is solved before round 1
 * @param reason why it closed or was aborted
 * @param startedAt ISO-8601 instant
 * @param selected sites that were asked, and those whose update was retained
 * @param sites how each of them ended
 * @param baseDigest SHA-256 of the model that the round started from
 * @param modelDigest SHA-256 of the model it published; absent if it was aborted
 * @param heldOut federated evaluation of that model; absent if it was aborted, or if {@code
 *     evaluate.every} leaves it out
 * @param bytesUp from sites, during the attempt and its evaluation
 * @param bytesDown to sites
 * @param seconds wall time
 * @param overheadSeconds see above
 * @param pace sites that later rounds treat otherwise than most: they stalled, or need long for a
 *     step; absent if there are none
 * @param headSolve how the solve of a head has ended with it: {@code solved}, {@code no-better},
 *     {@code lacks-classes} or {@code cut-short}; absent without one
 * @param untrainedClasses those of which this job has given the model no record, as hexadecimal
 *     bytes in which class i is bit i % 8 of byte i / 8; absent if that is not known
 * @param format 2 in the first record of a job that takes diverged rounds back and gets a verdict
 * @param takenBack present if the round diverged, and published an earlier model
 * @param conclusion only in the record of a job's last round
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record RoundRecord(
    @JsonAlias("run") String job,
    int round,
    int attempt,
    String outcome,
    String reason,
    String startedAt,
    List<String> selected,
    List<Site> sites,
    String baseDigest,
    String modelDigest,
    HeldOut heldOut,
    long bytesUp,
    long bytesDown,
    double seconds,
    double overheadSeconds,
    List<SitePace> pace,
    String headSolve,
    String untrainedClasses,
    Integer format,
    TakenBack takenBack,
    Conclusion conclusion) {

  /**
   * Where a diverged job went back to.
   *
   * @param rateDivisor of the job's learning rate in the rounds that follow
   */
  public record TakenBack(int toRound, String toDigest, int rateDivisor) {}

  /**
   * Whether a job has helped.
   *
   * @param initialLoss and {@code lastLoss} are of the sites that scored both models
   * @param keptRound present if its model replaces the one that {@code keep} chose
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Conclusion(
      Verdict verdict, Double initialLoss, Double lastLoss, Integer keptRound) {
    public boolean fails() {
      return verdict == Verdict.WORSE;
    }

    /** Returns why the job fails or keeps an earlier model; null if it does neither. */
    String reason() {
      String losses =
          lastLoss == null || lastLoss <= initialLoss
              ? ""
              : String.format(
                  Locale.ROOT, "; the loss went from %.4f to %.4f", initialLoss, lastLoss);
      return fails()
          ? verdict.text() + losses + ". Check the labels, or lower local.learning-rate"
          : keptRound == null
              ? null
              : "the last model was clearly worse, so it kept that of round %d%s. Fewer rounds or a lower local.learning-rate may do better"
                  .formatted(keptRound, losses);
    }
  }

  /** Says that the round was taken back, if it was. */
  public Optional<String> retreatText() {
    return Optional.ofNullable(takenBack)
        .map(to ->
            "Training diverged, so round %d went back to the model of round %d, cleared the momentum, and lowered the learning rate to 1/%d of the job's."
                .formatted(round, to.toRound(), to.rateDivisor()));
  }

  /** Returns the training loss of each aggregated site that reported one. */
  Map<String, Double> trainingLosses() {
    Map<String, Double> losses = new HashMap<>();
    for (Site site : SiteRounds.aggregated(this)) {
      Optional.ofNullable(site.metrics())
          .map(metrics -> metrics.get(JobSpec.TRAINING_METRICS.getFirst()))
          .ifPresent(loss -> losses.put(site.site(), loss));
    }
    return losses;
  }

  /**
   * How a site has behaved in the job so far.
   *
   * @param site its name
   * @param longestPauseMillis between two finished steps
   * @param stalls tasks that were given up because they made no progress, less accepted updates
   * @param owedEvaluations in which it must answer before it is selected like the others again
   * @param misses evaluations in a row that closed without it
   * @param reason what follows from that; absent if nothing does
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record SitePace(
      String site,
      long longestPauseMillis,
      int stalls,
      int owedEvaluations,
      int misses,
      String reason) {}

  /**
   * One site's end.
   *
   * @param site its name
   * @param state {@code folded}, {@code durable} (retained for the next attempt), {@code dropped},
   *     {@code late} or {@code refused}
   * @param reason why it has no part in the model; absent if it has
   * @param attempt in which it was asked
   * @param rejoins how often it came back while its task was open
   * @param weight of its update
   * @param updateDigest of its update
   * @param metrics declared metrics that it sent
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Site(
      String site,
      String state,
      String reason,
      int attempt,
      int rejoins,
      Long weight,
      String updateDigest,
      Map<String, Double> metrics) {
    /** Also reads the records of earlier releases. */
    public Site {
      if (metrics != null) {
        metrics = StoredMetrics.withTodaysNames(metrics);
      }
    }

    /** Whether a pause or a stop ended its task. The record's format has no key for that. */
    public boolean wasHaltedByOperator() {
      return reason != null && reason.endsWith("by its operator");
    }
  }

  /**
   * The loss on the union of the sites' validation examples, as they reported it.
   *
   * @param loss absent if fewer reported than {@code round.evaluation-quorum}
   * @param lossTotal over all reports
   * @param exampleCount over all reports
   * @param reason why the evaluation closed, and why there is no loss
   * @param sites every site that was asked
   * @param scores on the union of all reports' examples, by exact sums and without bounds; absent
   *     without a loss, and for a model that has neither classes nor a number
   * @param privacy of a private job; absent if a site of an older release has reported
   * @param unscoredClasses those that no scored example has, written as {@code untrainedClasses}
   *     are; absent if there are none
   * @param rightAnswers of conversations, at the sites that counted them; absent without a loss
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record HeldOut(
      @JsonAlias("natsPerByte") Double loss,
      @JsonAlias("natsTotal") double lossTotal,
      @JsonAlias("byteCount") long exampleCount,
      String reason,
      List<SiteLoss> sites,
      Scores scores,
      Statistics statistics,
      Privacy privacy,
      String unscoredClasses,
      RightAnswers rightAnswers) {

    /**
     * Earlier releases stored a bounded loss. The sites' reports beside it give the true one,
     * unless it is a masked total, which also has sites that do not report.
     */
    public HeldOut {
      double total = 0;
      long count = 0;
      for (SiteLoss site : sites == null ? List.<SiteLoss>of() : sites) {
        if (site.loss() != null && site.exampleCount() != null) {
          total += site.loss() * site.exampleCount();
          count += site.exampleCount();
        }
      }
      if (loss != null
          && !SummedScores.REASON.equals(reason)
          && count > 0
          && Math.abs(total / count - loss) > 1e-9 * loss) {
        loss = total / count;
        lossTotal = total;
        exampleCount = count;
      }
    }

    /** Who has answered for statistics, who has not, and what they have together. */
    public String statisticsText() {
      return sites.stream()
              .map(site ->
                  site.site()
                      + ": "
                      + (site.loss() != null ? "answered" : "NOT COUNTED, " + site.reason())
                      + "\n")
              .collect(Collectors.joining())
          + "\n"
          + statistics.text();
    }

    /** A loss alone. */
    public HeldOut(
        Double loss, double lossTotal, long exampleCount, String reason, List<SiteLoss> sites) {
      this(loss, lossTotal, exampleCount, reason, sites, null, null, null, null, null);
    }

    /** Whether some site has given only its main score. */
    public boolean hasMainScores() {
      return sites.stream().anyMatch(site -> site.mainScore() != null);
    }

    /**
     * Returns what the sites' main scores tell of all their examples. An AUC or F1 does not add up.
     */
    public Map<Measure, Measured> pooledMain() {
      List<SiteLoss> counted = sites.stream().filter(SiteLoss::counts).toList();
      for (Measure measure : List.of(Measure.ACCURACY, Measure.RMSE)) {
        if (loss != null
            && hasMainScores()
            && counted.stream().allMatch(site -> site.value(measure) != null)) {
          double power = measure == Measure.RMSE ? 2 : 1;
          double total =
              counted.stream()
                  .mapToDouble(site -> Math.pow(site.value(measure), power) * site.exampleCount())
                  .sum();
          return Map.of(
              measure, new Measured(Math.pow(total / exampleCount, 1 / power), null, null));
        }
      }
      return Map.of();
    }

    /**
     * Whether both cover the same sites and as many examples, so that their scores can be compared.
     */
    public boolean coversSameAs(HeldOut other) {
      return exampleCount == other.exampleCount && covered().equals(other.covered());
    }

    private Set<String> covered() {
      return sites.stream()
          .filter(SiteLoss::counts)
          .map(SiteLoss::site)
          .collect(Collectors.toSet());
    }

    /** Why there is no loss; null if there is one. */
    public String whyNoLoss() {
      return loss == null ? reason : null;
    }
  }

  /**
   * One site's report.
   *
   * @param site its name
   * @param state {@code reported}, {@code dropped}, {@code late} or {@code refused}
   * @param reason why it did not report; absent if it did
   * @param loss on its own held-out part, as it said but at most 10^30
   * @param exampleCount of its own held-out part, as it said
   * @param scores of that part, as it said
   * @param rightAnswers of that part's conversations, if it has said
   * @param mainScore by its key, or empty, in place of the scores of a site that keeps them to
   *     itself
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record SiteLoss(
      String site,
      String state,
      String reason,
      @JsonAlias("natsPerByte") Double loss,
      @JsonAlias("byteCount") Long exampleCount,
      Scores scores,
      RightAnswers rightAnswers,
      Map<String, Double> mainScore,
      ComparisonCounts comparison) {
    /** A report that keeps nothing back. */
    public SiteLoss(
        String site,
        String state,
        String reason,
        Double loss,
        Long exampleCount,
        Scores scores,
        RightAnswers rightAnswers) {
      this(site, state, reason, loss, exampleCount, scores, rightAnswers, null, null);
    }

    /** Returns the score that it gave in place of all others, if any. */
    public Map<Measure, Measured> main() {
      return Stream.of(Measure.values())
          .filter(measure -> mainScore != null && mainScore.containsKey(measure.key()))
          .collect(
              Collectors.toMap(
                  measure -> measure,
                  measure -> new Measured(mainScore.get(measure.key()), null, null)));
    }

    Double value(Measure measure) {
      return new Scored(null, null, null, scores, null, main(), null).value(measure);
    }

    /** Whether the site's data is in the total, also where only a masked sum has it. */
    public boolean counts() {
      return loss != null || state.equals(SummedScores.STATE);
    }
  }

  /**
   * What the sites of a private job report beside the loss. All but {@code persons} comes with the
   * last model only.
   *
   * @param persons whether a record is a person at all of them
   * @param metric {@code accuracy}, {@code capped-rmse} or {@code capped-loss}
   * @param interval of the value, at 95 %; it includes the noise
   * @param renyiCosts of the job, at each of the accountant's orders: the highest of any site
   * @param auc within the sites, for a table's rare class; absent if the noise hides it
   * @param aucInterval from 0 to 1 in that case
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Privacy(
      boolean persons,
      String metric,
      Double value,
      Interval interval,
      List<Double> renyiCosts,
      Double auc,
      Interval aucInterval) {}
}
