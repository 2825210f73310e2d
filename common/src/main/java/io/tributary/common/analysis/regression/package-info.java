/** Generalised linear models and Cox regression, by Newton's method on pooled sums. */
package io.tributary.common.analysis.regression;
