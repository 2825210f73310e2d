package io.tributary.coordinator;

import io.tributary.common.job.JobSpec;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.JobSummary;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Where jobs are submitted, seen, paused, resumed and stopped: what the admin API and the command
 * line ask. Every method may be called on any thread and returns at once; its future completes on
 * the owner's thread, and fails with a {@code UserErrorException} for whatever the asker can put
 * right.
 *
 * <pre>
 *            submit            a slot is free               all rounds, or none any more
 *   (nothing) ────► queued ─────────────────► running ─────────────► completed | failed
 *                    │  ▲                      │ │ ▲ restart: goes on
 *              pause │  │ resume         pause │ │ stop
 *                    ▼  │                      │ ▼
 *                   paused ◄──────────────────┘ stopped ◄── stop, from any state before the end
 * </pre>
 *
 * @deprecated Kept for release b11c14c. Use {@link Jobs}.
 */
@Deprecated
public interface JobDesk {
  CompletableFuture<JobView> submit(JobSpec job);

  CompletableFuture<JobView> submitOrGoOn(JobSpec job);

  CompletableFuture<List<JobView>> list();

  CompletableFuture<JobDetails> show(String name);

  CompletableFuture<JobSpec> spec(String name);

  CompletableFuture<JobStatus> status();

  CompletableFuture<JobView> pause(String name);

  CompletableFuture<JobView> resume(String name);

  CompletableFuture<JobView> stop(String name);

  CompletableFuture<JobSummary> ended(String name);
}
