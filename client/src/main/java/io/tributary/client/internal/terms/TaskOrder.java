package io.tributary.client.internal.terms;

import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.Kinds;
import io.tributary.common.exchange.Exchanges;
import io.tributary.common.exchange.NoisySchedule;
import io.tributary.common.exchange.Stage;
import io.tributary.common.head.HeadShape;
import io.tributary.common.head.Standardization;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.RoundStep;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.TaskId;
import java.util.List;

/**
 * A task that this site has taken on: valid, and within its policy.
 *
 * @param id names it
 * @param jobDigest SHA-256 of the job's JSON as it was offered
 * @param model the weights to do it with
 * @param terms what to do, and what the update consists of
 * @param masking of a masked training; else null
 * @param context of its masks in hexadecimal, once the model is here; else null
 * @param oldMetrics whether the job is spelled as coordinators do that know only the old names of
 *     metrics
 */
public record TaskOrder(
    TaskId id,
    Digest jobDigest,
    Manifest model,
    UpdateTerms terms,
    Masking masking,
    String context,
    boolean oldMetrics,
    Stage stage) {
  /** A task of a job without exchanges. */
  public TaskOrder(
      TaskId id,
      Digest jobDigest,
      Manifest model,
      UpdateTerms terms,
      Masking masking,
      String context,
      boolean oldMetrics) {
    this(id, jobDigest, model, terms, masking, context, oldMetrics, Stage.training(id.round()));
  }

  /** Returns the task at the offered stage, or refuses one that its job does not have. */
  public TaskOrder at(Stage offered) {
    JobSpec job = terms.job();
    if (!Exchanges.areIn(job) || id.kind() != TaskId.Kind.TRAIN) {
      return this;
    }
    HeadShape shape = Exchanges.layer(job).shape();
    if (!offered.offsets().isEmpty()
        && (offered.offsets().size() != shape.outputs()
            || offered.kind() == Stage.Kind.TRAINING
            || !hasStandardization(offered))) {
      throw new TaskRefusedException("the task's logit offsets do not fit the job's head");
    }
    if (Exchanges.areNoisy(job)) {
      requireScheduled(offered);
      return new TaskOrder(id, jobDigest, model, terms, masking, context, oldMetrics, offered);
    }
    if (!offered.isExchange()
        && (Exchanges.areAllOf(job) || offered.round() < 1 || offered.round() > job.rounds())) {
      throw new TaskRefusedException("the job trains in no round " + offered.round());
    }
    UpdateTerms own =
        switch (offered.kind()) {
          case TRAINING -> Kinds.with(terms, "job", Exchanges.without(job));
          case TUNING -> terms;
          case CENTRE, SCALE, BIAS, UNBIASED_GRADIENT, SPREAD ->
              throw new TaskRefusedException("only a noisy head has such an exchange");
          case CENSUS, GRADIENT ->
              Kinds.with(terms, "plan", new LocalPlan(1, 1, 1)); // sums have weight 1
        };
    return new TaskOrder(id, jobDigest, model, own, masking, context, oldMetrics, offered);
  }

  /** The coordinator chooses what an exchange asks, but not which steps are exchanges. */
  private void requireScheduled(Stage offered) {
    JobSpec job = terms.job();
    Stage planned = NoisySchedule.of(job).stage(id.round(), job.rounds());
    boolean fits =
        planned.isExchange()
            ? offered.isExchange()
                && offered.isCensus() == planned.isCensus()
                && hasStandardization(offered)
            : new Stage(offered.kind(), offered.round(), offered.exchange()).equals(planned);
    if (!fits) {
      throw new TaskRefusedException("the task is not step " + id.round() + " of this job");
    }
  }

  private boolean hasStandardization(Stage offered) {
    JobSpec job = terms.job();
    return offered.standardization().size()
        == Standardization.length(Exchanges.layer(job).shape(), Exchanges.noisyVersion(job));
  }

  public TaskOrder masked(Masking with, String within) {
    return new TaskOrder(id, jobDigest, model, terms, with, within, oldMetrics, stage);
  }

  public TaskOrder trainedOn(long examples) {
    return new TaskOrder(
        id, jobDigest, model, terms.trainedOn(examples), masking, context, oldMetrics, stage);
  }

  /** Names what is to be computed, alike in all attempts. */
  public String inputs() {
    return List.of(id.kind(), id.round(), stage, jobDigest.hex(), model.digest().hex()).toString();
  }

  /** Returns the step of a training task. */
  public RoundStep step() {
    return RoundProgram.of(terms.job()).step(id.round(), stage);
  }
}
