package io.tributary.coordinator.job;

import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.round.Attendance;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * The sites that a job needs for its next step.
 *
 * @param sites how many must be ready
 * @param usable whether a site may be one of them
 * @param settled sites whose part in this step is over, whether they are connected or not
 * @param members of the committee of secure aggregation, if the step needs any
 * @param membersNeeded how many of those must be ready
 */
@NullMarked
public record SiteNeed(
    int sites,
    Predicate<SiteName> usable,
    Map<SiteName, Attendance.Standing> settled,
    Set<SiteName> members,
    int membersNeeded) {
  static final SiteNeed NONE = new SiteNeed(0, site -> true, Map.of(), Set.of(), 0);
}
