package io.tributary.simulation.virtual;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.job.Scores;
import io.tributary.common.job.ShownState;
import io.tributary.common.scores.RightAnswers;
import java.util.List;

/**
 * How a simulation ended: the last line of {@code --output json}. Names are the JSON's keys and
 * part of the contract.
 *
 * @param job the job's name
 * @param outcome {@code completed}, {@code failed} or {@code stopped}
 * @param reason why it did not complete; absent if it did
 * @param rounds committed rounds
 * @param sites virtual sites
 * @param partition as it was asked for
 * @param dropout likewise
 * @param seed of the job and of the simulation
 * @param cohort of the job as it was simulated
 * @param quorum likewise
 * @param workers threads that trained
 * @param initialLoss held-out loss of the initial weights; absent if no site reported
 * @param finalLoss held-out loss of the last model; absent if no site reported
 * @param modelDigest SHA-256 of the last model; absent if there is none
 * @param droppedSites how often a site dropped out of a round, in all
 * @param wallSeconds of this process, from its first to its last event
 * @param trainingSeconds inside trainers, over all workers
 * @param overheadRatio wallSeconds / (trainingSeconds / workers); absent when nothing was trained
 * @param peakResidentBytes of this process and its children; absent where the system does not tell
 * @param out the directory with everything
 * @param lines every attempt
 * @param scores of the finished model; absent if it has none
 * @param rightAnswers of the model that is kept, on conversations
 * @param remark which round was best; absent if the last one was
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record SimulationResult(
    String job,
    String outcome,
    String reason,
    int rounds,
    int sites,
    String partition,
    double dropout,
    long seed,
    int cohort,
    int quorum,
    int workers,
    Double initialLoss,
    Double finalLoss,
    String modelDigest,
    long droppedSites,
    double wallSeconds,
    double trainingSeconds,
    Double overheadRatio,
    Long peakResidentBytes,
    String out,
    @com.fasterxml.jackson.annotation.JsonIgnore List<RoundLine> lines,
    Scores scores,
    RightAnswers rightAnswers,
    String remark) {
  /** Copies the lines. */
  public SimulationResult {
    lines = List.copyOf(lines);
  }

  /** Whether all rounds were committed. */
  @com.fasterxml.jackson.annotation.JsonIgnore
  public boolean isCompleted() {
    return ShownState.of(outcome) == ShownState.COMPLETED;
  }
}
