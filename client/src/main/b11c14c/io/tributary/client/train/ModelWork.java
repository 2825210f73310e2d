package io.tributary.client.train;

import io.tributary.client.data.SiteData;
import io.tributary.common.job.JobSpec;
import io.tributary.training.TrainingEngine;
import java.util.List;

/**
 * One engine at work on anybody's data: what {@code ModelTrainer} does with its site's data, and a
 * simulator's worker with the data of all its sites, one after the other.
 *
 * @deprecated Kept for release b11c14c. Use {@link ModelTrainer}.
 */
@Deprecated
public final class ModelWork implements AutoCloseable {
  final TrainingEngine engine;

  public ModelWork() {
    this(1);
  }

  public ModelWork(int encodingThreads) {
    engine = new TrainingEngine(1, encodingThreads);
  }

  public static LocalPlan plan(JobSpec job, SiteData data) {
    return ModelTrainer.plan(job, data);
  }

  public LocalUpdate train(TrainingTask task, SiteData data, TaskControl control) {
    return new ModelTrainer(engine, data).train(task, control);
  }

  public LocalUpdate trainPooled(TrainingTask task, List<SiteData> data, TaskControl control) {
    return new ModelTrainer(engine, data.toArray(SiteData[]::new)).train(task, control);
  }

  public LocalEvaluation evaluate(EvaluationTask task, SiteData data, TaskControl control) {
    return new ModelTrainer(engine, data).evaluate(task, control);
  }

  @Override
  public void close() {
    engine.close();
  }
}
