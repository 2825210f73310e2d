package io.tributary.common.program;

import io.tributary.common.head.NoisyHeadSolver;
import io.tributary.common.job.JobSpec;

/**
 * Which steps of a job with a noisy head are exchanges. It follows from the job alone, so a site
 * knows every step's cost before the first. Any rounds of adapters lie before the calibration.
 */
public record NoisySchedule(int exchanges, int adapterRounds) {
  /** The census costs as much as so many other exchanges. */
  public static final int CENSUS_UNITS = NoisyHeadSolver.CENSUS_UNITS;

  private static final int EXCHANGES = 32;

  /** The rounds of a head-only job share its exchanges. */
  public static NoisySchedule of(JobSpec job) {
    return Exchanges.areAllOf(job)
        ? new NoisySchedule(Math.max(EXCHANGES, job.rounds()), 0)
        : new NoisySchedule(EXCHANGES, job.rounds());
  }

  /** Returns the sequence of the last step. */
  public int length() {
    return exchanges + adapterRounds;
  }

  private int beforeAdapters() {
    return exchanges - NoisyHeadSolver.CALIBRATION.size();
  }

  /** Returns how many of the first steps train adapters. */
  public int adapterRoundsIn(int steps) {
    return Math.max(0, Math.min(adapterRounds, steps - beforeAdapters()));
  }

  /** Returns the cost of the exchanges among the first steps. */
  public int unitsIn(int steps) {
    return steps <= 0 ? 0 : CENSUS_UNITS - 1 + steps - adapterRoundsIn(steps);
  }

  /** Returns the cost of an exchange, or 0 for a round of adapters. */
  public int unitsOf(int sequence) {
    return unitsIn(sequence) - unitsIn(sequence - 1);
  }

  /** Whether a step is the first exchange with its encoder. */
  public boolean encodes(int sequence) {
    return unitsOf(sequence) > 0 && unitsOf(sequence - 1) == 0;
  }

  /**
   * Returns a step's place in a job of so many rounds. Every exchange after the census has the kind
   * of a gradient here.
   */
  public Stage stage(int sequence, int rounds) {
    Stage.Kind kind = sequence == 1 ? Stage.Kind.CENSUS : Stage.Kind.GRADIENT;
    if (sequence > length()) {
      return Stage.training(rounds + 1);
    } else if (adapterRounds == 0) {
      long done = ((long) sequence * rounds - 1) / exchanges;
      return new Stage(kind, (int) done + 1, sequence - (int) (done * exchanges / rounds));
    }
    int round = adapterRoundsIn(sequence);
    return unitsOf(sequence) == 0
        ? new Stage(Stage.Kind.TUNING, round, 0)
        : new Stage(kind, round, round == 0 ? sequence : sequence - beforeAdapters() - round);
  }

  /** Returns how many models may have been evaluated before a step. */
  public int evaluationsBefore(int sequence, int rounds) {
    return stage(sequence, rounds).round() + (adapterRounds > 0 ? 1 : 0);
  }
}
