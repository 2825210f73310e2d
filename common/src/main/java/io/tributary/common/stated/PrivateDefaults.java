package io.tributary.common.stated;

import io.tributary.common.job.PrivateScore;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The defaults of fine-tuning under differential privacy: a noisy head, DP-SGD and joint steps. */
@NullMarked
record PrivateDefaults(
    StatedJob stated, FilledKeys job, TransformerConfig model, DefaultRates rates) {
  static final String SAMPLE_RATE = "local.sample-rate";

  private static final String DP_SGD = "default under DP-SGD";
  private static final String JOINT = "default of a private language model's joint steps";
  private static final int JOINT_ROUNDS = 40;

  /** The records that a joint step draws at all sites together. */
  private static final int JOINT_BATCH = 512;

  /**
   * A stated sample rate counts without privacy too, so that the job's check names what it lacks.
   */
  boolean applies() {
    return stated.isPrivate() || stated.states(SAMPLE_RATE);
  }

  /**
   * Adapters take budget from the head, and the suite shows no gain for it. So a job must ask for
   * them.
   */
  void fillUnderNoisyHead() {
    TransformerConfig start = stated.start();
    boolean tunesMore =
        (stated.startsFromWeights()
                && (start == null || start.tuning().kind() != TuningRules.Kind.HEAD_ONLY))
            || Stream.of("model.tuning", "server", "data.augment").anyMatch(stated::states)
            || stated
                .keys()
                .path("local")
                .propertyStream()
                .anyMatch(
                    key -> !Set.of("head", "head-version", "class-weights").contains(key.getKey()));
    String why = "default under a noisy head";
    if (!tunesMore && !model.head().languageModel()) {
      job.fill("model.tuning.kind", "head-only", why);
    }
    job.fill("rounds", job.tunes("head-only") ? 1 : 5, why);
    job.fill("local.head-version", 2, why);
    if (job.tunes("head-only")) {
      job.fill("data.held-out-share", PrivateScore.HELD_OUT_SHARE, why);
    }
  }

  void fillRounds() {
    boolean joint = takesJointSteps();
    job.fill("rounds", joint ? JOINT_ROUNDS : 10, joint ? JOINT : DP_SGD);
  }

  void fillTraining() {
    if (takesJointSteps()) {
      fillJointSteps();
    } else {
      fillLocalSteps();
    }
  }

  /**
   * With the usual values, LoRA learns next to nothing under DP-SGD. AdamW divides by the size of
   * the noise, so the useful part of a step is about learning rate · batch size ÷ sigma, while
   * every value walks at random by the learning rate.
   */
  private void fillLocalSteps() {
    if (model.head().kind() == HeadRules.Kind.CAUSAL_LM
        && job.tunes("lora")
        && Stream.of("local.steps", "local.epochs", "local.batch-size", "local.learning-rate")
            .noneMatch(job::has)
        && !job.is("model.tuning.freeze-a", "false")) {
      fillAnswers();
    }
    if (!job.has("local.epochs")) {
      job.fill("local.steps", FineTuningDefaults.STEPS, DP_SGD);
    }
    if (job.tunes("lora") || (model.base().vision() != null && job.tunes("head-only"))) {
      job.fill("local.batch-size", model.head().languageModel() ? 16 : 64, DP_SGD);
    }
    if (job.tunes("lora")) {
      job.fill("model.tuning.freeze-a", true, DP_SGD);
      double steps =
          job.at("rounds").asDouble() * job.at("local.steps").asInt(FineTuningDefaults.STEPS);
      // A trained A multiplies the noise of B, and a longer walk needs shorter steps.
      double rate =
          (model.head().languageModel() ? 0.003 : 0.01)
              * (job.at("model.tuning.freeze-a").asBoolean() ? 1 : 0.5)
              * Math.sqrt(100 / Math.max(100, steps));
      rates.fillFirst(job, rate, DP_SGD);
    }
  }

  /**
   * Exact answers need few, long steps. The rate was fitted to SmolLM2 in ten rounds at epsilon 8.
   * At the lowest rate, the noise adds up as under the other rule.
   */
  private void fillAnswers() {
    double rate = fittedRate(10);
    job.fill("local.steps", 4, DP_SGD);
    job.fill("local.batch-size", 32, DP_SGD);
    rates.fillFirst(job, rate, DP_SGD);
    rates.fillFinal(job, rate / 5, DP_SGD);
  }

  /** A key that works on a site's own steps or on its update keeps those. */
  private boolean takesJointSteps() {
    return stated.states(SAMPLE_RATE)
        || (stated.isPrivate()
            && model.head().kind() == HeadRules.Kind.CAUSAL_LM
            && job.tunes("lora")
            && stated.impliedHead() == null
            && stated.keys().path("rounds").asInt(1) > 0
            && Stream.of(
                    "local.steps",
                    "local.epochs",
                    "local.site-steps",
                    "local.proximal-mu",
                    "server",
                    "aggregation",
                    "update")
                .noneMatch(stated::states)
            && !job.is("local.optimizer", "sgd")
            && (Stream.of("local.batch-size", "local.learning-rate").noneMatch(stated::states)
                || stated.keys().at("/privacy/shared-noise").asBoolean()));
  }

  /** The rate follows epsilon and the steps for the reasons of the local steps' rate. */
  private void fillJointSteps() {
    job.fill(
        "local.batch-size",
        stated.states(SAMPLE_RATE) ? 4_096 : JOINT_BATCH,
        JOINT + ": the largest batch");
    job.fill(SAMPLE_RATE, 1.0, JOINT + "; it falls so that all sites' records fill one batch");
    job.fill("local.steps", 1, JOINT);
    job.fill("model.tuning.freeze-a", true, JOINT);
    if (!job.has("local.learning-rate")) {
      double rate =
          0.7 * fittedRate(JOINT_ROUNDS) * (job.is("model.tuning.freeze-a", "true") ? 1 : 0.5);
      rates.fillFirst(job, rate, JOINT);
      rates.fillFinal(job, 0.3 * rate, JOINT);
    }
  }

  private double fittedRate(int fittedRounds) {
    // Where the size of the weights was not stored, the width stands in: wide models have small
    // ones.
    double narrow = rates.weightSize() == null ? Math.min(1, 576.0 / model.width()) : 1;
    double fitted =
        0.02
            * StrictMath.pow(narrow, 2)
            * Math.sqrt(Math.min(8, Math.abs(job.at("privacy.epsilon").asDouble())) / 8);
    return Math.max(0.007, fitted)
        * Math.sqrt(fittedRounds / Math.max(fittedRounds, job.at("rounds").asDouble()));
  }
}
