package io.tributary.coordinator.internal.scheduling;

import io.tributary.common.job.JobSpec;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Finds the fallback that a steward has approved, or whose model a policy lists, because an earlier
 * release made it of the same file.
 */
final class AgreedFallback {
  private final Map<String, Willingness> answers;
  private final Set<String> doubtful;
  private final Poll.Asker poll;

  /** Takes the sites' answers to the newest defaults. */
  AgreedFallback(Map<String, Willingness> answers, Poll.Asker poll) {
    this.answers = answers;
    this.poll = poll;
    this.doubtful =
        answers.entrySet().stream()
            .filter(site -> site.getValue().mayKnowAFallback())
            .map(Map.Entry::getKey)
            .collect(Collectors.toSet());
  }

  /**
   * Returns the first that wins a site and loses none, or else the job with the newest defaults.
   */
  CompletableFuture<JobSpec> among(Iterator<JobSpec> fallbacks, JobSpec newest) {
    if (doubtful.isEmpty() || !fallbacks.hasNext()) {
      return CompletableFuture.completedFuture(newest);
    }
    JobSpec job = fallbacks.next();
    return isBetter(job)
        .thenCompose(
            better -> better ? CompletableFuture.completedFuture(job) : among(fallbacks, newest));
  }

  /** The other sites are asked last, because they read their data for each answer. */
  private CompletableFuture<Boolean> isBetter(JobSpec job) {
    return poll.ask(job, doubtful::contains)
        .thenCompose(
            few ->
                winsASite(few.willingness())
                    ? poll.ask(job, any -> true)
                        .thenApply(all -> !OpenCohort.losesASite(answers, all.willingness()))
                    : CompletableFuture.completedFuture(false));
  }

  private boolean winsASite(Map<String, Willingness> again) {
    return doubtful.stream()
        .anyMatch(
            site ->
                again.get(site) == Willingness.ACCEPTS
                    || (again.get(site) == Willingness.UNAPPROVED
                        && answers.get(site) == Willingness.OTHER_MODEL));
  }
}
