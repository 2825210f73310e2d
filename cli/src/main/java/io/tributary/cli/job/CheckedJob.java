package io.tributary.cli.job;

import io.tributary.common.base.Submission;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.JobSpec;
import io.tributary.common.wire.SiteCheck;
import io.tributary.coordinator.AdminClient;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The sites' answers to a job, or to the fallback that their policies would make it take. */
@NullMarked
record CheckedJob(JobSpec job, Map<String, SiteCheck> answers) {
  private static final Pattern LIMITS =
      Pattern.compile(
          "policy\\.(jobs|models|max-bytes|max-steps-per-task|statistics|analyses does not list)");

  static CheckedJob of(Submission submission, AdminClient coordinator, Consumer<String> warn) {
    JobSpec job = submission.job();
    List<JobSpec> fallbacks = submission.fallbacks();
    Map<String, SiteCheck> answers = coordinator.check(job, fallbacks, submission.openKeys());
    CheckedJob first =
        new CheckedJob(
            fallbacks.isEmpty() ? job : coordinator.choice(job, fallbacks).orElse(job), answers);
    if (first.able() >= submission.minSites() || !first.onlyPoliciesObject()) {
      answers.forEach(
          (site, answer) -> {
            if (!fallbacks.isEmpty() && LIMITS.matcher(String.valueOf(answer.refusal())).find()) {
              warn.accept(
                  site
                      + " may still take part: when the job starts, it takes an earlier release's defaults if the site's policy allows those. All sites then get that method, which may be weaker.");
            }
          });
      return first;
    }
    for (JobSpec fallback : fallbacks) {
      CheckedJob other =
          new CheckedJob(fallback, coordinator.check(fallback, List.of(), submission.openKeys()));
      if (other.able() >= submission.minSites()) {
        answers.forEach(
            (site, answer) -> {
              if (answer.refusal() != null) {
                warn.accept(site + " declines today's defaults: " + OneLine.of(answer.refusal()));
              }
            });
        warn.accept(
            "So the job would take earlier defaults for "
                + String.join(", ", submission.changedKeys(fallback))
                + ".");
        return other;
      }
    }
    return first;
  }

  long able() {
    return answers.values().stream().filter(check -> check.refusal() == null).count();
  }

  /** A steward who has not decided should not be asked about each fallback too. */
  private boolean onlyPoliciesObject() {
    return able() < answers.size()
        && answers.values().stream()
            .map(SiteCheck::refusal)
            .allMatch(
                why ->
                    why == null || LIMITS.matcher(why).find() || why.contains("policy.least-cell"));
  }
}
