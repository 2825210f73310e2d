package io.tributary.client.config;

import io.tributary.common.job.PrivacyRules;

/**
 * What a site gives away of each record, over all jobs, for ever: {@code privacy} of its file. A
 * site with a budget takes private jobs only.
 *
 * @param partial whether it takes part in a job until the budget is spent; by default it refuses
 *     one that does not fit whole
 */
public record SiteBudget(Double epsilon, Double delta, Boolean partial) {
  /** Checks the bounds. */
  public SiteBudget {
    PrivacyRules.requireBounds(epsilon, delta, "a site's budget");
    partial = Boolean.TRUE.equals(partial);
  }
}
