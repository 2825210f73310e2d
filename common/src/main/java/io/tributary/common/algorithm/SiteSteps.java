package io.tributary.common.algorithm;

import io.tributary.common.config.Checks;

/**
 * How far a site may go from the job's number of local steps, by its own configuration: a slow site
 * does fewer and still makes the deadline (the device heterogeneity of Li et al., "Federated
 * optimization in heterogeneous networks", 2020, section 3).
 *
 * @param least fewest optimizer steps a round
 * @param most optimizer steps a round
 * @param minPasses how often a site that chooses nothing reads its examples at least, over all
 *     rounds together. Each round continues where the last one stopped; default: no minimum
 */
public record SiteSteps(Integer least, Integer most, Integer minPasses) {
  /** A range without a minimum of passes. */
  public SiteSteps(Integer least, Integer most) {
    this(least, most, null);
  }

  /** Checks every value. */
  public SiteSteps {
    Checks.required("local.site-steps.least", least);
    Checks.required("local.site-steps.most", most);
    Checks.range("local.site-steps.least", least, 1, LocalTraining.MAX_STEPS);
    Checks.range("local.site-steps.most", most, least, LocalTraining.MAX_STEPS);
    if (minPasses != null) {
      Checks.range("local.site-steps.min-passes", minPasses, 1, 10_000);
    }
  }
}
