package io.tributary.common.history;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.tributary.common.config.Checks;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.model.KebabCase;
import io.tributary.common.program.Disclosure;
import io.tributary.common.program.Exchanges;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One job in a model's history. What is null is unknown or withheld.
 *
 * @param run tells jobs of the same name apart
 * @param rounds that are in the model
 * @param withdrawals of sites whose data is in the model
 * @param threshold the probability above which a model of several labels answers one, as fitted on
 *     validation data, or a private job's default
 * @param disclosures the names of the {@link Disclosure}s of its method at real sites
 * @param plan how its sites have shaped it
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record TrainingJob(
    String name,
    @Nullable String run,
    boolean simulated,
    int rounds,
    @Nullable Sites sites,
    Noise noise,
    @Nullable DpSgd dpSgd,
    boolean secureAggregation,
    @Nullable Evaluation evaluation,
    @Nullable ClassCoverage classes,
    @Nullable List<Withdrawal> withdrawals,
    @Nullable Double threshold,
    @Nullable List<String> disclosures,
    @Nullable List<PlanNote> plan) {

  /** The noise that Tributary added. It cannot check what a user's own trainer adds. */
  public enum Noise {
    @JsonProperty("none")
    NONE,
    @JsonProperty("dp-sgd")
    DP_SGD,
    @JsonProperty("unknown")
    UNKNOWN
  }

  /**
   * The sites whose updates are in the model.
   *
   * @param rounds of each, by name
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Sites(int count, int inEveryRound, @Nullable SortedMap<String, Integer> rounds) {}

  /**
   * The scores of the model as this job left it.
   *
   * @param sites whose validation data they cover; 0 for a simulation's test set
   * @param choseCheckpoint whether the same data chose this model as the job's best
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Evaluation(
      int sites,
      long examples,
      Map<String, Double> scores,
      boolean choseCheckpoint,
      @Nullable Verdict verdict) {
    public Evaluation {
      Checks.required("scores", scores);
      scores.forEach(Checks::required);
    }
  }

  /**
   * A steward has taken her approval of the job back, and the coordinator heard of it on this day.
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Withdrawal(@Nullable String site, String date) {}

  /**
   * A new noisy head gets no counts to fit one. On cached vectors, this suited rare and common
   * labels.
   */
  private static final double PRIVATE_THRESHOLD = 0.3;

  public TrainingJob {
    withdrawals = withdrawals == null || withdrawals.isEmpty() ? null : List.copyOf(withdrawals);
    plan = plan == null || plan.isEmpty() ? null : List.copyOf(plan);
    Checks.required("name", name);
    Checks.atLeast("rounds", rounds, 0);
    Checks.required("noise", noise);
    if (threshold != null) {
      Checks.range("threshold", threshold, 1e-6, 1 - 1e-6);
    }
    if ((noise == Noise.DP_SGD) != (dpSgd != null)) {
      throw new IllegalArgumentException("dpSgd must be set exactly if noise is dp-sgd");
    }
  }

  /** Returns what a job's settings say, before any round. */
  public static TrainingJob of(JobSpec job, @Nullable String run, boolean simulated) {
    boolean noisy = job.protectsRecords();
    return new TrainingJob(
        job.name(),
        run,
        simulated,
        0,
        null,
        noisy ? Noise.DP_SGD : Noise.NONE,
        noisy ? DpSgd.of(job) : null,
        job.masksUpdates() && !simulated,
        null,
        null,
        null,
        job.objective() == Objective.MULTI_LABEL && Exchanges.beginWithAGuess(job)
            ? PRIVATE_THRESHOLD
            : null,
        simulated ? null : Disclosure.ofTraining(job).stream().map(KebabCase::of).toList(),
        null);
  }

  /** Returns the job at one of its checkpoints. */
  public TrainingJob at(int round, @Nullable Sites trainedBy, @Nullable Evaluation scored) {
    return new TrainingJob(
        name,
        run,
        simulated,
        round,
        trainedBy,
        noise,
        dpSgd,
        secureAggregation,
        scored,
        classes,
        withdrawals,
        threshold,
        disclosures,
        plan);
  }

  /** Notes a restore, which matters only to a private job. */
  public TrainingJob with(DpSgd.Interruption interruption) {
    return dpSgd == null
        ? this
        : Kinds.with(this, "dp-sgd", Kinds.with(dpSgd, "interruption", interruption));
  }

  /** Returns how far a restore found it, if one did. */
  public Optional<DpSgd.Interruption> interruption() {
    return Optional.ofNullable(dpSgd).map(DpSgd::interruption);
  }

  public TrainingJob withThreshold(@Nullable Double fitted) {
    return Kinds.with(this, "threshold", fitted);
  }

  TrainingJob withoutSiteNames() {
    TrainingJob counted =
        sites == null
            ? this
            : at(rounds, new Sites(sites.count, sites.inEveryRound, null), evaluation);
    counted = Kinds.with(counted, "plan", notes().map(PlanNote::withoutSiteNames).toList());
    return withdrawals == null
        ? counted
        : Kinds.with(
            counted,
            "withdrawals",
            withdrawals.stream().map(each -> new Withdrawal(null, each.date)).toList());
  }

  public Stream<PlanNote> notes() {
    return Stream.ofNullable(plan).flatMap(List::stream);
  }

  Stream<String> withdrawalWarnings() {
    return Stream.ofNullable(withdrawals)
        .flatMap(List::stream)
        .map(each ->
            "%s withdrew its approval of job %s on %s, but its data is still in the weights. Only training anew without it takes the data out."
                .formatted(each.site == null ? "A site" : "Site " + each.site, name, each.date));
  }

  /** Whether it is known to have neither changed the model nor spent any of its epsilon. */
  boolean didNothing() {
    return rounds == 0 && sites != null && sites.count == 0 && interruption().isEmpty();
  }

  boolean isSameRun(TrainingJob other) {
    return run == null ? equals(other) : run.equals(other.run);
  }

  /** Describes it in one line, without the names of sites. */
  public String text() {
    return "job %s: %s, %s, %s%s%s"
        .formatted(
            name,
            // Only the solve of a head has contributors before round 1.
            rounds == 0 && sites != null && sites.count > 0
                ? "fitting the head only"
                : count(rounds, "round"),
            sitesText(),
            dpSgd != null
                ? dpSgd.describe()
                : noise == Noise.NONE ? "no DP-SGD" : "privacy unknown",
            (secureAggregation ? ", secure aggregation" : "")
                + (threshold == null ? "" : ", fitted threshold " + threshold),
            interruption()
                .map(lost ->
                    "; a restore stopped it, with "
                        + count(lost.releasedRounds(), "round")
                        + " counted as spent")
                .orElse(""));
  }

  private String sitesText() {
    String site = simulated ? "simulated site" : "site";
    if (sites == null) {
      return site + "s unknown";
    }
    return count(sites.count, site)
        + (sites.inEveryRound < sites.count ? " (" + sites.inEveryRound + " in every round)" : "");
  }

  private static String count(int number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }
}
