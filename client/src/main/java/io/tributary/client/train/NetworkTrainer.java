package io.tributary.client.train;

import io.tributary.client.data.Records;
import io.tributary.client.data.files.DataProblems;
import io.tributary.client.data.tables.NumericTable;
import io.tributary.common.config.ThreadsVariable;
import io.tributary.common.job.FixedSplit;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.tensor.Layout;
import io.tributary.training.TrainingDivergedException;
import io.tributary.training.TrainingResult;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.examples.RecordPersons;
import io.tributary.training.network.ExampleSplit;
import io.tributary.training.network.NetworkExamples;
import io.tributary.training.network.NetworkKind;
import io.tributary.training.network.NetworkProgram;
import io.tributary.training.network.NetworkTask;
import io.tributary.training.network.NumericExamples;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Trains a DL4J network or a SameDiff graph that a file on this site's disk describes, for jobs
 * that name that file by its digest.
 *
 * <p>Of the job's {@code local}, learning rate, batch size, and steps or epochs hold; optimizer,
 * decay and clipping are the network's own. A proximal term is refused: the network would not have
 * it. ND4J is loaded by the first task.
 */
public final class NetworkTrainer implements LocalTrainer {
  /** A site's examples as a job needs them. */
  @FunctionalInterface
  public interface JobExamples {
    /**
     * The examples.
     *
     * @throws IllegalArgumentException if they cannot serve the job; the message travels
     */
    NetworkExamples of(JobSpec job);
  }

  private final ProgramFile file;
  private final NetworkProgram program;
  private final JobExamples data;
  private final NumericTable table; // null for a user's own examples
  private final int threads;

  /**
   * Trains on whatever a user's own code gives, on {@code TRIBUTARY_THREADS} or all cores.
   *
   * @param file describes the network
   * @param examples such as {@code NetworkExamples.ofDataSets(() -> iterator)}
   */
  public NetworkTrainer(ProgramFile file, NetworkKind kind, NetworkExamples examples) {
    this(file, kind, job -> examples, null, ThreadsVariable.orAllCores());
  }

  /**
   * Trains on a table of numbers, its labels as the job's {@code data.classes} has them.
   *
   * @param threads of the maths library; another number gives other bits
   */
  public NetworkTrainer(ProgramFile file, NetworkKind kind, NumericTable table, int threads) {
    this(file, kind, job -> table.examples(job.data().classes()), table, threads);
  }

  private NetworkTrainer(
      ProgramFile file, NetworkKind kind, JobExamples data, NumericTable table, int threads) {
    this.table = table;
    this.threads = threads;
    this.file = file;
    this.program = new NetworkProgram(kind, file::bytes);
    this.data = data;
  }

  @Override
  public PrivateData records(JobSpec job) {
    requireProgram(job);
    file.requireUnchanged();
    try { // DL4J's name of the layer, and SameDiff's of the operation
      if (Pattern.compile("BatchNormalization|batchnorm|fused_batch_norm")
          .matcher(new String(file.bytes(), StandardCharsets.ISO_8859_1))
          .find()) {
        throw new TaskRefusedException(
            "the network has batch normalization, which mixes the records of a batch: take it out,"
                + " or use layer normalization");
      }
    } catch (IOException e) {
      throw new TaskRefusedException("the network's file cannot be read", e);
    }
    NetworkExamples examples = table == null ? data.of(job) : table.everyRow(job.data().classes());
    return new PrivateData(
        table == null
            ? new Records(
                IntStream.range(0, examples.count()).mapToLong(examples::contentHash).toArray(),
                false)
            : table.records(),
        List.of(),
        () ->
            Stream.of(
                    DataProblems.ofUnusable(
                        "rows",
                        examples.count(),
                        row ->
                            !(examples instanceof NumericExamples rows
                                && Float.isNaN(rows.answers(row)[0]))),
                    DataProblems.ofUnknownLabels(
                        table == null ? Map.of() : table.labelsBeside(job.data().classes())))
                .flatMap(List::stream)
                .toList(),
        (weights, work) -> {
          ComputeThreads.use(threads);
          new NetworkTask(program, job.modelConfig().layout(), examples).byRecord(weights, work);
        });
  }

  /** Hashes all rows of each person, whatever the job is; empty for a user's own examples. */
  public Optional<long[]> persons() {
    return Optional.ofNullable(table).map(NumericTable::hashesOfPersons);
  }

  private void requireProgram(JobSpec job) {
    if (!(job.modelConfig() instanceof ExternalConfig external)
        || !external.program().equals(file.digest())) {
      throw new TaskRefusedException(
          "this trainer computes the program " + file.digest() + " and no other model");
    }
  }

  @Override
  public LocalPlan plan(JobSpec job) {
    requireProgram(job);
    if (job.correctsExternally()) {
      throw new TaskRefusedException(
          "algorithm.name is %s but this site's network cannot correct its gradients: take a preset, model.network or a PyTorch trainer"
              .formatted(job.algorithmUsed().name()));
    }
    if (job.local().proximalMu() > 0) {
      throw new TaskRefusedException(
          ("local.proximal-mu is %s but this site's network trains without a proximal term: leave"
                  + " it out")
              .formatted(job.local().proximalMu()));
    }
    file.requireUnchanged();
    return with(
        job,
        (examples, split) ->
            new LocalPlan(split.training().length, steps(job, split), split.heldOut().length));
  }

  @Override
  public LocalUpdate train(TrainingTask task, TaskControl control) {
    JobSpec job = task.job();
    Layout layout = job.modelConfig().layout();
    return with(
        job,
        (examples, split) -> {
          ComputeThreads.use(threads);
          TrainingResult result =
              new NetworkTask(program, layout, examples)
                  .train(
                      task.weights(),
                      split,
                      job.local().batchSize(),
                      Math.toIntExact(steps(job, split)),
                      task.learningRate(),
                      task.batchSeed(),
                      (step, total, loss) -> control.progress(step, total),
                      control::checkNotCancelled);
          return new LocalUpdate(
              layout.trainableDelta(task.weights(), result.parameters()),
              result.examples(),
              Map.of(JobSpec.TRAINING_METRICS.get(0), result.meanLoss()));
        });
  }

  @Override
  public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
    return with(
        task.job(),
        (examples, split) -> {
          ComputeThreads.use(threads);
          long total = split.heldOut().length;
          double sum =
              new NetworkTask(program, task.job().modelConfig().layout(), examples)
                  .evaluate(
                      task.weights(),
                      split,
                      done -> control.progress(done, total),
                      control::checkNotCancelled);
          return new LocalEvaluation(sum, total);
        });
  }

  private interface Work<R> {
    R on(NetworkExamples examples, ExampleSplit split);
  }

  private <R> R with(JobSpec job, Work<R> work) {
    try {
      NetworkExamples examples = data.of(job);
      ExampleSplit split =
          ExampleSplit.of(
              examples,
              table == null ? RecordPersons.NONE : table.persons(),
              job.data().heldOutShare(),
              FixedSplit.seed(job));
      return work.on(examples, split);
    } catch (TrainingDivergedException e) {
      throw new TaskRefusedException("training diverged: " + e.getMessage(), e);
    } catch (IllegalArgumentException e) {
      // What is wrong is about tensors and counts, which the job names too.
      throw new TaskRefusedException(e.getMessage(), e);
    }
  }

  private static long steps(JobSpec job, ExampleSplit split) {
    return job.local().epochs() == null
        ? job.local().steps()
        : NetworkTask.stepsOf(split, job.local().batchSize(), job.local().epochs());
  }
}
