/**
 * Takes jobs from the queue to their end, and shares the sites among them. {@code Sites} brings
 * each site's messages to the right job. The rounds of one job are in {@code coordinator.job}.
 */
package io.tributary.coordinator.internal.scheduling;
