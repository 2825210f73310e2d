package io.tributary.client.terms;

import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.Kinds;
import io.tributary.common.program.Exchanges;
import io.tributary.common.program.Payload;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.RoundStep;
import io.tributary.common.program.Stage;
import io.tributary.common.program.Trait;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.TaskId;
import java.util.List;
import java.util.Optional;

/**
 * A task that this site has taken on: valid, and within its policy.
 *
 * @param id names it
 * @param jobDigest SHA-256 of the job's JSON as it was offered
 * @param model the weights to do it with
 * @param terms what to do, and what the update consists of
 * @param masking of a masked training; else null
 * @param context of its masks in hexadecimal, once the model is here; else null
 */
public record TaskOrder(
    TaskId id,
    Digest jobDigest,
    Manifest model,
    UpdateTerms terms,
    Masking masking,
    String context,
    Stage stage) {

  /** Returns the task at the offered stage, or refuses one that its job does not have. */
  public TaskOrder at(Stage offered) {
    RoundProgram program = RoundProgram.of(terms.job());
    if (id.kind() != TaskId.Kind.TRAIN) {
      return this;
    } else if (offered.retreat().count() > 0
        && offered.retreat().round() >= Math.min(id.round(), offered.round())) {
      throw new TaskRefusedException("the task says that the job went back in a later round");
    } else if (!program.has(Trait.EXTRA_STEPS)) {
      return new TaskOrder(
          id,
          jobDigest,
          model,
          terms,
          masking,
          context,
          Kinds.with(stage, "retreat", offered.retreat()));
    }
    Optional<String> objection = program.objection(id.round(), offered);
    if (objection.isPresent()) {
      throw new TaskRefusedException(objection.get());
    }
    UpdateTerms own = terms;
    if (offered.isExchange() && !terms.job().protectsRecords()) {
      own = Kinds.with(terms, "plan", new LocalPlan(1, 1, 1)); // exact sums have weight 1
    } else if (offered.kind() == Stage.Kind.TRAINING && program.sends(Payload.UPDATE)) {
      own = Kinds.with(terms, "job", Exchanges.without(terms.job()));
    }
    return new TaskOrder(id, jobDigest, model, own, masking, context, offered);
  }

  public TaskOrder masked(Masking with, String within) {
    return new TaskOrder(id, jobDigest, model, terms, with, within, stage);
  }

  public TaskOrder trainedOn(long examples) {
    return new TaskOrder(id, jobDigest, model, terms.trainedOn(examples), masking, context, stage);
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
