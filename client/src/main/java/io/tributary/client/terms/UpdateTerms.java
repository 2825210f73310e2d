package io.tributary.client.terms;

import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.algorithm.Algorithm;
import io.tributary.common.algorithm.UpdateRefusedException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.masks.Members;
import io.tributary.common.program.Exchanges;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.common.wire.WireLimits;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * What one update of a job consists of at this site: the single source of both what {@code
 * ClientTraining} sends and what {@code UpdateExplanation} says, so that the two cannot differ.
 *
 * @param job as this site has chosen to do it
 * @param plan how much work it is on this site's data
 * @param chunkBytes length of a chunk of the update
 * @param privacy the records of a private job; else null
 */
public record UpdateTerms(JobSpec job, LocalPlan plan, int chunkBytes, PrivateTerms privacy) {
  /** The terms of a private job: it counts records. */
  public UpdateTerms(PrivateTerms privacy, WireLimits limits) {
    this(
        privacy.job(),
        new LocalPlan(
            Math.max(1, privacy.split().training().length),
            privacy.job().local().steps(),
            Math.max(1, privacy.split().heldOut().length)),
        limits.chunkBytesFor(
            RoundProgram.of(privacy.job()).maxUploadBytes()
                + Members.mostTrailerBytes(privacy.job())),
        privacy);
  }

  /**
   * The terms of a job.
   *
   * @throws io.tributary.common.config.UserErrorException if an update cannot be sent within {@code
   *     limits}
   */
  public UpdateTerms(JobSpec job, LocalPlan plan, WireLimits limits) {
    this(
        job,
        plan,
        limits.chunkBytesFor(RoundProgram.of(job).maxUploadBytes() + Members.mostTrailerBytes(job)),
        null);
  }

  /** What happens to an update on the way, one line a stage, in order. */
  public List<String> transformations() {
    if (job.method() == Method.JOINT_STEPS) {
      return List.of(
          "private: a secret sample, each record's gradient clipped, their sum rounded to whole numbers, noise added"
              + (job.masksUpdates() ? ", and hidden under a new mask" : ""));
    }
    List<String> stages = new ArrayList<>(job.pipeline().describe());
    if (job.update().encoding().feedsErrorBack()) {
      stages.add(
          0, "error feedback: what rounding has left over, and an update that was late, are added");
    }
    if (job.model().personal() != null) {
      stages.add(
          0,
          "personal: these tensors never leave, and evaluations use them: "
              + job.ownLayout().trainableTensors().stream()
                  .map(TensorSpec::name)
                  .collect(Collectors.joining(", ")));
    }
    if (job.algorithm() != null) {
      stages.add(
          0,
          job.algorithmUsed().name()
              + ": "
              + job.algorithmUsed().describe()
              + (job.needs(Algorithm.Need.PLAIN_MEAN)
                  ? "; aggregation.max-share and aggregation.max-norm-ratio are off"
                  : ""));
    }
    if (privacy != null) {
      stages.add(
          0,
          "private: in every step, secret batches, each record's gradient clipped, noise added; at"
              + " the end each value is cut to max-abs");
    }
    stages.add("max-abs: an update with a value beyond " + job.update().maxAbs() + " is not sent");
    job.update().encoding().rounding().ifPresent(stages::add);
    if (plan.opaque()) {
      stages.add(
          "weight: the trainer counts its examples as it works, and those counts leave; the counts of examples and steps shown here are placeholders");
    }
    if (job.masksUpdates() && Exchanges.areAllOf(job)) {
      stages.add("masked: its sums are hidden under a new mask");
    } else if (job.masksUpdates()) {
      stages.add(
          "masked: times its weight, rounded up or down at random to %d bits after the point, and hidden under a new mask"
              .formatted(job.maskFormat().scaleBits()));
    }
    return Collections.unmodifiableList(stages);
  }

  /** The terms after training, when even an opaque trainer has counted its examples. */
  UpdateTerms trainedOn(long examples) {
    return plan.opaque()
        ? new UpdateTerms(
            job,
            new LocalPlan(examples, plan.steps(), plan.evaluationExamples()),
            chunkBytes,
            privacy)
        : this;
  }

  /** The size of the validation set. Unlike the plan's count, it can be 0. */
  public long validationCount() {
    return privacy == null ? plan.evaluationExamples() : privacy.split().heldOut().length;
  }

  /** The weight that an update claims: its examples, at most the job's bound. */
  public long weight() {
    return Math.min(plan.exampleCount(), job.update().maxWeight());
  }

  /**
   * Makes a trainer's update fit to leave.
   *
   * @return the values that may leave, one for each trainable parameter, as they can be written
   * @throws TaskRefusedException if it must not leave, with the reason
   */
  public float[] prepare(LocalUpdate update) {
    float[] values = bounded(update.delta(), new float[0]);
    job.update()
        .encoding()
        .round(values, job.update(), 0); // what rounds by chance needs a LocalRound
    return values;
  }

  /**
   * The same before rounding.
   *
   * @param leftOver of earlier updates, or empty: as much of it is added as the job's bounds allow
   */
  public float[] bounded(float[] delta, float[] leftOver) {
    int expected = job.updateLayout().trainableCount();
    if (delta.length != expected) {
      throw new IllegalStateException(
          "the trainer gave %s values but the layout has %s trainable ones"
              .formatted(delta.length, expected));
    }
    float most = Math.nextDown(job.update().maxAbs().floatValue());
    for (int i = 0;
        i < leftOver.length;
        i++) { // what was beyond the bound before stays so, and is refused
      float bound = Math.max(most, Math.abs(delta[i]));
      delta[i] = Math.max(-bound, Math.min(bound, delta[i] + leftOver[i]));
    }
    if (privacy
        != null) { // A refusal would tell something of the update, and nothing would be charged.
      for (int i = 0; i < delta.length; i++) {
        delta[i] = Float.isNaN(delta[i]) ? 0 : Math.max(-most, Math.min(most, delta[i]));
      }
    }
    float[] prepared;
    try {
      prepared = job.pipeline().apply(delta);
    } catch (UpdateRefusedException e) {
      throw new TaskRefusedException(e.getMessage(), e);
    }
    double maxAbs = job.update().maxAbs();
    for (float value : prepared) {
      // Not "> maxAbs": a comparison with NaN must refuse too, whatever the pipeline let pass.
      if (!(Math.abs(value) <= maxAbs)) {
        throw new TaskRefusedException(
            ("a value of the update is beyond update.max-abs %s: training diverged, lower"
                    + " local.learning-rate or set update.clipping-norm; if such steps are meant, raise update.max-abs")
                .formatted(maxAbs));
      }
    }

    return prepared;
  }

  /** Those of a trainer's metrics that the job declares and that are numbers. */
  public Map<String, Double> declared(Map<String, Double> metrics) {
    Map<String, Double> declared = new LinkedHashMap<>();
    for (String name : job.trainingMetrics()) {
      Double value = metrics.get(name);
      if (value != null && Double.isFinite(value)) {
        declared.put(name, value);
      }
    }
    return declared;
  }
}
