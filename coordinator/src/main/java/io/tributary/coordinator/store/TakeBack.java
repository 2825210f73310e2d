package io.tributary.coordinator.store;

import io.tributary.common.algorithm.Algorithm;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.store.FloatFile;
import java.io.IOException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/** Turns what a diverged round has written into an earlier model, and a state without momentum. */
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
    long parameters = job.updateLayout().parameterCount();
    long ofModel = written.model();
    try (FloatFile good = FloatFile.open(earlier)) {
      float[] piece = new float[FloatFile.PIECE_VALUES];
      Edit back =
          (at, values, count) -> {
            good.read(at, piece, 0, count);
            for (int i = 0; i < count; i++) {
              values[i] =
                  job.masksUpdates() ? piece[i] + MASKED_SHARE * (values[i] - piece[i]) : piece[i];
            }
          };
      ofModel += rewrite(model, 0, parameters, back);
      // Where sites get the state, the model stands before it. A solver's fields may follow it.
      long start = job.needs(Algorithm.Need.SENT_VECTOR) ? parameters : 0;
      long ofState = written.state() + (start == 0 ? 0 : rewrite(state, 0, start, back));
      long end =
          job.method() == Method.JOINT_STEPS
              ? RoundProgram.of(job).stateValues()
              : job.sizes().serverStateValues();
      long length = job.updateLayout().trainableCount();
      for (int vector = 0; start < end; vector++, start += length) {
        float first = job.server().optimizer().initialState(vector);
        ofState +=
            rewrite(state, start, start + length, (_, values, _) -> Arrays.fill(values, first));
      }
      return new RoundProgram.Written(ofModel, ofState);
    }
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
