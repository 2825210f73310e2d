/**
 * Reads jobs and their results from the ledger and the home, and fetches their models. It changes
 * nothing there, and needs no running coordinator.
 */
package io.tributary.coordinator.views;
