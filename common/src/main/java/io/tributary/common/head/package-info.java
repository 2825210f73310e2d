/**
 * Fits a linear head on fixed vectors from the sites' sums, as a regression on the pooled vectors
 * would. It knows nothing of jobs. See docs/design/solved-head.md.
 */
package io.tributary.common.head;
