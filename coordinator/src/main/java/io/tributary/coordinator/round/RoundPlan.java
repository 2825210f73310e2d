package io.tributary.coordinator.round;

import io.tributary.common.config.Checks;
import io.tributary.common.tls.SiteName;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;

/**
 * The rules of one round, fixed when it starts.
 *
 * @param round from 1
 * @param seed seeds the selection
 * @param cohort updates that close the round at once; never more are folded
 * @param target sites asked: {@code ceil(cohort × over-selection)}
 * @param quorum fewest updates that make a model, 1 to {@code cohort}
 * @param deadlineMillis longest time to collect updates in one attempt
 * @param rejoinGraceMillis how long a disconnected site still counts as working
 * @param gatherMillis how long to wait for {@code target} sites when {@code quorum} are there
 * @param startWaitMillis how long to wait for {@code quorum} sites before the round fails
 * @param retryPauseMillis pause between an aborted attempt and the next
 * @param aggregationLimitMillis longest time to fold and publish
 * @param maxAttempts attempts before the round fails, at least 1
 * @param unresponsive sites that stalled or were overdue lately: selected last, and not waited for
 *     when the quorum is there without them
 * @param masks of a masked round
 * @param stillAtWork sites whose late work goes on: selected first
 * @param asksLostSitesAgain whether an attempt that has lost a site is repeated despite its quorum
 * @param overtime whether an attempt may go on after its deadline
 * @param resumable whether a round that runs out of time is set aside, and does not fail
 */
public record RoundPlan(
    int round,
    long seed,
    int cohort,
    int target,
    int quorum,
    long deadlineMillis,
    long rejoinGraceMillis,
    long gatherMillis,
    long startWaitMillis,
    long retryPauseMillis,
    long aggregationLimitMillis,
    int maxAttempts,
    Set<SiteName> unresponsive,
    Optional<Masks> masks,
    Set<SiteName> stillAtWork,
    boolean asksLostSitesAgain,
    Overtime overtime,
    boolean resumable) {

  /**
   * A round starts with {@code threshold} of the members that have their keys, and waits so long
   * for their answers.
   */
  public record Masks(SortedSet<SiteName> members, int threshold, long openingMillis) {}

  /** How many more members must connect before the round may start. */
  public int lackingMembers(Set<SiteName> connected) {
    return masks
        .map(rule ->
            Math.max(
                0,
                rule.threshold()
                    - (int) rule.members().stream().filter(connected::contains).count()))
        .orElse(0);
  }

  /** Checks each rule and how they fit together. */
  public RoundPlan {
    Checks.range("round", round, 1, Integer.MAX_VALUE);
    Checks.range("round.cohort", cohort, 1, target);
    Checks.range("round.quorum", quorum, 1, cohort);
    Checks.range("round.deadline-millis", deadlineMillis, 1, Long.MAX_VALUE);
    Checks.range("round.rejoin-grace-millis", rejoinGraceMillis, 0, Long.MAX_VALUE);
    Checks.range("gather time in ms", gatherMillis, 0, startWaitMillis);
    Checks.range("retry pause in ms", retryPauseMillis, 0, Long.MAX_VALUE);
    Checks.range("aggregation limit in ms", aggregationLimitMillis, 1, Long.MAX_VALUE);
    Checks.range("round.max-attempts", maxAttempts, 1, Integer.MAX_VALUE);
    unresponsive = Set.copyOf(unresponsive);
    stillAtWork = Set.copyOf(stillAtWork);
  }
}
