package io.tributary.client.train;

import io.tributary.client.data.NumericTable;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.tensor.Layout;
import io.tributary.training.TrainingDivergedException;
import io.tributary.training.TrainingResult;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.network.ExampleSplit;
import io.tributary.training.network.NetworkExamples;
import io.tributary.training.network.NetworkKind;
import io.tributary.training.network.NetworkProgram;
import io.tributary.training.network.NetworkTask;
import java.util.Map;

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
  private final int threads;

  /**
   * Trains on whatever a user's own code gives.
   *
   * @param file describes the network
   * @param examples such as {@code NetworkExamples.ofDataSets(() -> iterator)}
   */
  public NetworkTrainer(ProgramFile file, NetworkKind kind, NetworkExamples examples) {
    this(file, kind, job -> examples, Runtime.getRuntime().availableProcessors());
  }

  /**
   * Trains on a table of numbers, its labels as the job's {@code data.classes} has them.
   *
   * @param threads of the maths library; another number gives other bits
   */
  public NetworkTrainer(ProgramFile file, NetworkKind kind, NumericTable table, int threads) {
    this(file, kind, job -> table.examples(job.data().classes()), threads);
  }

  private NetworkTrainer(ProgramFile file, NetworkKind kind, JobExamples data, int threads) {
    this.threads = threads;
    this.file = file;
    this.program = new NetworkProgram(kind, file::bytes);
    this.data = data;
  }

  @Override
  public LocalPlan plan(JobSpec job) {
    if (!(job.modelConfig() instanceof ExternalConfig external)
        || !external.program().equals(file.digest())) {
      throw new TaskRefusedException(
          "this trainer computes the program " + file.digest() + " and no other model");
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
      ExampleSplit split = ExampleSplit.of(examples, job.data().heldOutShare(), job.seed());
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
