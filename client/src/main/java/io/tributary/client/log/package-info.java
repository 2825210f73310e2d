/**
 * What the coordinator has signed, as the site keeps it: receipts, and a copy of each run's log.
 * These classes verify what arrives, and fetch the entries that are missing.
 */
package io.tributary.client.log;
