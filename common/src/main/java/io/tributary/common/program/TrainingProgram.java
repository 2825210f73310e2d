package io.tributary.common.program;

import io.tributary.common.job.JobSpec;
import io.tributary.common.masks.SummedValues;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Sites train, and the coordinator aggregates their updates. Without rounds, it only evaluates. */
public record TrainingProgram(JobSpec job) implements RoundProgram {
  @Override
  public boolean has(Trait trait) {
    return trait == Trait.LOCAL_STEPS;
  }

  @Override
  public boolean sends(Payload payload) {
    return job.rounds() > 0 && payload == payload();
  }

  @Override
  public List<Release> releases() {
    return job.rounds() == 0
        ? List.of()
        : List.of(new Release(payload(), job.rounds(), job.sizes().updateBytes()));
  }

  private Payload payload() {
    return job.protectsRecords() ? Payload.NOISY_UPDATE : Payload.UPDATE;
  }

  @Override
  public Evaluation evaluation() {
    return job.asksStatistics() ? Evaluation.STATISTICS : Evaluation.VALIDATION;
  }

  @Override
  public RoundStep step(int sequence, Stage stage) {
    Optional<SummedValues> masked =
        job.masksUpdates()
            ? Optional.of(new SummedValues(job.maskFormat(), job.updateLayout().trainableCount()))
            : Optional.empty();
    return new RoundStep(
        sequence, stage, payload(), job.sizes().updateBytes(), masked, new RoundStep.Cohort());
  }

  /** Only asked if a {@link CountingProgram} has added a step. */
  @Override
  public Optional<String> objection(int sequence, Stage offered) {
    return offered.kind() == Stage.Kind.TRAINING
            && offered.offsets().isEmpty()
            && offered.round() >= 1
            && offered.round() == sequence - 1
            && offered.round() <= job.rounds()
        ? Optional.empty()
        : Optional.of("the job has no such task");
  }

  @Override
  public Position after(int sequence, Checkpoint checkpoint) {
    return new Position(
        step(sequence + 1, Stage.training(sequence + 1)), Optional.empty(), Optional.empty());
  }

  @Override
  public Written advance(RoundStep step, Checkpoint from, Uploads uploads, Path model, Path state)
      throws IOException {
    return uploads.aggregate(
        step.stage().retreat().slowed(job).serverStep(step.round(), from.state(), state));
  }
}
