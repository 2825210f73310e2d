package io.tributary.client.agent;

import io.tributary.client.data.tables.TableColumns;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.job.JobSpec;
import io.tributary.common.wire.SiteCheck;
import java.util.ArrayList;
import java.util.List;

/**
 * A running site's trainer, lent to an explanation. The data is not loaded twice, and only what may
 * run beside a task is called.
 */
public record BorrowedTrainer(LocalTrainer running) implements LocalTrainer {

  /** By a check, because a real plan takes up changed data under the task at hand. */
  @Override
  public LocalPlan plan(JobSpec job) {
    if (job.asksStatistics()) {
      return running.plan(job);
    }
    List<LocalPlan> plans = new ArrayList<>();
    SiteCheck check = running.check(job, plans::add);
    return plans.stream().findFirst().orElseThrow(() -> new TaskRefusedException(check.refusal()));
  }

  @Override
  public PrivateData records(JobSpec job) {
    return running.records(job);
  }

  @Override
  public TableColumns columns(JobSpec job) {
    return running.columns(job);
  }

  @Override
  public LocalUpdate train(TrainingTask task, TaskControl control) {
    throw new TaskRefusedException("an explanation trains nothing");
  }

  @Override
  public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
    throw new TaskRefusedException("an explanation evaluates nothing");
  }
}
