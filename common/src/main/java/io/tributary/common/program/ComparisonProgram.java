package io.tributary.common.program;

import io.tributary.common.job.JobSpec;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Each site scores several models on the same records, and reports counts. That is the job's one
 * evaluation, so it has no step and no upload. See docs/design/comparisons.md.
 */
public record ComparisonProgram(JobSpec job) implements RoundProgram {
  @Override
  public boolean has(Trait trait) {
    return false;
  }

  @Override
  public boolean sends(Payload payload) {
    return false;
  }

  @Override
  public List<Release> releases() {
    return List.of();
  }

  @Override
  public Evaluation evaluation() {
    return Evaluation.COMPARISON;
  }

  /** A position always names a next step. This one lies beyond the job's end. */
  @Override
  public RoundStep step(int sequence, Stage stage) {
    return new RoundStep(
        sequence, stage, Payload.UPDATE, 0, Optional.empty(), new RoundStep.Cohort());
  }

  @Override
  public Position after(int sequence, Checkpoint checkpoint) {
    return new Position(step(1, Stage.training(1)), Optional.empty(), Optional.empty());
  }

  @Override
  public Written advance(RoundStep step, Checkpoint from, Uploads uploads, Path model, Path state) {
    throw new IllegalStateException("a comparison has no step");
  }
}
