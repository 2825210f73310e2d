/**
 * A site's exact releases of a table: statistics, analyses, trees and solved models. {@code
 * ReleasePolicy} says which of them a site gives, and {@code ReleaseGate} compares each one's rows
 * with those of the earlier ones. {@code SiteAnalysis} computes an analysis's sums, on rows that
 * are held fixed.
 */
package io.tributary.client.analysis;
