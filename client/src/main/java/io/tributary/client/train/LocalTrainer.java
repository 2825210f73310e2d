package io.tributary.client.train;

import io.tributary.client.data.tables.TableColumns;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TableConfig;
import io.tributary.common.scores.ComparisonCounts;
import io.tributary.common.wire.SiteCheck;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * What a site does with its data: the one place where a model meets private text, and the service
 * interface by which another engine joins.
 *
 * <p>The site agent calls {@link #plan} to decide whether a job is acceptable, then {@link #train}
 * and {@link #evaluate} on its training thread, one at a time, never on a network thread. A trainer
 * is made when the site starts but should load its numerical engine with its first task only: a
 * site that waits for work is small.
 *
 * <p>What a trainer returns is not yet what leaves: the job's {@code UpdatePipeline} comes in
 * between, and of the metrics only those that the job declares.
 */
public interface LocalTrainer extends AutoCloseable {
  /**
   * What this job means on this site's data. Cheap, and loads no numerical engine. Each task is
   * planned, also when its job is known: data that has changed is taken up here and nowhere else,
   * so that a task is worked with the data that it was planned with.
   *
   * @throws TaskRefusedException if this site cannot serve the job, with a reason for the
   *     coordinator
   */
  LocalPlan plan(JobSpec job);

  /**
   * Plans a task at a deployed site, for a trainer that {@link #drawsFreshNoise}.
   *
   * @param runSecret 64 hexadecimal digits that stay the same throughout one run. It is for what
   *     must be drawn only once, such as the split of the data, and never for an update's noise.
   */
  default LocalPlan planInRun(JobSpec job, String runSecret) {
    return plan(job);
  }

  /**
   * Says that a new run of this job is about to be checked or planned. A trainer that keeps rows in
   * memory must not let it use any that have left their source since. A task of another job may run
   * meanwhile.
   *
   * @throws TaskRefusedException if the source cannot be read now
   */
  default void reload(JobSpec job) {}

  /**
   * Trains from the task's weights, with optimizer state starting at zero, in batches drawn from
   * {@link TrainingTask#batchSeed()} alone.
   *
   * @throws TaskCancelledException soon after {@code control} says that the task is cancelled
   * @throws TaskRefusedException if training cannot give a sound update
   */
  LocalUpdate train(TrainingTask task, TaskControl control);

  /**
   * Evaluates the task's weights on the part of the data that is never trained on.
   *
   * @throws TaskCancelledException soon after {@code control} says that the task is cancelled
   */
  LocalEvaluation evaluate(EvaluationTask task, TaskControl control);

  /** Scores the models of a job with {@code compare} on the same records. */
  default ComparisonCounts compare(ComparisonTask task, TaskControl control) {
    throw new TaskRefusedException("this site's own trainer cannot compare models");
  }

  /**
   * Whether it draws secret random numbers for this job, so that no two computations are alike. A
   * deployed site then stores each update and validation loss, and answers a repeated task with
   * them.
   */
  default boolean drawsFreshNoise(JobSpec job) {
    return false;
  }

  /** Whether it has {@link #headSums}. If not, a job with this site trains its head by default. */
  default boolean solvesHeads() {
    return false;
  }

  /**
   * Answers one exchange of a job with {@code local.head: solved}, for the task's weights.
   *
   * @param census whether it is the exchange that describes the vectors
   * @return the words that docs/design/protocol.md lists. Under secure aggregation a fingerprint of
   *     the records follows, which stays at the site
   */
  default long[] headSums(EvaluationTask task, boolean census, TaskControl control) {
    throw new TaskRefusedException(
        "this site's trainer cannot fit a head from sums: set local.head: trained");
  }

  /**
   * Counts the persons of each class, label or tag in the training set, for a job with {@code
   * privacy.least-cell}. A trainer that has this must honour a task's {@code leftOut}. If the job
   * solves its head, the fingerprint of {@link #headSums} follows.
   */
  default long[] personsByClass(JobSpec job) {
    throw new TaskRefusedException(
        "this site's own trainer reads the data, so its classes cannot be counted for privacy.least-cell");
  }

  /**
   * Says whether this site's data could serve a job. A task of another job may run meanwhile.
   *
   * @param policy is given the plan, and may refuse it
   * @throws TaskRefusedException if there is no more to say than the reason
   */
  default SiteCheck check(JobSpec job, Consumer<LocalPlan> policy) {
    LocalPlan plan = plan(job);
    policy.accept(plan);
    return new SiteCheck(plan.exampleCount(), null);
  }

  /**
   * The newest data, record by record. For a job with {@code privacy.protect: record} this is
   * called in place of all methods above. Loads no numerical engine; a task of another job may run
   * meanwhile.
   *
   * @throws TaskRefusedException for what the job and the site's file say, never for what a record
   *     holds
   */
  default PrivateData records(JobSpec job) {
    throw new TaskRefusedException(
        "this site's trainer cannot protect records: nobody here can check the gradients of another"
            + " process or program. Use a model of Tributary's, or a DL4J or SameDiff network");
  }

  /**
   * The table as it is now. For a job with an {@code analysis} this is called in place of all
   * methods above, on any thread.
   *
   * @throws TaskRefusedException if this site has none
   */
  default TableColumns columns(JobSpec job) {
    throw new TaskRefusedException("an analysis reads a table, and this site has no table");
  }

  /**
   * Adds to the directory of a job's finished model what only this site has, such as a tokenizer.
   */
  default void equip(JobSpec job, Path directory) throws IOException {}

  /** The job's model with this site's own scaling as it is now, if the job leaves any to sites. */
  default Optional<TableConfig> scaledHere(JobSpec job) {
    return Optional.empty();
  }

  /** Frees the engine. Called once, on any thread, when no task runs. */
  @Override
  default void close() {}
}
