package io.tributary.common.job;

/**
 * How far a site may go from the job's number of local steps, by its own configuration: a slow site
 * does fewer and still makes the deadline (the device heterogeneity of Li et al., "Federated
 * optimization in heterogeneous networks", 2020, section 3).
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.common.algorithm.SiteSteps}.
 */
@Deprecated
public record SiteSteps(Integer least, Integer most) {
  public SiteSteps {
    var unusedButChecked = new io.tributary.common.algorithm.SiteSteps(least, most);
  }

  io.tributary.common.algorithm.SiteSteps current() {
    return new io.tributary.common.algorithm.SiteSteps(least, most);
  }
}
