/**
 * Which sites are connected, and what their versions can do. These classes also enrol and renew
 * sites, and bound what is read from them. They know nothing of scheduling.
 */
package io.tributary.coordinator.sites;
