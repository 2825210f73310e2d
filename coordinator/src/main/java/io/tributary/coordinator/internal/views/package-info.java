/**
 * Reads jobs and their results from the ledger and the home, as people and programs see them. It
 * changes nothing, and needs no running coordinator.
 */
package io.tributary.coordinator.internal.views;
