package io.tributary.common.stated;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.algorithm.LocalTraining.Head;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.program.Exchanges;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Derives the job that trains a table's linear model, for sites that cannot give exact sums. */
@NullMarked
public final class TrainedTable {
  private TrainedTable() {}

  /** Empty unless solving is only the job's default. What its sites have added to it stays. */
  public static Optional<JobSpec> inPlaceOf(Submission submitted) {
    JobSpec job = submitted.job();
    if (!Exchanges.sumTableExactly(job) || job.method() == Method.POOLED_TABLE) {
      return Optional.empty();
    }
    try {
      StatedJob file =
          submitted.stated().filter(keys -> !keys.isCopy()).orElseGet(() -> withOpenMethod(job));
      ObjectNode solved = JobKeys.of(file.resolve(job.round()::cohort).job());
      ObjectNode trained =
          JobKeys.of(file.implying(Head.TRAINED).resolve(job.round()::cohort).job());
      ObjectNode keys = JobKeys.of(job);
      for (String key : JobKeys.differences(solved, trained)) {
        JobKeys.unset(keys, key);
        if (JobKeys.has(trained, key)) {
          JobKeys.fill(keys, key, JobKeys.at(trained, key));
        }
      }
      return Optional.of(JobKeys.job(keys, file.source()))
          .filter(other -> !other.method().solvesHead());
    } catch (UserErrorException needsSolving) {
      return Optional.empty();
    }
  }

  /**
   * A whole job states its defaults too. They count as open if leaving them out changes nothing.
   */
  private static StatedJob withOpenMethod(JobSpec job) {
    StatedJob copy = StatedJob.copyOf(job);
    List<String> method = List.of("rounds", "aggregation", "server", "update", "local");
    StatedJob open = copy.edited(method, Map.of(), "", copy.source());
    if (job.local().classWeights() != null) {
      JobKeys.fill(open.keys(), "local.class-weights", job.local().classWeights());
    }
    return open.resolve(job.round()::cohort).job().equals(job) ? open : copy;
  }
}
