package io.tributary.coordinator.results;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.coordinator.job.JobStatus;
import java.util.List;

/**
 * One submitted job in full: {@code GET /v1/jobs/NAME}. Component names are the JSON's keys and
 * part of the contract.
 *
 * @param job where it stands
 * @param status rounds, sites and losses
 * @param notes sentences on the kept checkpoint, on how much data the job reads, and on defaults
 *     that it does without; absent if there are none
 * @param contributors the sites whose updates were aggregated; absent if there are none
 * @param externalValidation the job that scores the model at the {@code validation-sites}; absent
 *     until that is submitted
 * @param noteKinds for each of the notes, {@code plan}, {@code result} or {@code warning}; absent
 *     if there are none
 * @param modelComparison the result of a job with {@code compare}, or of the one that has followed
 *     a job with {@code compare-after}; absent until there is one
 */
public record JobDetails(
    JobView job,
    JobStatus status,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> notes,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Contributor> contributors,
    @JsonInclude(JsonInclude.Include.NON_NULL) JobDetails externalValidation,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> noteKinds,
    @JsonInclude(JsonInclude.Include.NON_NULL) ComparisonResult modelComparison) {
  /**
   * One site's part in a job.
   *
   * @param site its name
   * @param rounds how many rounds aggregated its update
   * @param ofRounds how many recorded rounds are in the job's model
   * @param weightShare its part of each round's total weight after all cuts, averaged over those
   *     rounds, from 0 to 1; absent if the coordinator does not know it
   * @param missedRounds such as "2, 5 to 9"; absent if there are none
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Contributor(
      String site, int rounds, int ofRounds, Double weightShare, String missedRounds) {}

  /** JSON leaves an empty list out. */
  public JobDetails {
    notes = notes == null ? List.of() : List.copyOf(notes);
    contributors = contributors == null ? List.of() : List.copyOf(contributors);
    noteKinds = noteKinds == null ? List.of() : List.copyOf(noteKinds);
  }
}
