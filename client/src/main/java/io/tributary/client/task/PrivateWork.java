package io.tributary.client.task;

import io.tributary.client.terms.PrivateTerms;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.TaskControl;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.program.JointSteps;
import io.tributary.common.program.NoisySchedule;
import io.tributary.common.program.Stage;
import io.tributary.training.PrivateSteps;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One computation on a site's protected records. All that it returns has its noise.
 *
 * @param stage null for an evaluation
 * @param scoreSigma the noise of an evaluation's score; 0 for no score
 */
@NullMarked
public record PrivateWork(int sequence, @Nullable Stage stage, double sigma, double scoreSigma) {
  private static final Logger LOG = LoggerFactory.getLogger(PrivateWork.class);
  private static final int NAMED_FAILURES = 5;

  /** The model of a simulated site, which may have a cluster do the work. */
  public interface Delegate extends PrivateData.Model {
    double[] run(PrivateWork work, PrivateTerms terms, float[] weights, TaskControl control);
  }

  double[] run(PrivateTerms terms, float[] weights, TaskControl control) {
    return terms.data().model() instanceof Delegate delegate
        ? delegate.run(this, terms, weights, control)
        : runHere(terms, weights, control);
  }

  /** Trains on the sample of this key. No coordinator can time a simulated site. */
  double[] train(PrivateTerms terms, float[] weights, byte[] sampleKey, TaskControl control) {
    if (terms.data().model() instanceof Delegate) {
      return run(terms, weights, control);
    }
    try (ClockedProgress clocked = new ClockedProgress(control)) {
      return runHere(terms, weights, sampleKey, clocked);
    }
  }

  /** Returns an update, a sum of gradients, a head's sums, or the sums of losses and scores. */
  public double[] runHere(PrivateTerms terms, float[] weights, TaskControl control) {
    return runHere(terms, weights, PrivateSteps.newKey(), control);
  }

  private double[] runHere(
      PrivateTerms terms, float[] weights, byte[] sampleKey, TaskControl control) {
    JobSpec job = terms.job();
    int[][] records = stage == null ? terms.split().heldOut() : terms.split().training();
    long total =
        trains() && job.method() != Method.JOINT_STEPS ? job.local().steps() : records.length;
    AtomicInteger failures = new AtomicInteger();
    BiConsumer<Integer, RuntimeException> failed =
        (row, failure) -> {
          if (failures.getAndIncrement() < NAMED_FAILURES) {
            LOG.warn(
                "job={} round={} row or text {} cannot be computed, and counts as nothing: {}",
                job.name(),
                sequence,
                row + 1,
                OneLine.of(failure));
          }
        };
    AtomicReference<double[]> result = new AtomicReference<>();
    terms
        .data()
        .model()
        .with(
            weights,
            model ->
                result.set(
                    compute(
                        terms,
                        new PrivateSteps(job, model, records, sampleKey, failed),
                        done -> control.progress(done, total))));
    return Objects.requireNonNull(result.get());
  }

  public boolean trains() {
    return stage != null && !stage.isExchange();
  }

  private double[] compute(PrivateTerms terms, PrivateSteps steps, LongConsumer progress) {
    JobSpec job = terms.job();
    if (stage == null) {
      return LongStream.of(steps.evaluate(sigma, scoreSigma, progress)).asDoubleStream().toArray();
    } else if (stage.isExchange()) {
      return steps.headSums(stage, NoisySchedule.of(job).encodes(sequence), sigma, progress);
    } else if (job.method() == Method.JOINT_STEPS) {
      double rate = JointSteps.drawnRate(job, terms.split().training().length);
      return LongStream.of(steps.gradientSum(rate, sigma, progress)).asDoubleStream().toArray();
    }
    float[] delta =
        steps.train(
            stage.retreat().slowed(job).local().learningRate(stage.round(), job.rounds()),
            sigma,
            progress);
    return IntStream.range(0, delta.length).mapToDouble(i -> delta[i]).toArray();
  }
}
