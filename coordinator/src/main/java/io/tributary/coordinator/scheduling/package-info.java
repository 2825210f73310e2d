/**
 * Takes jobs from the queue to their end, and shares the sites among them. Begin at {@link
 * io.tributary.coordinator.scheduling.CoordinatorCore}. The rounds of one job are in {@code
 * coordinator.job}.
 */
package io.tributary.coordinator.scheduling;
