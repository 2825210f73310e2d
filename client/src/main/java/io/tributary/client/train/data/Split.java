package io.tributary.client.train.data;

import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ScheduleRules;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.TableConfig;
import io.tributary.common.program.PooledState;
import io.tributary.common.program.Trait;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.runtime.Derived;
import io.tributary.common.stated.TunedDefaults;
import io.tributary.training.Evaluation;
import io.tributary.training.TrainingEngine;
import io.tributary.training.TrainingProgress;
import io.tributary.training.TrainingResult;
import io.tributary.training.examples.ContinuedExamples;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.RareTokens;
import io.tributary.training.examples.UnitedExamples;
import io.tributary.training.frozen.HeadVectors;
import io.tributary.training.frozen.OwnClasses;
import io.tributary.training.pretrained.BaseTokenizers;
import io.tributary.training.table.ScaledRows;
import io.tributary.training.table.TableEngine;
import io.tributary.training.table.TableSums;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.IntToLongFunction;

/** A training set and a validation set, in the form that one of the two engines reads. */
public sealed interface Split {
  int trainingCount();

  /** Returns the outputs of the job's classifier that some training record has. */
  BitSet trainingClasses(JobSpec job);

  /** Counts the examples, steps and predictions of a task, or refuses if there are too few. */
  LocalPlan plan(JobSpec job);

  /** Converts, once for all rounds, the records that such a round reads twice or more. */
  default Split readyFor(LocalTraining local) {
    return this;
  }

  /** Trains one round without DP-SGD, with these settings in place of the job's. */
  TrainingResult train(
      TrainingEngine engine,
      TrainingTask task,
      LocalTraining local,
      TrainingProgress progress,
      Runnable checkNotCancelled);

  /** Evaluates weights on the validation set. */
  Evaluation evaluate(
      TrainingEngine engine,
      JobSpec job,
      float[] weights,
      BiConsumer<Long, Long> progress,
      Runnable checkNotCancelled);

  /**
   * Returns the exact sums of one exchange of a job that solves its head.
   *
   * @param leastCell the fewest persons of a table in any sum
   * @param progress is told how many records are done, and of how many
   */
  long[] headSums(
      TrainingEngine engine,
      JobSpec job,
      float[] weights,
      boolean census,
      int leastCell,
      BiConsumer<Long, Long> progress);

  /** Returns a number that changes if the records of the sums do. */
  long fingerprint(JobSpec job);

  /** Appends another site's split for the same job. */
  Split plus(Split other);

  /** Pools sites by halves, so that a record among thousands of sites is found in few calls. */
  static Split pooled(List<Split> sites) {
    int half = sites.size() / 2;
    return half == 0
        ? sites.get(0)
        : pooled(sites.subList(0, half)).plus(pooled(sites.subList(half, sites.size())));
  }

  private static LocalPlan planOf(JobSpec job, int count, long predicted) {
    if (count < 1 || predicted < 1) {
      throw new TaskRefusedException(
          "this site's text is too short to train on one part and evaluate on another");
    }
    try {
      int steps = TrainingEngine.stepCount(count, TunedDefaults.atSite(job, count));
      return new LocalPlan(count, steps, predicted);
    } catch (IllegalArgumentException e) {
      throw new TaskRefusedException(e.getMessage(), e);
    } catch (ArithmeticException e) {
      throw new TaskRefusedException("a task would take more than 2147483647 steps here", e);
    }
  }

  /**
   * Rows of numbers or of pixels.
   *
   * @param scaled the job's model with the scaling of the first site
   * @param persons the person of each training row
   * @param coarsened what {@link #coarse} has made of these rows, which all exchanges of a job need
   */
  record OfRows(
      TableConfig scaled,
      ScaledRows training,
      ScaledRows heldOut,
      IntToLongFunction persons,
      Map<List<Integer>, CoarseRows> coarsened)
      implements Split {
    public OfRows(
        TableConfig scaled, ScaledRows training, ScaledRows heldOut, IntToLongFunction persons) {
      this(scaled, training, heldOut, persons, new ConcurrentHashMap<>());
    }

    /** Takes each row as a person. */
    public OfRows(TableConfig scaled, ScaledRows training, ScaledRows heldOut) {
      this(scaled, training, heldOut, row -> row + 1L);
    }

    @Override
    public int trainingCount() {
      return training.count();
    }

    @Override
    public BitSet trainingClasses(JobSpec job) {
      BitSet found = new BitSet();
      float[] row = new float[scaled.inputs() + 1];
      for (int i = 0;
          i < training.count() && found.cardinality() < job.data().classNames().size();
          i++) {
        training.source().read(i, row);
        found.set((int) row[row.length - 1]);
      }
      return found;
    }

    /** A job may evaluate on all rows of a table, or on none. */
    @Override
    public LocalPlan plan(JobSpec job) {
      return planOf(
          job, Math.max(1, training.count()), job.data().heldOutShare() == 0 ? 1 : heldOut.count());
    }

    @Override
    public OfRows readyFor(LocalTraining local) {
      long read = (long) TrainingEngine.stepCount(training.count(), local) * local.batchSize();
      return read >= 2L * training.count()
          ? new OfRows(scaled, training.assembled(scaled.inputs() + 1), heldOut, persons)
          : this;
    }

    @Override
    public TrainingResult train(
        TrainingEngine engine,
        TrainingTask task,
        LocalTraining local,
        TrainingProgress progress,
        Runnable checkNotCancelled) {
      try (TableEngine own =
          TableEngine.of(engine, (TableConfig) task.job().modelConfig(), task.weights())) {
        return own.correctedBy(task.correction())
            .train(training, local, task.learningRate(), task.batchSeed(), progress);
      }
    }

    @Override
    public Evaluation evaluate(
        TrainingEngine engine,
        JobSpec job,
        float[] weights,
        BiConsumer<Long, Long> progress,
        Runnable checkNotCancelled) {
      try (TableEngine own = TableEngine.of(engine, (TableConfig) job.modelConfig(), weights)) {
        return own.evaluate(heldOut, done -> progress.accept(done, (long) heldOut.count()));
      }
    }

    @Override
    public long[] headSums(
        TrainingEngine engine,
        JobSpec job,
        float[] weights,
        boolean census,
        int leastCell,
        BiConsumer<Long, Long> progress) {
      CoarseRows coarse = coarse(job, leastCell);
      ScaledRows rows = coarse.rows();
      long total = (long) rows.count() + heldOut.count();
      return new TableSums(scaled, job.local().classWeights())
          .exact(
              weights,
              rows,
              coarse.smallClasses(),
              heldOut,
              census,
              done -> progress.accept(done, total))
          .words();
    }

    /** Returns the training rows as they may enter exact sums, or refuses if too few are left. */
    public CoarseRows coarse(JobSpec job, int leastCell) {
      // Only the exchanges show what is small in the totals.
      int pooled = Trait.POOLED_CELLS.holdsFor(job) ? PooledState.cells(job) : 0;
      CoarseRows coarse =
          coarsened.computeIfAbsent(
              List.of(leastCell, pooled),
              _ ->
                  new CoarseRows(
                      scaled, training, persons, leastCell, Collections.nCopies(pooled, true)));
      Optional<String> refusal = coarse.refusal();
      if (refusal.isPresent()) {
        throw new TaskRefusedException(refusal.get(), Outlook.TOO_FEW_ROWS.cause(null));
      }
      return coarse;
    }

    /** Hashes the rows on both sides, in any order. */
    @Override
    public long fingerprint(JobSpec job) {
      ScaledRows all = training.plus(heldOut);
      float[] row = new float[scaled.inputs() + 1];
      long sum = 0;
      for (int i = 0; i < all.count(); i++) {
        all.source().read(i, row);
        sum += RowData.hash(i < training.count() ? 1 : 2, row);
      }
      return sum;
    }

    @Override
    public Split plus(Split other) {
      OfRows rows = (OfRows) other;
      return new OfRows(scaled, training.plus(rows.training), heldOut.plus(rows.heldOut));
    }
  }

  /**
   * Sequences of tokens or of patches.
   *
   * @param records of the training set, by which a schedule finds the rare tokens
   */
  record OfSequences(ExampleSource examples, RareTokens.Records records) implements Split {
    private static final Derived<RareTokens> RARE_TOKENS = new Derived<>();

    /** For a job without a schedule. */
    public OfSequences(ExampleSource examples) {
      this(examples, action -> {});
    }

    @Override
    public int trainingCount() {
      return examples.trainingCount();
    }

    @Override
    public LocalPlan plan(JobSpec job) {
      return planOf(
          job, job.data().heldOutShare() == 1 ? 1 : trainingCount(), examples.heldOutTargets());
    }

    @Override
    public TrainingResult train(
        TrainingEngine engine,
        TrainingTask task,
        LocalTraining local,
        TrainingProgress progress,
        Runnable checkNotCancelled) {
      return engine
          .use(task.job())
          .train(
              task.weights(),
              examplesOf(task, local),
              local,
              task.learningRate(),
              task.correction(),
              task.batchSeed(),
              progress,
              checkNotCancelled);
    }

    @Override
    public BitSet trainingClasses(JobSpec job) {
      return OwnClasses.among(job.model().textConfig(), examples.training(0, 0));
    }

    private ExampleSource examplesOf(TrainingTask task, LocalTraining local) {
      if (!TunedDefaults.spreadsPasses(task.job())) {
        return examples;
      }
      long count = TrainingEngine.examplesRead(trainingCount(), local);
      return new ContinuedExamples(
          withRareTokensLimited(task.job(), count * task.job().rounds()),
          TrainingTask.seed(task.job(), task.site(), 0),
          (task.round() - 1) * count,
          count);
    }

    private ExampleSource withRareTokensLimited(JobSpec job, long read) {
      ScheduleRules schedule = job.schedule();
      if (schedule == null || read / trainingCount() <= schedule.rareTokenPasses()) {
        return examples;
      }
      BaseModel base = job.model().base();
      return RARE_TOKENS
          .get(
              examples, base.digest(), () -> new RareTokens(records, BaseTokenizers.spelling(base)))
          .limitedIn(examples, read / trainingCount(), schedule.rareTokenPasses());
    }

    @Override
    public Evaluation evaluate(
        TrainingEngine engine,
        JobSpec job,
        float[] weights,
        BiConsumer<Long, Long> progress,
        Runnable checkNotCancelled) {
      long total = examples.heldOutTargets();
      return engine
          .use(job)
          .evaluate(weights, examples, done -> progress.accept(done, total), checkNotCancelled);
    }

    @Override
    public long[] headSums(
        TrainingEngine engine,
        JobSpec job,
        float[] weights,
        boolean census,
        int leastCell,
        BiConsumer<Long, Long> progress) {
      long total = (long) examples.trainingCount() + examples.heldOut().count();
      return engine
          .use(job)
          .headSums(weights, examples, census, done -> progress.accept(done, total));
    }

    @Override
    public long fingerprint(JobSpec job) {
      return HeadVectors.fingerprint(job.model().textConfig(), examples);
    }

    @Override
    public Split plus(Split other) {
      OfSequences second = (OfSequences) other;
      return new OfSequences(
          UnitedExamples.of(examples, second.examples),
          action -> {
            records.forEach(action);
            second.records.forEach((one, person) ->
                action.accept(one, CounterRandom.deriveSeed(person, trainingCount())));
          });
    }
  }
}
