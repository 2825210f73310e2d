package io.tributary.coordinator.store;

import io.tributary.common.algorithm.Algorithm;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.RoundStep;
import io.tributary.common.store.FloatFile;
import java.io.IOException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * Moves what a round has written toward an earlier model: all the way, and without momentum, after
 * a divergence, and a part of the way at the end of a continued job.
 */
@NullMarked
final class TakeBack {
  /**
   * What stays of the way from the earlier model under masks. With full batches, a site's update of
   * the very same model would be its earlier one times the rate. Two totals with and without a site
   * would then give that site's update.
   */
  private static final float MASKED_SHARE = 1f / 16;

  /** Changes some values of a file, which begin at a position. */
  private interface Edit {
    void apply(long at, float[] values, int count) throws IOException;
  }

  private TakeBack() {}

  /** Rewrites both files in place, and returns their new checksums. */
  static RoundProgram.Written to(
      Path earlier, JobSpec job, Path model, Path state, RoundProgram.Written written)
      throws IOException {
    RoundProgram.Written back =
        toward(earlier, job.masksUpdates() ? MASKED_SHARE : 0, job, model, state, written);
    long ofState = back.state();
    long start = modelValuesInState(job);
    long end = // a solver's fields may follow the state
        job.method() == Method.JOINT_STEPS
            ? RoundProgram.of(job).stateValues()
            : job.sizes().serverStateValues();
    long length = job.updateLayout().trainableCount();
    for (int vector = 0; start < end; vector++, start += length) {
      float first = job.server().optimizer().initialState(vector);
      ofState +=
          rewrite(state, start, start + length, (_, values, _) -> Arrays.fill(values, first));
    }
    return new RoundProgram.Written(back.model(), ofState);
  }

  /** Whether this step ends a job that keeps only a part of its change. */
  static boolean isPartial(JobSpec job, RoundStep step) {
    return job.keepsPartOfItsChange() && step.round() == job.rounds();
  }

  /** Leaves {@code schedule.kept-change} of the way from the initial weights. */
  static RoundProgram.Written partly(
      Path initial, JobSpec job, Path model, Path state, RoundProgram.Written written)
      throws IOException {
    float share = Objects.requireNonNull(job.schedule().keptChange()).floatValue();
    return toward(initial, share, job, model, state, written);
  }

  private static RoundProgram.Written toward(
      Path earlier, float share, JobSpec job, Path model, Path state, RoundProgram.Written written)
      throws IOException {
    try (FloatFile good = FloatFile.open(earlier)) {
      float[] piece = new float[FloatFile.PIECE_VALUES];
      Edit back =
          (at, values, count) -> {
            good.read(at, piece, 0, count);
            for (int i = 0; i < count; i++) {
              values[i] = share == 0 ? piece[i] : piece[i] + share * (values[i] - piece[i]);
            }
          };
      long copied = modelValuesInState(job);
      return new RoundProgram.Written(
          written.model() + rewrite(model, 0, job.updateLayout().parameterCount(), back),
          written.state() + (copied == 0 ? 0 : rewrite(state, 0, copied, back)));
    }
  }

  /** Where sites get the state, the model stands before it. */
  private static long modelValuesInState(JobSpec job) {
    return job.needs(Algorithm.Need.SENT_VECTOR) ? job.updateLayout().parameterCount() : 0;
  }

  /** Returns the change of the file's checksum. */
  private static long rewrite(Path path, long from, long to, Edit edit) throws IOException {
    float[] values = new float[FloatFile.PIECE_VALUES];
    long change = 0;
    try (FloatFile file = FloatFile.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      for (long at = from; at < to; at += values.length) {
        int count = (int) Math.min(values.length, to - at);
        file.read(at, values, 0, count);
        change -= FloatFile.checksum(at, values, 0, count);
        edit.apply(at, values, count);
        change += FloatFile.checksum(at, values, 0, count);
        file.write(at, values, 0, count);
      }
    }
    return change;
  }
}
