package io.tributary.coordinator.round;

import io.tributary.common.config.Checks;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.round.SiteTask.Patience;
import java.util.Map;

/**
 * The rules of one federated evaluation.
 *
 * @param round the training round whose model is evaluated; 0 for the initial weights
 * @param wantedSites sites to wait for before it starts
 * @param gatherMillis longest wait for them; then it starts with whoever is there
 * @param deadlineMillis longest time to collect reports
 * @param rejoinGraceMillis how long a disconnected site still counts as working
 * @param quorum share of the asked sites that must answer, above 0 to 1
 * @param patience how long single sites are waited for
 * @param othersPatience how long all others are
 * @param overtime whether it may go on after its deadline; if so, then also for its quorum
 */
public record EvaluationPlan(
    int round,
    int wantedSites,
    long gatherMillis,
    long deadlineMillis,
    long rejoinGraceMillis,
    double quorum,
    Map<SiteName, Patience> patience,
    Patience othersPatience,
    Overtime overtime) {
  /**
   * Least time for sites with {@link Patience#SHORT} after the others have answered: evaluations
   * that are done in a moment differ by more than a moment.
   */
  static final long LEAST_PATIENCE_MILLIS = 5_000;

  /** Checks each rule. */
  public EvaluationPlan {
    Checks.range("round", round, 0, Integer.MAX_VALUE);
    Checks.range("wanted sites", wantedSites, 1, Integer.MAX_VALUE);
    Checks.range("gather time in ms", gatherMillis, 0, Long.MAX_VALUE);
    Checks.range("round.evaluation-deadline-millis", deadlineMillis, 1, Long.MAX_VALUE);
    Checks.range("round.rejoin-grace-millis", rejoinGraceMillis, 0, Long.MAX_VALUE);
    Checks.positive("round.evaluation-quorum", quorum);
    Checks.range("round.evaluation-quorum", quorum, 0, 1);
    patience = Map.copyOf(patience);
  }

  SiteTask offer(SiteName site) {
    return SiteTask.offered(EvaluationMachine.ATTEMPT, patience.getOrDefault(site, othersPatience));
  }
}
