package io.tributary.client.scoring;

import io.tributary.common.algorithm.ServerRules;
import io.tributary.common.job.JobSpec;
import io.tributary.common.tensor.Layout;
import java.util.Arrays;

/** A server optimizer in memory, for a run whose every round has one update. */
final class LoneServer {
  private final ServerRules rules;
  private final Layout layout;
  private final int rounds;
  private final float[][] state;

  LoneServer(JobSpec job, ServerRules rules) {
    this.rules = rules;
    this.layout = job.modelConfig().layout();
    this.rounds = job.rounds();
    this.state = new float[rules.optimizer().stateVectors()][layout.trainableCount()];
    for (int vector = 0; vector < state.length; vector++) {
      Arrays.fill(state[vector], rules.optimizer().initialState(vector));
    }
  }

  /** Returns the weights with which the round ends. */
  float[] step(int round, float[] before, float[] trained) {
    if (rules.equals(ServerRules.DEFAULT)) {
      return trained;
    }
    float[] base = layout.trainableValues(before);
    float[] values = layout.trainableValues(trained);
    double[] update = new double[base.length];
    Arrays.setAll(update, i -> values[i] - base[i]);
    double rate = rules.learningRate(round, rounds);
    rules.optimizer().step(base, update, state, base.length, rate, values);
    return layout.withTrainableValues(trained, values);
  }
}
