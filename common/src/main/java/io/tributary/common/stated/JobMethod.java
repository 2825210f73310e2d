package io.tributary.common.stated;

import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.Algorithm;
import io.tributary.common.algorithm.Custom;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.WeightedMean;
import io.tributary.common.config.OneLine;
import io.tributary.common.head.LastLayer;
import io.tributary.common.history.PlanNote;
import io.tributary.common.job.HeadObstacles;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.ScheduleRules;
import io.tributary.common.job.TableDefaults;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.program.Exchanges;
import io.tributary.common.program.JobNoise;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Tells a user which method a job takes, why it is a weaker one, and which keys do nothing. */
@NullMarked
public final class JobMethod {

  private JobMethod() {}

  /** The word that a plan has for a method. */
  public enum Kind {
    ANALYSIS,
    EVALUATION,
    TRAINED,
    DP_SGD,
    SOLVED_HEAD,
    CONTINUED_HEAD,
    NOISY_HEAD
  }

  public static Kind kind(JobSpec job) {
    return switch (job.method()) {
      case ANALYSIS -> Kind.ANALYSIS;
      case NOISY_HEAD -> Kind.NOISY_HEAD;
      case SOLVED_HEAD, POOLED_TABLE ->
          Exchanges.continueHead(job) ? Kind.CONTINUED_HEAD : Kind.SOLVED_HEAD;
      case LOCAL_STEPS, BALANCED_ROUNDS, JOINT_STEPS -> {
        if (job.rounds() == 0) {
          yield job.asksStatistics() ? Kind.ANALYSIS : Kind.EVALUATION;
        }
        yield job.protectsRecords() ? Kind.DP_SGD : Kind.TRAINED;
      }
    };
  }

  /** Names the method of a job that fine-tunes a pretrained model, or solves that of a table. */
  public static Optional<String> name(JobSpec job) {
    if (job.data().features() != null && job.method().solvesHead()) {
      return Optional.of(
          "a linear model that is fitted "
              + (job.method() == Method.NOISY_HEAD
                  ? "from noisy sums"
                      + (Exchanges.shareNoiseSafely(job) ? ", whose noise the sites share" : "")
                  : Exchanges.continueHead(job)
                      ? "close to the earlier one"
                      : "as on pooled data"));
    }
    if (job.model().base() == null || job.rounds() == 0) {
      return Optional.empty();
    }
    String tuning =
        switch (job.model().tuning().kind()) {
          case LORA -> "LoRA";
          case FULL -> "full fine-tuning";
          case BIAS_ONLY -> "tuning of the biases";
          case HEAD_ONLY -> "a frozen base";
        };
    if (job.method() == Method.NOISY_HEAD) {
      return Optional.of(
          tuning
              + (Exchanges.areAllOf(job) ? "" : " under DP-SGD,")
              + " with a head that is fitted from noisy sums"
              + (Exchanges.shareNoiseSafely(job) ? ", whose noise the sites share" : ""));
    }
    if (job.method() == Method.JOINT_STEPS) {
      return Optional.of(
          tuning
              + " under DP-SGD, in joint steps of all sites"
              + (Exchanges.shareNoise(job) ? ", whose noise they share" : ""));
    }
    String head =
        Exchanges.continueHead(job)
            ? " with a head that is fitted close to the earlier one"
            : job.method().solvesHead()
                ? " with a head that is fitted as on pooled data"
                : hasHead(job) ? " with a head that is trained by local steps" : "";
    String schedule =
        hasHead(job) || job.protectsRecords()
            ? ""
            : BalancedRounds.wereIn(job)
                ? " in balanced rounds, in which small sites count too"
                : " in plain rounds"
                    + (job.aggregator() instanceof WeightedMean
                        ? ", in which sites count by their size"
                        : "");
    String ending =
        job.keepsPartOfItsChange()
            ? ". The last round keeps %s of the job's change (%s), so that the model forgets less"
                .formatted(job.schedule().keptChange(), ScheduleRules.KEPT_CHANGE)
            : job.protectsRecords() ? ", under DP-SGD" : "";
    return Optional.of(tuning + head + schedule + ending);
  }

  /** Only a drafted table has them, and so was meant to be solved. */
  private static boolean hasKnots(JobSpec job) {
    return job.data().features() != null
        && job.data().features().stream().anyMatch(feature -> feature.knots() != null);
  }

  private static boolean hasHead(JobSpec job) {
    return job.model().base() != null && !job.model().textConfig().head().languageModel();
  }

  /** Returns a line for a weaker method, and one for each reason why stated keys have no effect. */
  public static List<String> warnings(StatedJob stated, JobSpec job) {
    return warnings(stated, job, List.of());
  }

  /** The same without what the notes of the job's plan say more exactly. */
  public static List<String> warnings(StatedJob stated, JobSpec job, List<PlanNote> plan) {
    List<String> lines = new ArrayList<>();
    if (stated.asksForSolvedHead() && !job.method().solvesHead()) {
      lines.add("local.head: solved has no effect, because " + whyTrained(stated, job) + ".");
    } else if (hasHead(job) && job.rounds() > 0 && !job.method().solvesHead()) {
      lines.add(
          "The head is trained and not fitted from sums, which is weaker at unequal sites, because "
              + whyTrained(stated, job)
              + ".");
    } else if (job.rounds() > 0
        && !job.method().solvesHead()
        && hasKnots(job)
        && LastLayer.of(job.modelConfig()).isPresent()) {
      lines.add(
          "The linear model is trained and not fitted from sums, which is weaker, because "
              + whyTrained(stated, job)
              + ".");
    }
    whyNoSchedule(stated, job).ifPresent(lines::add);
    if (plan.stream().anyMatch(PlanNote::weakensMethod)) {
      lines.clear();
    }
    if (!Exchanges.shareNoiseSafely(job)) {
      new JobNoise(job).trust().ifPresent(lines::add);
    }
    TransformerConfig start = stated.start();
    if (start != null
        && !start.head().languageModel()
        && job.data().classes() != null
        && job.rounds() > 0
        && plan.stream().noneMatch(note -> note.cost() == PlanNote.Cost.CLASSES)
        && !Exchanges.continueHead(job)) {
      lines.add(
          "The model may forget the classes that have no records in this job, because its head is not fitted close to the earlier one.");
    }
    if (start != null
        && start.layout().tensors().stream()
            .anyMatch(tensor ->
                tensor.name().contains(".lora.")
                    && job.modelConfig().layout().find(tensor.name()).isEmpty())) {
      lines.add(
          "The job discards adapters of the model that it continues, because its model.tuning lacks them.");
    }
    if (!stated.isCopy()) {
      List<String> keys =
          new ArrayList<>(JobKeys.names(stated.keys()).filter(stated::states).toList());
      // A bound of the aggregation that is turned off is off as stated.
      keys.removeIf(key ->
          key.equals("local.head")
              || (key.startsWith("aggregation.")
                  && JobKeys.at(stated.keys(), key).asText().equals("none")));
      for (Unused rule : unused(job)) {
        List<String> named =
            keys.stream().filter(key -> rule.applies() && key.matches(rule.keys())).toList();
        if (keys.removeAll(named)) {
          lines.add(
              "%s %s no effect, because %s."
                  .formatted(
                      OneLine.of(String.join(", ", named)),
                      named.size() == 1 ? "has" : "have",
                      rule.why()));
        }
      }
    }
    return lines;
  }

  private static Optional<String> whyNoSchedule(StatedJob stated, JobSpec job) {
    if (!stated.states("model.from")
        || job.rounds() == 0
        || BalancedRounds.wereIn(job)
        || !ScheduleKeys.suit(
            stated, job.model().head(), job.model().tuning().kind() == TuningRules.Kind.LORA)) {
      return Optional.empty();
    }
    return Optional.of(ScheduleKeys.ownMethod(stated))
        .filter(chosen -> !chosen.isEmpty())
        .map(chosen ->
            "Balanced rounds, which help small sites, are off because of %s. Add `schedule: balanced` to keep them, or `schedule: plain` to confirm."
                .formatted(String.join(" and ", chosen)));
  }

  private static String whyTrained(StatedJob stated, JobSpec job) {

    // The defaults that go with a trained head are not its cause.
    JobSpec chosen = job;
    if (!Custom.isIn(job.aggregation(), job.server())) {

      chosen =
          stated.states("aggregation")
              ? chosen
              : chosen.withAggregation(AggregationRules.UNBOUNDED);
    }
    Optional<String> obstacle = HeadObstacles.in(chosen);
    if (stated.impliedHead() == LocalTraining.Head.TRAINED) {
      return obstacle.orElse(FineTuningDefaults.OWN_FUNCTIONS);
    } else if (job.data().features() != null && !stated.asksForSolvedHead()) {
      return obstacle
          .or(() -> TableDefaults.whyTrained(stated.keys()))
          .orElse("the job began so, or a site that it needs gives no exact sums");
    } else if (!stated.states("model.from")) {
      return obstacle.orElse(
          job.protectsRecords()
              ? "privacy.protect is record, and the job does not set local.head: noisy"
              : "the job does not set local.head: solved");
    }
    return obstacle
        .or(() -> FineTuningDefaults.whyHeadIsTrained(stated))
        .orElse("the job began so");
  }

  /** Where it applies, the keys that match a pattern change nothing. */
  private record Unused(boolean applies, String keys, String why) {}

  private static List<Unused> unused(JobSpec job) {
    String bounds = "aggregation.max-(share|norm-ratio)";
    return List.of(
        new Unused(
            job.rounds() == 0,
            "(local|server|update|aggregation|algorithm).*|keep|stop-after|evaluate.(every|target-accuracy)",
            "the job trains nothing"),
        new Unused(
            Exchanges.areAllOf(job),
            "local.(?!class-weights|head-version).*|server.*|update.*|round.over-selection",
            (job.data().features() == null
                    ? "a head-only job with a head fitted from sums"
                    : "a model fitted from sums")
                + " takes no steps and sends no updates"),
        new Unused(
            job.method() != Method.NOISY_HEAD, "local.head-version", "the job has no noisy head"),
        new Unused(
            job.method().solvesHead(),
            "model.head.prior",
            "fitting the head replaces its first biases"),
        new Unused(
            job.protectsRecords(),
            "local.gradient-clipping-norm",
            "DP-SGD clips each record's gradient by its own rule"),
        new Unused(
            job.protectsRecords(),
            "data.stratified",
            "DP-SGD draws its validation records by chance"),
        new Unused(
            job.namedSites().size() == job.round().cohort(),
            "round.over-selection",
            "the cohort already has all named sites"),
        new Unused(
            job.method() == Method.JOINT_STEPS,
            "aggregation.*|update.*",
            "joint steps add sums of gradients, and send no updates"),
        new Unused(job.masksUpdates(), bounds, "secure aggregation hides the single updates"),
        new Unused(
            job.needs(Algorithm.Need.PLAIN_MEAN),
            bounds,
            "the algorithm takes every update as it is"),
        new Unused(
            job.round().cohort() < AggregationRules.FEWEST_BOUNDED,
            bounds,
            "bounds need a cohort of at least " + AggregationRules.FEWEST_BOUNDED),
        new Unused(
            job.rounds() == 1,
            ".*(final-learning-rate|learning-rate-schedule)",
            "the job has only one round"),
        new Unused(
            job.local().learningRate().equals(job.local().finalLearningRate()),
            "local.learning-rate-schedule",
            "local.final-learning-rate equals the first rate"),
        new Unused(
            job.server().learningRate().equals(job.server().finalLearningRate()),
            "server.learning-rate-schedule",
            "server.final-learning-rate equals the first rate"),
        new Unused(
            job.stopAfter() != null && job.stopAfter() >= job.rounds(),
            "stop-after",
            "the job has no more rounds than that"),
        new Unused(
            hasHead(job) && job.model().base().classifier(),
            "data.label.(range|mean|deviation)",
            "the checkpoint's own head answers in the label's unit"));
  }
}
