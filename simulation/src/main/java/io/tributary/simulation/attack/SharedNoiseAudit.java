package io.tributary.simulation.attack;

import io.tributary.common.config.Kinds;
import io.tributary.common.head.ClippedSums;
import io.tributary.common.head.HeadRecord;
import io.tributary.common.head.HeadShape;
import io.tributary.common.head.NoisyHeadSums;
import io.tributary.common.head.NoisyQuery;
import io.tributary.common.head.NoisyUpload;
import io.tributary.common.head.Standardization;
import io.tributary.common.job.JobSpec;
import io.tributary.common.privacy.SecretStream;
import io.tributary.common.program.JobNoise;
import io.tributary.common.program.NoisyHeadProgram;
import io.tributary.common.program.NoisySchedule;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntToDoubleFunction;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The {@link EpsilonAudit} of the epsilon with trust. One site has the canaries, each in a value of
 * its own, and the others add only their noise. The audit guesses from each integer that the
 * coordinator opens.
 */
@NullMarked
public final class SharedNoiseAudit {
  static final HeadShape SHAPE =
      new HeadShape(HeadShape.Loss.SQUARED, EpsilonAudit.CANARIES, 1, true);
  private static final float SIZE = 1e6f;

  /** Long and fine enough to change every integer in which a value is sent. */
  private static final double PROBE = 0x1p30 / 3;

  private final JobSpec job;
  private final NoisyUpload upload;
  private final boolean[] in = new boolean[EpsilonAudit.CANARIES];
  private final SecretStream secret;

  public SharedNoiseAudit(JobSpec job, RandomGenerator random) {
    this(job, Kinds.with(new NoisyHeadProgram(job).upload(), "shape", SHAPE), random);
  }

  /** Tests plant a faulty form of upload. */
  SharedNoiseAudit(JobSpec job, NoisyUpload upload, RandomGenerator random) {
    this.job = job;
    this.upload = upload;
    for (int canary = 0; canary < in.length; canary++) {
      in[canary] = random.nextBoolean();
    }
    byte[] key = new byte[SecretStream.KEY_BYTES];
    random.nextBytes(key);
    this.secret = new SecretStream(key);
  }

  /**
   * Runs all exchanges, with the share of the noise that each site adds unless another is given.
   */
  public EpsilonAudit.Result run(@Nullable Double noise, LongConsumer progress) {
    JobNoise planned = new JobNoise(job);
    double share = noise != null ? noise : planned.ownSigma(planned.sigma());
    int exchanges = NoisySchedule.of(job).exchanges();
    ClippedSums canaries = sums(in);
    ClippedSums nothing = sums(new boolean[0]);
    double ofKnownRecords = worstOffset();
    long[] opened = new long[upload.count(false)];
    for (int done = 0; done < exchanges; done++) {
      double sigma = done == 0 ? share / Math.sqrt(NoisySchedule.CENSUS_UNITS) : share;
      for (int site = 0; site < planned.sharers(); site++) {
        double offset = site == 0 ? ofKnownRecords : 0;
        double[] noisy = (site == 0 ? canaries : nothing).withNoise(sigma, secret);
        long[] sent = sent(i -> noisy[i] + offset);
        Arrays.setAll(opened, i -> opened[i] + sent[i]);
      }
      progress.accept(done + 1L);
    }
    return HeadAudit.result(job, share, planned.sharers(), mostRight(opened));
  }

  private static ClippedSums sums(boolean[] canaries) {
    ClippedSums sums =
        new ClippedSums(
            SHAPE,
            false,
            NoisyQuery.GRADIENT,
            new float[SHAPE.size()],
            new Standardization(SHAPE, new float[SHAPE.width()], 1));
    for (int canary = 0; canary < canaries.length; canary++) {
      if (canaries[canary]) {
        float[] vector = new float[SHAPE.width()];
        vector[canary] = SIZE;
        sums.add(new HeadRecord(List.of(vector), List.of(new float[] {-SIZE}), 1, 1));
      }
    }
    return sums;
  }

  private long[] sent(IntToDoubleFunction value) {
    double[] values = IntStream.range(0, ClippedSums.length(SHAPE)).mapToDouble(value).toArray();
    return upload.values(
        NoisyHeadSums.of(SHAPE, NoisyQuery.GRADIENT, values, in.length, 1, new double[] {1, 1}));
  }

  /**
   * Returns a sum of the site's other records at which a canary causes a carry, if there is one.
   */
  private double worstOffset() {
    return DoubleStream.iterate(1, power -> power < PROBE, power -> 2 * power)
        .map(power -> power - 0.5)
        .filter(offset -> !Arrays.equals(changeAt(offset), changeAt(0)))
        .findFirst()
        .orElse(0);
  }

  private long[] changeAt(double offset) {
    long[] without = sent(i -> offset);
    long[] with = sent(i -> offset + 1);
    return IntStream.range(0, with.length).mapToLong(i -> with[i] - without[i]).toArray();
  }

  /**
   * Guesses from the first integer that each canary can change, then from the second, and so on.
   */
  private int mostRight(long[] opened) {
    long[] zeros = sent(i -> 0);
    List<int[]> places =
        IntStream.range(0, in.length)
            .mapToObj(canary -> sent(i -> i == canary ? PROBE : 0))
            .map(sent -> IntStream.range(0, sent.length).filter(i -> sent[i] != zeros[i]).toArray())
            .toList();
    return IntStream.range(0, places.get(0).length)
        .mapToObj(part -> places.stream().mapToDouble(own -> (double) opened[own[part]]).toArray())
        .mapToInt(scores -> EpsilonAudit.right(scores, in))
        .max()
        .orElseThrow();
  }
}
