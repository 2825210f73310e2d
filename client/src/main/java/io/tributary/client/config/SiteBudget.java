package io.tributary.client.config;

import io.tributary.common.job.PrivacyRules;

/**
 * What a site gives away of each record, over all jobs, for ever: {@code privacy} of its file. It
 * bounds the private jobs; {@code policy.require} says whether there may be others.
 *
 * @param partial whether it takes part in a job until the budget is spent; by default it refuses
 *     one that does not fit whole
 */
public record SiteBudget(Double epsilon, Double delta, Boolean partial) {
  /** The budget of a site that requires noise or masks, unless its file sets another. */
  public static final SiteBudget DEFAULT = new SiteBudget(8.0, 1e-6, false);

  /** Checks the bounds. */
  public SiteBudget {
    PrivacyRules.requireBounds(epsilon, delta, "a site's budget");
    partial = Boolean.TRUE.equals(partial);
  }
}
