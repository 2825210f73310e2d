package io.tributary.training;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.program.SolverState;
import io.tributary.common.spill.LoopCheckpoint;
import io.tributary.common.store.FloatFile;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The state of a round's steps, from which a restarted site comes to the same update. */
@NullMarked
public final class TrainingCheckpoint {
  private final LoopCheckpoint loop;
  private final int steps;
  private double lossSum;

  /** Takes the parameters before the first step, and whatever else the steps change. */
  public TrainingCheckpoint(
      LocalTraining local,
      double learningRate,
      long seed,
      int steps,
      float[] parameters,
      SolverState optimizer) {
    this.steps = steps;
    this.loop =
        new LoopCheckpoint(
            () ->
                List.of(
                    local,
                    learningRate,
                    seed,
                    steps,
                    FloatFile.checksum(0, parameters, 0, parameters.length)),
            fields -> {
              lossSum = fields.real(lossSum);
              fields.floats(parameters);
              optimizer.store(fields);
            });
  }

  /** Returns how many steps an earlier process has done. */
  public int resume() {
    return loop.resume();
  }

  public void stepDone(int step, double loss) {
    lossSum += loss;
    loop.reached(step, steps);
  }

  public double meanLoss() {
    return lossSum / steps;
  }
}
