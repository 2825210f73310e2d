package io.tributary.coordinator.sites;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.config.ClosestName;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.store.EjectedSites;
import java.util.Set;
import java.util.TreeSet;

/**
 * One site in the answers of the admin API.
 *
 * @param site its name
 * @param connected whether it is there, or was when it was ejected
 * @param ejected whether it is refused until it is readmitted
 * @param address where it is connected from; absent if it is not
 * @param known false when it was ejected without being connected, and no job ever asked it
 * @param similar a known site whose name is much like that of an unknown one, and that is not
 *     ejected; absent if there is none
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record SiteView(
    String site,
    boolean connected,
    boolean ejected,
    String address,
    boolean known,
    String similar) {
  /** A site that is known to exist. */
  public SiteView(String site, boolean connected, boolean ejected, String address) {
    this(site, connected, ejected, address, true, null);
  }

  /** One that was ejected while it was away: its name may be mistyped. */
  public static SiteView ejectedAway(SiteName site, Set<SiteName> known, EjectedSites ejected) {
    if (known.contains(site)) {
      return new SiteView(site.value(), false, true, null);
    }
    Set<SiteName> others = new TreeSet<>(known);
    others.removeAll(ejected.names());
    String similar =
        ClosestName.of(site.value(), others.stream().map(SiteName::value).toList()).orElse(null);
    return new SiteView(site.value(), false, true, null, false, similar);
  }
}
