package io.tributary.client.analysis;

import io.tributary.client.config.SitePolicy;
import io.tributary.common.analysis.Analysis;
import io.tributary.common.analysis.methods.Analyses;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.program.AnalysisProgram;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.TableMethod;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** What a site's policy says of an exact release of a table, whatever the rows are. */
public final class ReleasePolicy {
  public static final String NO_STATISTICS =
      "statistics have no noise and no secure aggregation, and epsilon does not cover them: this site gives them only with policy.statistics: true";

  private ReleasePolicy() {}

  /** A solved model's sums hold the cross tables of its columns, as those of a regression do. */
  public static Optional<String> objectionToSolving(
      SitePolicy policy, boolean givesStatistics, JobSpec job) {
    // With max-epsilon, a site would refuse the trained model too.
    if (!Trait.EXACT_TABLE_MODEL.holdsFor(job) || policy.maxEpsilon() != null) {
      return Optional.empty();
    } else if (!givesStatistics) {
      return Optional.of(
          "the exact sums of a table count the rows of each value, and this site gives such counts only with policy.statistics: true");
    } else if (Trait.POOLED_CELLS.holdsFor(job)) {
      if (Boolean.FALSE.equals(policy.pooledCells())) {
        return Optional.of(
            "this site counts its own cells, because its policy sets pooled-cells, one-class or repeat-masked to false");
      } else if (job.privacy().leastCell() < policy.leastCell()) {
        return Optional.of(
            "privacy.least-cell is %d but this site's policy.least-cell is %d: raise the job's"
                .formatted(job.privacy().leastCell(), policy.leastCell()));
      }
    }
    AnalysisRules.Method method = TableMethod.of(job);
    return lists(policy, method)
        ? Optional.empty()
        : Optional.of(
            "a solved model takes the exact sums of a regression, and this site's policy.analyses does not list %s: state local.head: trained"
                .formatted(method));
  }

  /** Returns the methods of the table models that this site would train, but not solve. */
  public static List<AnalysisRules.Method> unsolved(SitePolicy policy, boolean givesStatistics) {
    return Stream.of(AnalysisRules.Method.LINEAR, AnalysisRules.Method.LOGISTIC)
        .filter(
            method -> policy.maxEpsilon() == null && !(givesStatistics && lists(policy, method)))
        .toList();
  }

  private static boolean lists(SitePolicy policy, AnalysisRules.Method method) {
    return policy.analyses() == null || policy.analyses().contains(method);
  }

  public static Optional<String> objection(
      SitePolicy policy, boolean givesStatistics, JobSpec job) {
    AnalysisRules rules = job.analysis();
    if (job.asksStatistics()) {
      return givesStatistics ? Optional.empty() : Optional.of(NO_STATISTICS);
    } else if (rules == null) {
      return objectionToSolving(policy, givesStatistics, job);
    }
    Analysis<?> analysis = Analyses.of(AnalysisProgram.plan(job));
    String why = null;
    if (policy.analyses() == null
        ? (!givesStatistics || policy.maxEpsilon() != null)
        : !policy.analyses().contains(rules.method())) {
      why =
          "an analysis has no noise, and epsilon does not cover it: this site takes part only if its policy.analyses lists "
              + rules.method();
    } else if (rules.poolsCells() && !Boolean.TRUE.equals(policy.pooledCells())) {
      why =
          "analysis.cells is pooled, which leaves the disclosure rules to the coordinator: this site allows that only with policy.pooled-cells: true"
              + (job.masksUpdates()
                  ? ""
                  : " and, without secure aggregation, policy.unmasked-histograms: true");
    } else if (analysis.needsMasks()
        && !job.masksUpdates()
        && !Boolean.TRUE.equals(policy.unmaskedHistograms())) {
      why =
          "these sums may be of single rows: state privacy.masked: true, or let the site set policy.unmasked-histograms: true";
    } else if (rules.showsSites() && policy.leastSum() != null) {
      why =
          "site-effects and by-site show this site's own sums despite secure aggregation, which its policy.least-sum forbids";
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
