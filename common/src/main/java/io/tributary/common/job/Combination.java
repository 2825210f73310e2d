package io.tributary.common.job;

import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.Algorithm;
import io.tributary.common.algorithm.Algorithm.Need;
import io.tributary.common.algorithm.FedAvg;
import io.tributary.common.algorithm.Float32Encoding;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.ServerRules;
import io.tributary.common.algorithm.UnweightedMean;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.algorithm.WeightedMean;
import io.tributary.common.config.Kinds;
import io.tributary.common.model.TuningRules;
import java.util.Objects;

/** Refuses an algorithm, personal tensors or an encoding together with what does not fit them. */
record Combination(
    Algorithm algorithm,
    ModelSpec model,
    LocalTraining local,
    RoundRules round,
    UpdateRules update,
    AggregationRules aggregation,
    ServerRules server,
    JobSpec.Keep keep,
    PrivacyRules privacy,
    EvaluationRules evaluate) {
  /** Below it the quotient of an update and its rate could leave the range of a float. */
  private static final double LEAST_RATE = 1e-9;

  boolean protectsRecords() {
    return privacy != null && privacy.protect() == PrivacyRules.Protect.RECORD;
  }

  void requireFit() {
    boolean records = protectsRecords();
    boolean personal = model.personal() != null;
    boolean feedback = update.encoding().feedsErrorBack();
    String encoding = "update.encoding " + update.encoding().name();
    String noisy = "privacy.protect record";
    String best = "keep: best";
    String newest = "sites keep their own values of the newest round only; leave it out";
    forbid(
        records && feedback,
        encoding,
        noisy,
        "a private update is made of its own round alone; take float16");
    forbid(
        records && personal,
        "model.personal",
        noisy,
        "a private update is made of its own round alone; leave one of them out");
    forbid(personal && keep == JobSpec.Keep.BEST, "model.personal", best, newest);
    forbid(
        personal && evaluate != null && evaluate.on() == EvaluationRules.On.TEST,
        "model.personal",
        "evaluate.on: test",
        "only the sites have whole models; evaluate there");
    if (hasPasses(local)) {
      String passes = "local.site-steps.min-passes";
      forbid(records, passes, noisy, "batches are drawn by chance; leave it out");
      forbid(local.epochs() != null, passes, "local.epochs", "leave one of them out");
      forbid(model.base() == null, passes, "a job without model.from", "set local.epochs");
    }
    if (algorithm instanceof FedAvg) {
      return;
    }
    String name = "algorithm.name " + algorithm.name();
    forbid(
        records, name, noisy, "its noise is made for plain local training; leave one of them out");
    forbid(
        privacy != null
            && privacy.masked() != null
            && (algorithm.needs(Need.NOTE) || algorithm.needs(Need.SERVER_VECTOR)),
        name,
        "privacy.masked",
        "it needs single updates, and secure aggregation hides them; leave one of them out");
    if (algorithm.needs(Need.PLAIN_MEAN)) {
      forbid(
          !(aggregation.rule() instanceof WeightedMean
              || aggregation.rule() instanceof UnweightedMean),
          name,
          "aggregation.rule " + aggregation.name(),
          "its formula is a mean; take weighted-mean or unweighted-mean");
      forbid(
          !Kinds.parameters(aggregation.rule()).values().stream().allMatch(this::isDefaultOrNone),
          name,
          "aggregation.max-share or max-norm-ratio",
          "its formula takes every update as it is; leave them out");
      forbid(
          update.maxAbs() > ServerRules.MAX_UPDATE_ABS,
          name,
          "update.max-abs " + update.maxAbs(),
          "lower it to " + ServerRules.MAX_UPDATE_ABS);
    }
    if (algorithm.needs(Need.LOCAL_SGD)) {
      forbid(
          local.optimizer() != LocalTraining.Optimizer.SGD,
          name,
          "local.optimizer " + local.optimizer(),
          "its formula is that of plain steps; set local.optimizer: sgd");
      forbid(
          Math.min(local.learningRate(), local.finalLearningRate()) < LEAST_RATE,
          name,
          "a local learning rate below " + LEAST_RATE,
          "raise it");
    }
    if (algorithm.needs(Need.SITE_VECTOR)) {

      forbid(
          personal,
          name,
          "model.personal",
          "its state at a site is of the whole model; leave one of them out");
    }
    forbid(algorithm.needs(Need.OWN_MODEL) && keep == JobSpec.Keep.BEST, name, best, newest);
    forbid(
        algorithm.needs(Need.SERVER_VECTOR) && server.optimizer().stateVectors() > 0,
        name,
        "server.optimizer " + server.optimizer().name(),
        "it has a state of its own at the coordinator; take sgd");
    if (Kinds.parameters(algorithm).get("sites") instanceof Integer sites) {
      forbid(
          sites < round.cohort(),
          "algorithm.sites " + sites,
          "round.cohort " + round.cohort(),
          "set the number of all sites");
    }
    if (algorithm.needs(Need.LATE_WORK)) {
      forbid(
          round.selectedSites() == round.cohort(),
          name,
          "round.over-selection 1",
          "no site would ever be late; raise it to the sites that train at once, divided by round.cohort");
      forbid(
          personal || feedback,
          name,
          personal ? "model.personal" : encoding,
          "state at a site moves on round by round, and late work does not; leave one of them out");
      forbid(
          evaluate != null
              && evaluate.targetAccuracy() != null
              && evaluate.on() != EvaluationRules.On.TEST,
          name,
          "evaluate.target-accuracy on validation data",
          "late sites do not evaluate, so a few easy ones would reach it; set evaluate.on: test, or leave it out");
    }
  }

  void requireFitForSchedule(Objective objective) {
    String schedule = "schedule balanced";
    forbid(
        model.base() == null || objective != Objective.LANGUAGE_MODEL,
        schedule,
        "this model",
        "it is for a causal language model with model.from; leave it out");
    // Which tokens are rare depends on the other records, which DP-SGD's proof rules out.
    forbid(
        protectsRecords(),
        schedule,
        "privacy.protect record",
        "DP-SGD has its own steps; leave the schedule out");
    forbid(
        local.epochs() != null,
        schedule,
        "local.epochs",
        "set schedule.passes, which counts the passes of the whole job");
    forbid(
        !hasPasses(local),
        schedule,
        "a job without local.site-steps.min-passes",
        "add that key, or leave the schedule out");
  }

  static boolean hasPasses(LocalTraining local) {
    return local.siteSteps() != null && local.siteSteps().minPasses() != null;
  }

  /** A joint step sends a sum of gradients, so nothing that works on an update applies. */
  void requireFitForJointSteps(Objective objective) {
    String rate = "local.sample-rate";
    String leaveOut = "leave one of them out";
    forbid(
        model.base() == null
            || objective != Objective.LANGUAGE_MODEL
            || model.tuning().kind() != TuningRules.Kind.LORA,
        rate,
        "this model",
        "it is for LoRA on a causal language model with model.from; leave it out");
    forbid(
        !protectsRecords(),
        rate,
        "a job without privacy.protect record",
        "add that, or leave it out");
    forbid(
        !Objects.equals(local.steps(), 1) || local.siteSteps() != null,
        rate,
        "local.steps above 1, or local.site-steps",
        "each round is one step, so set rounds instead");
    forbid(
        local.optimizer() != LocalTraining.Optimizer.ADAMW
            || local.proximalMu() > 0
            || !server.equals(ServerRules.DEFAULT),
        rate,
        "local.optimizer sgd, local.proximal-mu or server",
        "the coordinator runs AdamW at local.learning-rate; " + leaveOut);
    forbid(
        !(aggregation.rule() instanceof WeightedMean)
            || !(update.encoding() instanceof Float32Encoding)
            || update.clippingNorm() != null,
        rate,
        "aggregation.rule, update.encoding or update.clipping-norm",
        "the sites' sums are added as they are; " + leaveOut);
  }

  boolean allowsSolvedHead(DataRules data) {
    return new HeadObstacles(
            model,
            model.config(data),
            data,
            round,
            update,
            aggregation,
            server,
            algorithm,
            protectsRecords())
        .first()
        .isEmpty();
  }

  private boolean isDefaultOrNone(Object bound) {
    return ((Double) bound).isInfinite()
        || Kinds.parameters(AggregationRules.DEFAULT.rule()).containsValue(bound);
  }

  private static void forbid(boolean stated, String one, String other, String why) {
    if (stated) {
      throw new IllegalArgumentException(one + " does not go with " + other + ": " + why);
    }
  }
}
