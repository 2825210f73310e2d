package io.tributary.client.agent;

import static io.tributary.client.agent.SiteTrainers.LOG;

import io.tributary.client.SiteConfig;
import io.tributary.client.analysis.ExactRelease;
import io.tributary.client.analysis.ReleaseGate;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.data.tables.SiteStatistics;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Statistics;
import io.tributary.common.wire.SiteCheck;
import java.util.function.Consumer;

/** Answers the statistics jobs of a site. Each answer passes the site's release gate. */
final class GatedStatistics {
  private volatile ReleaseGate gate;

  GatedStatistics(ReleaseGate gate) {
    this.gate = gate;
  }

  /** Takes the gate of a running site, which has an audit, in place of the first one. */
  void passThrough(ReleaseGate running) {
    gate = running;
  }

  /** Returns the trainer for one data set, given by its view of the site's file. */
  LocalTrainer on(SiteConfig view) {
    return new Counting(SiteTrainers.statistics(view), view.policy());
  }

  /** Statistics as the one evaluation of their job. */
  private final class Counting implements LocalTrainer {
    private final SiteStatistics statistics;
    private final SitePolicy sitePolicy;

    Counting(SiteStatistics statistics, SitePolicy sitePolicy) {
      this.statistics = statistics;
      this.sitePolicy = sitePolicy;
    }

    @Override
    public LocalPlan plan(JobSpec job) {
      return new LocalPlan(1, 1, 1);
    }

    @Override
    public SiteCheck check(JobSpec job, Consumer<LocalPlan> policy) {
      var unusedOrRefused = answer(job, false, () -> {});
      return new SiteCheck(null, null);
    }

    @Override
    public LocalUpdate train(TrainingTask task, TaskControl control) {
      throw new TaskRefusedException("statistics train nothing");
    }

    @Override
    public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
      return new LocalEvaluation(
          0, 1, AnswerSums.NONE, answer(task.job(), true, () -> control.progress(0, 0)), null);
    }

    private Statistics answer(JobSpec job, boolean leaves, Runnable alive) {
      try {
        return statistics.answer(
            job,
            leaves,
            alive,
            (table, columns) -> {
              ExactRelease release = ExactRelease.ofStatistics(job, sitePolicy, table, columns);
              if (leaves) {
                gate.admit(release);
              } else {
                gate.check(release);
              }
            });
      } catch (UserErrorException e) {
        LOG.warn("job={} {}", job.name(), e.getMessage());
        throw new TaskRefusedException(
            e.kind() == UserErrorException.Kind.REFUSED
                ? e.getMessage()
                : "this site cannot read its table or keep its answer: its log says why",
            e);
      }
    }
  }
}
