/**
 * A site's part in exact analyses. It checks an analysis against the policy, holds the rows fixed
 * from the first round on, and computes the site's sums.
 */
package io.tributary.client.internal.analysis;
