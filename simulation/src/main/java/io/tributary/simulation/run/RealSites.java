package io.tributary.simulation.run;

import io.tributary.client.consent.PolicyChecks;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Requirement;
import io.tributary.common.stated.MaskedJobs;
import io.tributary.common.stated.Submission;
import io.tributary.simulation.virtual.SiteTerms;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Which real sites would take a job's file, by what they require.
 *
 * @param taking the values of {@code policy.require}, the strictest first
 * @param whyNoMasks null unless the job's keys rule out the masks that it would need
 */
public record RealSites(List<Requirement> taking, @Nullable String whyNoMasks) {

  static RealSites of(Submission written) {
    boolean plain = MaskedJobs.isPlain(written.job());
    Optional<String> obstacle = plain ? MaskedJobs.obstacle(written) : Optional.empty();
    JobSpec planned = plain && obstacle.isEmpty() ? MaskedJobs.of(written).job() : written.job();
    return new RealSites(
        Stream.of(Requirement.values())
            .filter(each ->
                each == Requirement.NOTHING
                    || PolicyChecks.objectionToModel(
                            Kinds.with(SiteTerms.NONE.policy(), "require", each), planned)
                        .isEmpty())
            .toList(),
        obstacle.orElse(null));
  }

  /** Says it in one line. */
  public String text() {
    return switch (taking.getFirst()) {
      case DIFFERENTIAL_PRIVACY ->
          "Real sites take this job within their budgets, whatever they require.";
      case SECURE_AGGREGATION ->
          "Real sites take this job if they require secure-aggregation (three or more) or nothing, but not differential-privacy.";
      case NOTHING ->
          "Real sites take this job only if they require nothing."
              + (whyNoMasks == null
                  ? ""
                  : " It cannot have secure aggregation: " + whyNoMasks + ".");
    };
  }
}
