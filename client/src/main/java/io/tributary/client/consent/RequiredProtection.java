package io.tributary.client.consent;

import io.tributary.client.config.SitePolicy;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.program.CountingProgram;
import io.tributary.common.program.Release;
import io.tributary.common.program.RoundProgram;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Holds a job to a site's {@code policy.require}. It looks at what the job's program releases, and
 * takes only what it knows to be protected, so a new kind of job is refused.
 */
@NullMarked
final class RequiredProtection {
  private RequiredProtection() {}

  static Optional<String> objection(SitePolicy policy, JobSpec job) {
    RoundProgram program = RoundProgram.of(job);
    return switch (policy.require()) {
      case NOTHING -> Optional.empty();
      case SECURE_AGGREGATION ->
          hasNoise(program) || (isMasked(program) && hidesSmallClasses(policy, job))
              ? Optional.empty()
              : Optional.of(needsMasks(policy, job));
      case DIFFERENTIAL_PRIVACY ->
          hasNoise(program) || isOpenedByItsOwnKey(program)
              ? Optional.empty()
              : job.compare() != null
                  ? Optional.of(
                      "this site requires differential privacy, and a comparison has no noise: its steward can run `tributary evaluate` there")
                  : Optional.of(
                      "this site requires differential privacy: add `privacy: {protect: record, epsilon: 3, delta: 1e-6}` to the job, with an epsilon of your choice, or let the site write `policy: {require: secure-aggregation}` into its file");
    };
  }

  /** Statistics and analyses have no private form. {@code ReleasePolicy} asks for their keys. */
  private static boolean isOpenedByItsOwnKey(RoundProgram program) {
    return program.job().asksStatistics() || program.job().method().isAnalysis();
  }

  private static boolean hasNoise(RoundProgram program) {
    return program.job().protectsRecords()
        && program.evaluation() == RoundProgram.Evaluation.VALIDATION
        && program.releases().stream().allMatch(each -> each.payload().hasNoise());
  }

  /** A job without uploads only evaluates, and an evaluation obeys the requirement by itself. */
  private static boolean isMasked(RoundProgram program) {
    JobSpec job = program.job();
    List<Release> uploads = program.releases();
    return uploads.isEmpty()
        || (job.masksUpdates()
            && job.round().quorum() >= PrivacyRules.FEWEST_MEMBERS
            && !showsSites(job));
  }

  /** Masks do not hide the model, which can spell out a class of a few persons. */
  private static boolean hidesSmallClasses(SitePolicy policy, JobSpec job) {
    return !CountingProgram.learnsClasses(job)
        || policy.leastCell() == 1
        || (job.privacy().leastCell() != null && job.privacy().leastCell() >= policy.leastCell());
  }

  private static boolean showsSites(JobSpec job) {
    return job.analysis() != null && job.analysis().showsSites();
  }

  private static String needsMasks(SitePolicy policy, JobSpec job) {
    String cell =
        CountingProgram.learnsClasses(job) && policy.leastCell() > 1
            ? ", least-cell: " + policy.leastCell()
            : "";
    return "this site requires secure aggregation: %s, or let the site write `policy: {require: nothing}` into its file"
        .formatted(
            showsSites(job)
                ? "leave out analysis.site-effects and analysis.by-site, which show its own sums"
                : "add `privacy: {masked: true%s}` to the job, which then needs three sites"
                    .formatted(cell));
  }
}
