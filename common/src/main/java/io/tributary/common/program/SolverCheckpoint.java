package io.tributary.common.program;

import io.tributary.common.head.Coefficients;
import io.tributary.common.head.LastLayer;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.FloatFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A checkpoint of a job that solves its head. Its state file has the vectors of any server
 * optimizer, and then the solver's fields.
 */
record SolverCheckpoint(JobSpec job, RoundProgram.Checkpoint files, SolverState solver) {

  /** Reads the solver, but for its large vectors. */
  void load() throws IOException {
    try (FloatFile state = open()) {
      read(state);
    }
  }

  /** There is no state before the first exchange. */
  private @Nullable FloatFile open() throws IOException {
    return files.state().isPresent() ? FloatFile.open(files.state().get()) : null;
  }

  private void read(@Nullable FloatFile state) throws IOException {
    if (state != null) {
      solver.read(state, job.sizes().serverStateValues());
    }
  }

  /**
   * Writes the next checkpoint. An exchange changes the head, and a round aggregates the updates.
   */
  RoundProgram.Written advance(
      RoundStep step,
      RoundProgram.Uploads uploads,
      Path model,
      Path state,
      UnaryOperator<Coefficients> exchange)
      throws IOException {
    long ofServer = job.sizes().serverStateValues();
    try (FloatFile before = open();
        FloatFile weights = FloatFile.open(files.model());
        FloatFile after = FloatFile.create(state)) {
      read(before);
      LastLayer layer = Exchanges.layer(job);
      RoundProgram.Written written =
          step.isExchange()
              ? new RoundProgram.Written(
                  layer.rewrite(weights, model, exchange.apply(layer.read(weights))),
                  before == null ? 0 : before.copyTo(after, ofServer))
              : uploads.aggregate(
                  step.stage()
                      .retreat()
                      .slowed(job)
                      .serverStep(
                          step.round(),
                          files.state().filter(any -> ofServer > 0 && step.round() > 1),
                          state));
      return new RoundProgram.Written(
          written.model(), written.state() + solver.write(after, ofServer));
    } catch (UncheckedIOException e) {
      throw new IOException(e.getMessage(), e);
    }
  }
}
