/**
 * The experiments of {@code privacy attack}: every attack under every defence, and poisoning under
 * every aggregation rule.
 */
package io.tributary.simulation.experiment;
