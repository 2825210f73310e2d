package io.tributary.simulation.attack;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.head.ClippedSums;
import io.tributary.common.head.HeadRecord;
import io.tributary.common.head.HeadShape;
import io.tributary.common.head.NoisyQuery;
import io.tributary.common.head.Standardization;
import io.tributary.common.job.JobSpec;
import io.tributary.common.privacy.Accountant;
import io.tributary.common.privacy.SecretStream;
import io.tributary.common.program.JobNoise;
import io.tributary.common.program.NoisySchedule;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The {@link EpsilonAudit} of a noisy head. Each canary is a person with several huge vectors, and
 * goes through a site's clipping and noise in every exchange.
 */
@NullMarked
public final class HeadAudit {
  /** Wider canaries only take longer: these already disturb each other less than the noise. */
  private static final int MAX_WIDTH = 4_096;

  private static final int ROWS = 8;
  private static final float SIZE = 1e6f;

  /** What is audited; tests put defects in. */
  interface Exchange {
    double[] release(ClippedSums sums, List<HeadRecord> records, double sigma, SecretStream noise);
  }

  private final JobSpec job;
  private final HeadShape shape;
  private final float[][] vectors;
  private final boolean[] in = new boolean[EpsilonAudit.CANARIES];
  private final SecretStream secret;

  public HeadAudit(JobSpec job, int values, RandomGenerator random) {
    this.job = job;
    this.shape = new HeadShape(HeadShape.Loss.SQUARED, Math.min(values, MAX_WIDTH), 1, true);
    this.vectors = new float[in.length][shape.width()];
    for (int canary = 0; canary < in.length; canary++) {
      in[canary] = random.nextBoolean();
      for (int i = 0; i < shape.width(); i++) {
        vectors[canary][i] = random.nextBoolean() ? SIZE : -SIZE;
      }
    }
    byte[] key = new byte[SecretStream.KEY_BYTES];
    random.nextBytes(key);
    this.secret = new SecretStream(key);
  }

  /** Runs all exchanges, with the noise that one site adds unless another is given. */
  public EpsilonAudit.Result run(@Nullable Double noise, LongConsumer progress) {
    return run(
        noise,
        progress,
        (sums, records, sigma, stream) -> {
          records.forEach(sums::add);
          return sums.withNoise(sigma, stream);
        });
  }

  EpsilonAudit.Result run(@Nullable Double noise, LongConsumer progress, Exchange exchange) {
    JobNoise planned = new JobNoise(job);
    double sigma = noise != null ? noise : planned.ownSigma(planned.sigma());
    if (!(sigma <= Accountant.MAX_NOISE)) {
      throw UserErrorException.usage("so much noise cannot be drawn: raise privacy.epsilon");
    }
    List<HeadRecord> records =
        IntStream.range(0, in.length)
            .filter(canary -> in[canary])
            .mapToObj(canary ->
                new HeadRecord(
                    Collections.nCopies(ROWS, vectors[canary]),
                    Collections.nCopies(ROWS, new float[] {-SIZE}),
                    ROWS,
                    1))
            .toList();
    int exchanges = NoisySchedule.of(job).exchanges();
    double[] total = new double[shape.width()];
    for (int done = 0; done < exchanges; done++) {
      ClippedSums sums =
          new ClippedSums(
              shape,
              false,
              done == 0 ? NoisyQuery.CENSUS : NoisyQuery.GRADIENT,
              new float[shape.size()],
              new Standardization(shape, new float[shape.width()], 1));
      double[] released =
          exchange.release(
              sums,
              records,
              done == 0 ? sigma / Math.sqrt(NoisySchedule.CENSUS_UNITS) : sigma,
              secret);
      Arrays.setAll(total, i -> total[i] + released[i]);
      progress.accept(done + 1L);
    }
    int right =
        EpsilonAudit.right(
            Arrays.stream(vectors)
                .mapToDouble(vector ->
                    IntStream.range(0, total.length).mapToDouble(i -> vector[i] * total[i]).sum())
                .toArray(),
            in);
    return result(job, sigma, 1, right);
  }

  /** Compares the guesses with what the accountant allows, if so many sites each add this noise. */
  static EpsilonAudit.Result result(JobSpec job, double sigma, int sites, int right) {
    double delta = Math.min(EpsilonAudit.MOST_DELTA, job.privacy().delta());
    int guesses = EpsilonAudit.GUESSES;
    return new EpsilonAudit.Result(
        sigma,
        1,
        NoisySchedule.of(job).exchanges(),
        delta,
        Accountant.epsilon(order -> new JobNoise(job).cost(sigma, order) / sites, delta),
        right,
        right,
        EpsilonAudit.bound(guesses, right, delta),
        EpsilonAudit.bound(guesses, guesses, delta));
  }
}
