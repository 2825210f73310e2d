package io.tributary.coordinator.planning;

import io.tributary.common.job.JobSpec;
import io.tributary.common.wire.v1.SiteLimits;
import io.tributary.coordinator.sites.SiteVersion;
import java.util.List;
import java.util.Map;
import java.util.Optional;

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
    /** They also answer the plan's alternatives. */
    PREVIEW
  }

  public enum Presence {
    CONNECTED,
    AWAY,

    NEVER_SEEN
  }

  /**
   * A site that could train the job.
   *
   * @param version empty if it is not known
   * @param limits as it last told them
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

    /** Adds to why it is away that it will not take a job when it returns, if that is known. */
    Site awayFrom(JobSpec job) {
      return objection(job)
          .map(why -> new Site(name, presence, whyAway + ", and " + why, version, limits))
          .orElse(this);
    }

    Optional<String> objection(JobSpec job) {
      return version
          .flatMap(known -> known.objection(job))
          .or(() -> new KnownLimits(this).objection(job));
    }

    boolean isAway() {
      return presence != Presence.CONNECTED;
    }
  }

  List<Site> away() {
    return sites.stream().filter(Site::isAway).toList();
  }

  /** Returns how many sites have ever connected, and so have told what they require. */
  long seen() {
    return sites.stream().filter(site -> site.presence() != Presence.NEVER_SEEN).count();
  }

  int connected() {
    return sites.size() - away().size();
  }
}
