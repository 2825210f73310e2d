/** Gradient-boosted trees on summed histograms. */
package io.tributary.common.analysis.trees;
