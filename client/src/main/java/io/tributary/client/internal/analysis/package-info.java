/**
 * A site's exact releases of a table: statistics, analyses, trees and solved models. {@code
 * ReleasePolicy} says which of them a site gives, and {@code ReleaseGate} compares each one's rows
 * with those of the earlier ones. The room also holds an analysis's rows fixed, and computes its
 * sums.
 */
package io.tributary.client.internal.analysis;
