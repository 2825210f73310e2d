package io.tributary.coordinator.results;

import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.round.Attendance;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Whose validation data a score covers.
 *
 * @param others the job's other sites. One that was away is not even asked, so the evaluation's own
 *     record does not know of it.
 */
public record ScoredSites(List<String> covered, List<String> others) {
  static ScoredSites of(JobView job, RoundRecord.HeldOut score) {
    Set<String> others = new TreeSet<>();
    score.sites().forEach(site -> others.add(site.site()));
    if (job.sites() != null) {
      others.addAll(job.sites());
    }
    if (job.missingSites() != null) {
      others.addAll(job.missingSites().keySet());
    }
    List<String> covered =
        score.sites().stream()
            .filter(RoundRecord.SiteLoss::counts)
            .map(RoundRecord.SiteLoss::site)
            .toList();
    covered.forEach(others::remove);
    return new ScoredSites(covered, List.copyOf(others));
  }

  public int total() {
    return covered.size() + others.size();
  }

  /** Returns "all sites", or a count such as "2 of 3 sites". */
  public String count() {
    return others.isEmpty() ? "all sites" : covered.size() + " of " + total() + " sites";
  }

  /** Returns a phrase such as "north, south, but not west". */
  public String names() {
    return Attendance.names(covered)
        + (others.isEmpty() ? "" : ", but not " + Attendance.names(others));
  }
}
