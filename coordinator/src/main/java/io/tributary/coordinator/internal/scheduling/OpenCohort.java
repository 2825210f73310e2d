package io.tributary.coordinator.internal.scheduling;

import io.tributary.common.base.Submission;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.RoundRules;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Finds the cohort and the quorum of a job that states no cohort.
 *
 * <p>The cohort has room for every site, so that any which accepts later takes part. The quorum is
 * a majority of the sites that can take the job now. Sites hold the job to its quorum, and stewards
 * approve its exact text, so both are fixed before the job is announced.
 */
final class OpenCohort {
  /** With fewer sites than this, the absent ones count too. */
  static final int MIN_PRESENT = 2;

  private final Submission submission;
  private final int connected;
  private final int away;

  OpenCohort(Submission submission, int connected, int away) {
    this.submission = submission;
    this.connected = connected;
    this.away = away;
  }

  /** Returns the job for the case that every connected site accepts it. */
  JobSpec draft(JobSpec job) {
    return fitted(job, connected);
  }

  /**
   * Returns the job as it is to run.
   *
   * @param poll asks the connected sites whether they could take a job
   */
  CompletableFuture<JobSpec> settle(
      JobSpec submitted,
      Function<JobSpec, CompletableFuture<SortedMap<String, Willingness>>> poll) {
    JobSpec draft = draft(submitted);
    // A site may pin the digest of the submitted text, or of the one for just the connected sites,
    // which releases up to d3dfaffe made of the same file.
    JobSpec released =
        connected < MIN_PRESENT
            ? submitted
            : new OpenCohort(submission, connected, 0).draft(submitted);
    List<JobSpec> others =
        Stream.of(submitted, released).distinct().filter(job -> !job.equals(draft)).toList();
    if (others.isEmpty() && !submission.openKeys().contains(Submission.QUORUM)) {
      return CompletableFuture.completedFuture(draft);
    }
    return poll.apply(draft).thenCompose(answers -> preferred(others, draft, answers, poll));
  }

  /**
   * Returns the first other text that more sites accept, or else the draft with its final quorum.
   */
  private CompletableFuture<JobSpec> preferred(
      List<JobSpec> others,
      JobSpec draft,
      Map<String, Willingness> answers,
      Function<JobSpec, CompletableFuture<SortedMap<String, Willingness>>> poll) {
    if (others.isEmpty() || willing(answers) == answers.size()) {
      return lowered(draft, answers, poll);
    }
    JobSpec other = others.get(0);
    return poll.apply(other)
        .thenCompose(
            again ->
                willing(again) > willing(answers) && willing(again) >= other.round().quorum()
                    ? CompletableFuture.completedFuture(other)
                    : preferred(others.subList(1, others.size()), draft, answers, poll));
  }

  static int willing(Map<String, Willingness> answers) {
    return (int) answers.values().stream().filter(Willingness::mayAccept).count();
  }

  /** Fits an open quorum to the sites that may accept the draft. */
  private CompletableFuture<JobSpec> lowered(
      JobSpec draft,
      Map<String, Willingness> answers,
      Function<JobSpec, CompletableFuture<SortedMap<String, Willingness>>> poll) {
    int willing = willing(answers);
    JobSpec lower = fitted(draft, willing);
    if (willing + away == 0 || lower.round().quorum() >= draft.round().quorum()) {
      return CompletableFuture.completedFuture(draft);
    }
    // A site's policy may demand the higher quorum, or its steward has approved that text.
    int highest = Math.max(lower.round().quorum(), Math.min(willing, draft.round().quorum()));
    return poll.apply(lower)
        .thenApply(
            again ->
                losesASite(answers, again)
                    ? submission.withCohort(draft, draft.round().cohort(), highest)
                    : lower);
  }

  private JobSpec fitted(JobSpec job, int present) {
    int min = submission.minSites();
    int cohort = Math.max(min, Math.min(RoundRules.MAX_COHORT, connected + away));
    int counted = present >= MIN_PRESENT ? present : present + away;
    int quorum =
        submission.openKeys().contains(Submission.QUORUM) ? Math.max(min, counted / 2 + 1) : min;
    return submission.withCohort(job, cohort, Math.min(cohort, quorum));
  }

  static boolean losesASite(Map<String, Willingness> before, Map<String, Willingness> after) {
    return before.entrySet().stream()
        .anyMatch(
            site -> {
              Willingness now = after.getOrDefault(site.getKey(), site.getValue());
              return (site.getValue() == Willingness.ACCEPTS && now != Willingness.ACCEPTS)
                  || (site.getValue().mayAccept() && !now.mayAccept());
            });
  }
}
