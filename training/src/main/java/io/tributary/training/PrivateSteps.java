package io.tributary.training;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.config.Kinds;
import io.tributary.common.head.ClippedSums;
import io.tributary.common.head.HeadRecord;
import io.tributary.common.head.HeadShape;
import io.tributary.common.head.LastLayer;
import io.tributary.common.head.Standardization;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.PrivateScore;
import io.tributary.common.privacy.NoisySum;
import io.tributary.common.privacy.SecretStream;
import io.tributary.common.program.Exchanges;
import io.tributary.common.program.NoisyHeadProgram;
import io.tributary.common.program.Payload;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Stage;
import io.tributary.common.spill.LoopCheckpoint;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/**
 * One private task: training, sums for a head, or evaluation under a key of its own. All that it
 * returns has its noise. docs/reference/privacy.md has the formulas.
 *
 * <p>A record that cannot be computed counts as nothing, because a task that failed on its account
 * would betray it. So that a full device does not turn a task into pure noise, the task fails by
 * {@link RecordModel#trial} instead: before the first record, after the last, and in between at
 * moments that follow from the job and the number of records alone.
 */
public final class PrivateSteps {
  /** Units of a noisy sum of losses in one nat. */
  public static final double LOSS_UNITS = 1 << 10;

  /**
   * The score then takes a fifth of its cost. The pairs have half its noise, and take the rest. It
   * is a little over √5, because both pairs are rounded.
   */
  public static final double NOISE_BESIDE_PAIRS = 2.24;

  private static final double KAPPA_OF_ANSWERS = 1;
  private static final double KAPPA_OF_LANGUAGE = 0.01;

  /** A trial costs as much as a few dozen short texts. */
  private static final int RECORDS_PER_TRIAL = 512;

  private static final int ROWS_AHEAD = 32;

  /** The most places at which a joint step can be cancelled. */
  private static final int PARTS_OF_A_SUM = 16;

  private final JobSpec job;
  private final RecordModel model;
  private final int[][] records;
  private final SecretStream noise;
  private final SecretStream sample;
  private final SecretStream inner;
  private final BiConsumer<Integer, RuntimeException> failures;

  /** Draws a new sample. */
  public PrivateSteps(
      JobSpec job,
      RecordModel model,
      int[][] records,
      BiConsumer<Integer, RuntimeException> failures) {
    this(job, model, records, newKey(), failures);
  }

  /**
   * Draws the key of the task's noise, which is never saved.
   *
   * @param records the rows of each
   * @param sampleKey decides which records are drawn; at most one result may leave under it
   * @param failures hears of a row whose computation has thrown; the task goes on
   */
  public PrivateSteps(
      JobSpec job,
      RecordModel model,
      int[][] records,
      byte[] sampleKey,
      BiConsumer<Integer, RuntimeException> failures) {
    this.job = job;
    this.model = model;
    this.records = records;
    this.failures = failures;
    this.sample = new SecretStream(sampleKey);
    this.inner = new SecretStream(sampleKey);
    byte[] key = newKey();
    this.noise = new SecretStream(key);
    Arrays.fill(key, (byte) 0);
  }

  public static byte[] newKey() {
    byte[] key = new byte[SecretStream.KEY_BYTES];
    new SecureRandom().nextBytes(key);
    return key;
  }

  /**
   * Trains; returns the new trainable values less the old ones.
   *
   * @param progress is told how many steps are done; may leave by exception
   */
  public float[] train(double learningRate, double sigma, LongConsumer progress) {
    Layout layout = model.layout();
    float[] parameters = model.parameters();
    float[] start = parameters.clone();
    float[] gradient = new float[parameters.length];
    LocalTraining local = Kinds.with(job.local(), "gradient-clipping-norm", Double.MAX_VALUE);
    ParameterUpdate update = new ParameterUpdate(layout, local, learningRate, start);
    NoisySum sum = newSum(sigma);
    List<TensorSpec> trained = layout.trainableTensors();
    double expected = Math.min(local.batchSize(), records.length);
    int stepsPerTrial = Math.max(1, RECORDS_PER_TRIAL / local.batchSize());
    // The steps after a restart get new noise.
    LoopCheckpoint checkpoint =
        new LoopCheckpoint(
            () -> List.of(local, learningRate, sigma, Arrays.deepHashCode(records)),
            fields -> {
              fields.floats(parameters);
              update.store(fields);
            });
    int done = checkpoint.resume();
    if (done > 0) {
      model.reload();
    }
    for (long step = done; step < local.steps(); step++) {
      if (step == done || step % stepsPerTrial == 0) {
        model.trial(true);
      }
      for (int place : sample.at(step << 32).batch(records.length, local.batchSize())) {
        offer(step, place, sum);
      }
      model.flush(sum);
      int at = 0;
      for (TensorSpec tensor : trained) {
        for (int i = (int) tensor.offset(), end = (int) tensor.end(); i < end; i++) {
          gradient[i] = (float) (sum.take(at++, noise) / expected);
        }
      }
      update.apply(parameters, gradient);
      model.reload();
      checkpoint.reached((int) step + 1, Integer.MAX_VALUE);
      progress.accept(step + 1);
    }
    checkpoint.delete();
    model.trial(true);
    // An update has zeros in the place of a frozen head.
    return (RoundProgram.of(job).sends(Payload.NOISY_HEAD_SUMS) ? job.updateLayout() : layout)
        .trainableDelta(start, parameters);
  }

  /**
   * Returns the sum of one sample's clipped gradients with its noise, in whole units.
   *
   * @param progress is told how many records are behind it, at places that do not depend on the
   *     sample
   */
  public long[] gradientSum(double rate, double sigma, LongConsumer progress) {
    NoisySum sum = newSum(sigma);
    int part = Math.max(records.length / PARTS_OF_A_SUM, (int) Math.ceil(ROWS_AHEAD / rate));
    model.trial(true);
    for (int place = 0; place < records.length; place++) {
      if (place > 0 && place % part == 0) {
        model.flush(sum);
        progress.accept(place);
      }
      if (sample.draws(rate)) {
        offer(0, place, sum);
      }
    }
    model.flush(sum);
    model.trial(true);
    progress.accept(records.length);
    return IntStream.range(0, model.layout().trainableCount())
        .mapToLong(at -> sum.takeWhole(at, noise))
        .toArray();
  }

  private NoisySum newSum(double sigma) {
    return new NoisySum(
        model.layout().trainableCount(),
        PrivateScore.isLanguage(job) ? KAPPA_OF_LANGUAGE : KAPPA_OF_ANSWERS,
        sigma);
  }

  private void offer(long step, int place, NoisySum sum) {
    SecretStream own = inner.at((step << 32) + 1 + place);
    int row = records[place][records[place].length == 1 ? 0 : own.nextInt(records[place].length)];
    try {
      model.offerGradient(row, own, sum);
    } catch (RuntimeException e) {
      failures.accept(row, e);
    }
  }

  /**
   * Answers one exchange of a noisy head. In the census, the public references follow the sums.
   *
   * @param encodes whether the vectors are new, so that trials are worth their time
   * @param progress is told how many records are done; may leave by exception
   */
  public double[] headSums(Stage stage, boolean encodes, double sigma, LongConsumer progress) {
    LastLayer layer = Exchanges.layer(job);
    HeadShape shape = layer.shape();
    double[] references = stage.isCensus() ? model.references(job) : new double[0];
    ClippedSums sums =
        new ClippedSums(
            shape,
            job.objective() == Objective.TOKEN_CLASSIFICATION,
            stage.query(),
            layer.read(model.parameters()),
            stage.isCensus()
                ? new Standardization(shape, new float[shape.width()], references[0])
                : Standardization.of(shape, stage.standardization()));
    for (int place = 0; place < records.length; place++) {
      if (encodes && place % RECORDS_PER_TRIAL == 0) {
        model.trial(false);
      }
      lookAhead(place);
      sums.add(HeadRecord.join(IntStream.of(records[place]).mapToObj(this::headInputs).toList()));
      progress.accept(place + 1L);
    }
    if (encodes) {
      model.trial(false);
    }
    sums.shrink((double) new NoisyHeadProgram(job).upload().maxRecords() / records.length);
    return DoubleStream.concat(
            Arrays.stream(sums.withNoise(sigma, noise)), Arrays.stream(references))
        .toArray();
  }

  private void lookAhead(int place) {
    model.expect(
        Arrays.stream(records, place, records.length)
            .flatMapToInt(IntStream::of)
            .limit(ROWS_AHEAD));
  }

  private HeadRecord headInputs(int row) {
    try {
      return model.headInputs(row);
    } catch (RuntimeException e) {
      failures.accept(row, e);
      return HeadRecord.EMPTY;
    }
  }

  /**
   * Evaluates; returns the sum of the records' losses in {@link #LOSS_UNITS}, which noise may make
   * negative.
   *
   * @param progress is told how many records are done; may leave by exception
   */
  public long evaluate(double sigma, LongConsumer progress) {
    return evaluate(sigma, 0, progress)[0];
  }

  /**
   * The same, followed by the sum of their {@link PrivateScore}s in those units. Without noise for
   * it, that is 0. For a rare class, the two {@link RankedPairs} follow, and share the score's
   * cost.
   */
  public long[] evaluate(double sigma, double scoreSigma, LongConsumer progress) {
    PrivateScore score = PrivateScore.of(job);
    AtomicLong scores = new AtomicLong();
    double most = PrivateScore.maxLoss(job);
    AtomicLong sum = new AtomicLong();
    LoopCheckpoint checkpoint =
        new LoopCheckpoint(
            () -> List.of(Arrays.deepHashCode(records)),
            fields -> {
              sum.set(fields.whole(sum.get()));
              scores.set(fields.whole(scores.get()));
            });
    for (int place = checkpoint.resume(); place < records.length; place++) {
      if (place % RECORDS_PER_TRIAL == 0) {
        model.trial(false);
      }
      lookAhead(place);
      SecretStream own = inner.at(1L + place);
      double total = 0;
      double shares = 0;
      for (int row : records[place]) {
        double loss = Double.NaN;
        try {
          loss = model.loss(row, own);
        } catch (RuntimeException e) {
          failures.accept(row, e);
        }
        total += Double.isFinite(loss) ? Math.max(0, loss) : most;
        shares += score.share(loss, model.lastAccuracy(), most);
      }
      scores.addAndGet((long) Math.rint(LOSS_UNITS * shares / records[place].length));
      sum.addAndGet((long) Math.rint(LOSS_UNITS * Math.min(total / records[place].length, most)));
      checkpoint.reached(place + 1, Integer.MAX_VALUE);
      progress.accept(place + 1L);
    }
    checkpoint.delete();
    model.trial(false);
    long loss = sum.get() + noise.gaussian(lossSpread(job, sigma));
    if (scoreSigma == 0 || !model.ranks()) {
      return new long[] {loss, scoreSigma > 0 ? withNoise(scores.get(), scoreSigma) : 0};
    }
    RankedPairs pairs = RankedPairs.of(records, this::ranked);
    double ofScore = scoreSigma * NOISE_BESIDE_PAIRS;
    return new long[] {
      loss,
      withNoise(scores.get(), ofScore),
      withNoise((long) Math.rint(LOSS_UNITS * pairs.right()), ofScore / 2),
      withNoise((long) Math.rint(LOSS_UNITS * pairs.wrong()), ofScore / 2)
    };
  }

  private RankedPairs.Row ranked(int row) {
    double loss = Double.NaN;
    try {
      loss = model.loss(row, inner.at(0));
    } catch (RuntimeException e) {
      failures.accept(row, e);
    }
    return new RankedPairs.Row(
        Double.isFinite(loss) ? model.lastProbability() : Double.NaN, model.lastIsPositive());
  }

  private long withNoise(long units, double sigma) {
    return units + noise.gaussian((long) Math.ceil(sigma * (LOSS_UNITS + 1)));
  }

  /** The parameter of an evaluation's discrete Gaussian. */
  public static long lossSpread(JobSpec job, double sigma) {
    return (long) Math.ceil(sigma * (LOSS_UNITS * PrivateScore.maxLoss(job) + 1));
  }
}
