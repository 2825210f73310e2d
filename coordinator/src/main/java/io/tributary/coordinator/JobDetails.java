package io.tributary.coordinator;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.coordinator.job.JobStatus;
import java.util.List;

/**
 * One submitted job in full: {@code GET /v1/jobs/NAME}. Component names are the JSON's keys and
 * part of the contract.
 *
 * @param job where it stands
 * @param status rounds, sites and losses
 * @param notes sentences on how much data the job reads, and on defaults that it does without;
 *     absent if there are none
 */
public record JobDetails(
    JobView job, JobStatus status, @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> notes) {
  /** An older coordinator sends no notes. */
  public JobDetails {
    notes = notes == null ? List.of() : List.copyOf(notes);
  }

  /** Without notes. */
  public JobDetails(JobView job, JobStatus status) {
    this(job, status, List.of());
  }
}
