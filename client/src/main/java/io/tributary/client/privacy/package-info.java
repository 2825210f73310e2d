/**
 * Differential privacy and secure aggregation at a site. The account chooses the noise and keeps
 * the budget; the masks hide an update from the coordinator. The mathematics is in {@code
 * common.privacy} and {@code common.masks}.
 */
package io.tributary.client.privacy;
