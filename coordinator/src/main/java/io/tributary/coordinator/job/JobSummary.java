package io.tributary.coordinator.job;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.job.Scores;
import io.tributary.common.job.ShownState;

/**
 * How a job ended: what the coordinator process prints last.
 *
 * @param job its name
 * @param outcome {@code completed}, {@code failed}, {@code stopped}, or of a job that goes on later
 *     {@code paused} or {@code suspended}
 * @param reason why it did not complete; if it did, why it ended early, keeps an earlier model or
 *     has no validation loss
 * @param rounds committed rounds
 * @param heldOutLossInitial of the initial weights, at the sites of {@code heldOutLossFinal};
 *     absent unless all of these have reported it
 * @param heldOutLossFinal of the model that is kept; absent if too few sites reported
 * @param modelDigest SHA-256 of the published model; absent if there is none
 * @param modelDirectory where it is
 * @param bytesUp from sites, in this process
 * @param bytesDown to sites, in this process
 * @param seconds wall time since this process took the job up
 * @param roundOverheadSecondsMedian over committed rounds; absent if there is none
 * @param peakResidentBytes of the process; absent where the system does not tell
 * @param scores of the model that is kept, on all sites' held-out examples; absent if it has none
 * @param remark which round was best; absent if the last one was
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record JobSummary(
    String job,
    String outcome,
    String reason,
    int rounds,
    Double heldOutLossInitial,
    Double heldOutLossFinal,
    String modelDigest,
    String modelDirectory,
    long bytesUp,
    long bytesDown,
    double seconds,
    Double roundOverheadSecondsMedian,
    Long peakResidentBytes,
    Scores scores,
    String remark) {

  /** Whether all rounds were committed. */
  @com.fasterxml.jackson.annotation.JsonIgnore
  public boolean isCompleted() {
    return ShownState.of(outcome) == ShownState.COMPLETED;
  }
}
