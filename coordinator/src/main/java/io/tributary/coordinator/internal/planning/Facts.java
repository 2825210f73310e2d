package io.tributary.coordinator.internal.planning;

import io.tributary.common.job.JobSpec;
import io.tributary.common.wire.v1.SiteLimits;
import io.tributary.coordinator.internal.sites.SiteVersion;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * All that a plan rests on, beside the job.
 *
 * @param sites those that could train the job, sorted by name
 * @param answers to the questions that earlier plans of this job have asked
 * @param clocks empty if the job is to be planned with the sites that are here now
 */
public record Facts(
    Purpose purpose, List<Site> sites, Map<Plan.Ask, Answers> answers, Optional<StartWait> clocks) {

  /** Says how much the sites are asked. */
  public enum Purpose {
    /** Sites answer a job anyway when it begins, so they get only the questions that shape it. */
    START,
    /** Every site answers the planned job. */
    SIMULATION,
    /** They also answer an alternative to a costly fallback. */
    PREVIEW
  }

  public enum Presence {
    CONNECTED,
    AWAY,
    /** It was here under a coordinator that kept no versions, so its version is a guess. */
    AWAY_SINCE_UPGRADE,
    NEVER_SEEN
  }

  /**
   * A site without a version has no say in the job's defaults.
   *
   * @param limits as it last told them; they count only while it cannot be asked
   */
  public record Site(
      String name,
      Presence presence,
      String whyAway,
      Optional<SiteVersion> version,
      Optional<SiteLimits> limits) {
    public static Site connected(String name) {
      return new Site(name, Presence.CONNECTED, "", Optional.empty(), Optional.empty());
    }

    boolean isAway() {
      return presence != Presence.CONNECTED;
    }

    boolean lacks(String capability) {
      return version.filter(known -> !known.capabilities().contains(capability)).isPresent();
    }

    boolean canRun(JobSpec job) {
      return version.filter(known -> known.objection(job).isEmpty()).isPresent();
    }

    /** A site that can run none of them has no say either. */
    int firstKnown(List<JobSpec> choices) {
      return IntStream.range(0, choices.size())
          .filter(i -> canRun(choices.get(i)))
          .findFirst()
          .orElse(0);
    }
  }

  List<Site> away() {
    return sites.stream().filter(Site::isAway).toList();
  }

  int connected() {
    return sites.size() - away().size();
  }
}
