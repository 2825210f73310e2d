package io.tributary.client.task;

import io.tributary.client.config.MetricNames;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.data.PooledRows;
import io.tributary.common.analysis.SumsRefusedException;
import io.tributary.common.config.Kinds;
import io.tributary.common.head.HeadSums;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Requirement;
import io.tributary.common.program.PooledState;
import io.tributary.common.program.PooledTableProgram;
import io.tributary.common.program.Stage;
import io.tributary.common.program.SummedScores;
import java.util.Arrays;
import java.util.stream.IntStream;

/** Answers the exchanges of a {@link PooledTableProgram}, without what the policy withholds. */
final class PooledAnswers {
  private PooledAnswers() {}

  static long[] values(
      TaskOrder order, PooledRows rows, SitePolicy policy, float[] weights, TaskControl control) {
    JobSpec job = order.terms().job();
    int classes = PooledState.classes(job);
    try {
      long[] words =
          switch (order.stage().kind()) {
            case CLASSES -> Arrays.copyOf(rows.counts(), classes);
            case CELLS -> rows.counts();
            case CENSUS, GRADIENT ->
                allowed(rows.sums(weights, order.stage().isCensus(), control::progress), policy)
                    .words();
            case SCORES -> scores(rows, policy, weights).words(classes);
            default -> new long[0];
          };
      long[] upload = Arrays.copyOf(words, words.length + 1);
      if (order.stage().kind() == Stage.Kind.ROLL_CALL) {
        upload[0] =
            PooledState.atRollCall(
                policy.require() != Requirement.NOTHING,
                !PolicyChecks.lets(policy, MetricNames.LOSS)
                    || !PolicyChecks.lets(policy, MetricNames.SCORES));
      }
      return new PooledTableProgram(job).format().split(upload);
    } catch (SumsRefusedException e) {
      throw new TaskRefusedException(
          "the sums of this site's table are too large to add: give its columns knots, or a scaling that fits them",
          e);
    }
  }

  static HeadSums allowed(HeadSums sums, SitePolicy policy) {
    if (!PolicyChecks.lets(policy, JobSpec.TRAINING_METRICS.get(0))) {
      sums.withholdTrainingLoss();
    }
    if (!PolicyChecks.lets(policy, MetricNames.LOSS)) {
      sums.withholdValidation();
    }
    return sums;
  }

  private static SummedScores scores(PooledRows rows, SitePolicy policy, float[] weights) {
    if (!PolicyChecks.lets(policy, MetricNames.LOSS)) {
      return new SummedScores(0, 0, 0, AnswerSums.NONE);
    }
    var found = rows.scores(weights);
    boolean scored = PolicyChecks.lets(policy, MetricNames.SCORES);
    return new SummedScores(
        found.totalLoss(),
        found.targetCount(),
        scored ? found.targetCount() : 0,
        scored ? found.answers() : AnswerSums.NONE);
  }

  /**
   * Whether the site would take the same job without secure aggregation and without asking anyone.
   * Its own scores then tell the coordinator nothing that it could not ask for.
   */
  static boolean mayScoreAlone(JobSpec job, SitePolicy policy, SiteData data) {
    JobSpec plain = Kinds.with(job, "privacy", null);
    return policy.approval() != SitePolicy.Approval.STEWARD
        && PolicyChecks.objectionToModel(policy, plain).isEmpty()
        && data instanceof SiteTable table
        && table.examples(plain, toldByTheCheck -> {}).check().refusal() == null
        && DataFindings.coarseRows(plain, data, policy.leastCell())
            .filter(rows -> rows.refusal().isEmpty())
            .filter(rows -> !rows.widelyMerged().contains(job.data().label().name()))
            .isPresent();
  }

  /** Returns what may leave without a mask. A classifier of zeros has one loss for all classes. */
  static LocalEvaluation unmasked(EvaluationTask task, LocalEvaluation found) {
    float[] weights = task.weights();
    boolean harmless =
        PooledState.classes(task.job()) == 0
            ? task.round() == 0
            : IntStream.range(0, weights.length).allMatch(i -> weights[i] == 0);
    return new LocalEvaluation(harmless ? found.lossTotal() : 0, found.exampleCount());
  }
}
