package io.tributary.client.analysis;

import io.tributary.client.config.SitePolicy;
import io.tributary.common.analysis.Analysis;
import io.tributary.common.analysis.methods.Analyses;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Requirement;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.program.AnalysisProgram;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.TableMethod;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** What a site's policy says of an exact release of a table, whatever the rows are. */
public final class ReleasePolicy {
  public static final String NO_STATISTICS =
      "statistics have no noise and no secure aggregation, and epsilon does not cover them: this site gives them only with policy.statistics: true";

  private ReleasePolicy() {}

  /** Whether this site's own exact counts may leave in the clear. */
  public static boolean givesStatistics(SitePolicy policy) {
    return Objects.requireNonNullElse(
        policy.statistics(), policy.require() == Requirement.NOTHING && isUnrestricted(policy));
  }

  /** Whether its number of records may leave for a job without noise. */
  public static boolean tellsSize(SitePolicy policy) {
    return givesStatistics(policy) || givesSums(policy);
  }

  /** Whether only that number may leave in the clear, and nothing of what the records hold. */
  public static boolean hidesContents(SitePolicy policy) {
    return policy.require() != Requirement.NOTHING && !givesStatistics(policy);
  }

  /** Whether exact sums of a table may leave, with the masks that the site requires. */
  private static boolean givesSums(SitePolicy policy) {
    return !needsNoise(policy)
        && Objects.requireNonNullElse(policy.statistics(), isUnrestricted(policy));
  }

  private static boolean isUnrestricted(SitePolicy policy) {
    return policy.metrics() == null && policy.models() == null;
  }

  private static boolean needsNoise(SitePolicy policy) {
    return policy.require() == Requirement.DIFFERENTIAL_PRIVACY;
  }

  /** A solved model's sums hold the cross tables of its columns, as those of a regression do. */
  public static Optional<String> objectionToSolving(SitePolicy policy, JobSpec job) {
    // A site that needs noise would refuse the trained model too.
    if (!Trait.EXACT_TABLE_MODEL.holdsFor(job) || needsNoise(policy)) {
      return Optional.empty();
    } else if (!givesSums(policy)) {
      return Optional.of(
          "the exact sums of a table count the rows of each value, and this site gives such counts only with policy.statistics: true");
    } else if (Trait.POOLED_CELLS.holdsFor(job) && job.privacy().leastCell() < policy.leastCell()) {
      return Optional.of(
          "privacy.least-cell is %d but this site's policy.least-cell is %d: raise the job's"
              .formatted(job.privacy().leastCell(), policy.leastCell()));
    }
    AnalysisRules.Method method = TableMethod.of(job);
    return lists(policy, method)
        ? Optional.empty()
        : Optional.of(
            "a model fitted from sums takes the exact sums of a regression, and this site's policy.analyses does not list %s: set local.head: trained"
                .formatted(method));
  }

  /** Returns the methods of the table models that this site would train, but not solve. */
  public static List<AnalysisRules.Method> unsolved(SitePolicy policy) {
    return Stream.of(AnalysisRules.Method.LINEAR, AnalysisRules.Method.LOGISTIC)
        .filter(method -> !needsNoise(policy) && !(givesSums(policy) && lists(policy, method)))
        .toList();
  }

  private static boolean lists(SitePolicy policy, AnalysisRules.Method method) {
    return policy.analyses() == null || policy.analyses().contains(method);
  }

  public static Optional<String> objection(SitePolicy policy, JobSpec job) {
    AnalysisRules rules = job.analysis();
    if (job.asksStatistics()) {
      return givesStatistics(policy) ? Optional.empty() : Optional.of(NO_STATISTICS);
    } else if (rules == null) {
      return objectionToSolving(policy, job);
    }
    Analysis<?> analysis = Analyses.of(AnalysisProgram.plan(job));
    String why = null;
    if (policy.analyses() == null
        ? !givesSums(policy)
        : !policy.analyses().contains(rules.method())) {
      why =
          "an analysis has no noise, and epsilon does not cover it: this site takes part only if its policy.analyses lists "
              + rules.method();
    } else if (policy.require() != Requirement.NOTHING
        && !job.masksUpdates()
        && (rules.poolsCells() || analysis.needsMasks())) {
      why =
          "these sums may be of single rows: add `privacy: {masked: true}` to the job, or let the site write `policy: {require: nothing}` into its file";
    } else if ((rules.poolsCells() || analysis.shapedByLeastCell())
        && rules.cellBound() < policy.leastCell()) {
      why =
          "analysis.least-cell is %s but this site's policy.least-cell is %s: raise the job's"
              .formatted(rules.cellBound(), policy.leastCell());
    }
    return Optional.ofNullable(why);
  }

  /** The least cell that the site itself holds its rows to. */
  static int leastCell(SitePolicy policy, AnalysisRules rules, Analysis<?> analysis) {
    if (rules.poolsCells()) {
      return 1;
    }
    return Math.max(
        policy.leastCell(),
        rules.leastCell() != null || analysis.shapedByLeastCell() ? rules.cellBound() : 1);
  }
}
