package io.tributary.training;

import io.tributary.common.head.HeadRecord;
import io.tributary.common.job.JobSpec;
import io.tributary.common.privacy.NoisySum;
import io.tributary.common.tensor.Layout;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * A model that computes one row or text of a site at a time, for {@link PrivateSteps}. What it
 * makes of a row follows from that row, the parameters and the given randomness alone. A row that
 * it cannot use adds nothing, and has the loss NaN; it may also throw before it has added anything.
 * Confined to one thread.
 */
public interface RecordModel {
  /** Of {@link #parameters}; its trainable tensors are the job's. */
  Layout layout();

  /** The flat vector that it computes with, its own; the caller changes it between steps. */
  float[] parameters();

  /** The parameters have changed. */
  default void reload() {}

  /** Clips a row's gradient, and adds it. */
  void addGradient(int row, RandomGenerator random, NoisySum sum);

  /**
   * As {@link #addGradient}, but it may put the work off until {@link #flush}. The randomness is
   * used now.
   */
  default void offerGradient(int row, RandomGenerator random, NoisySum sum) {
    addGradient(row, random, sum);
  }

  /** Adds what has been put off. */
  default void flush(NoisySum sum) {}

  /**
   * Computes an invented record that needs as much memory as any, and throws if that fails. It
   * reads no record and adds nothing, so a task may fail by it without telling anything of the
   * data.
   *
   * @param trains whether its gradient is computed, and not only its loss
   */
  default void trial(boolean trains) {}

  /** The mean loss of a row's predictions. */
  double loss(int row, RandomGenerator random);

  /**
   * The share of right answers in the row whose {@link #loss} was asked last, if it has classes.
   */
  default double lastAccuracy() {
    return Double.NaN;
  }

  /** The probability of the second of two classes in that row, if the model {@link #ranks}. */
  default double lastProbability() {
    return Double.NaN;
  }

  /** Whether that row has the second class. */
  default boolean lastIsPositive() {
    return false;
  }

  /** Whether one of two classes is so rare that accuracy says little. It reads no record. */
  default boolean ranks() {
    return false;
  }

  /** What a noisy head reads of a row. */
  default HeadRecord headInputs(int row) {
    throw new UnsupportedOperationException("this model has no head to fit");
  }

  /** What a noisy head's census learns without any record: see {@link ReferenceVectors}. */
  default double[] references(JobSpec job) {
    throw new UnsupportedOperationException("this model has no head to fit");
  }

  /** Names the rows that are read next, which it may encode together. That changes no result. */
  default void expect(IntStream rows) {}
}
