/**
 * All that a client keeps, behind one interface, so that a simulation can keep it in memory. The
 * implementation for a real site joins the home's files, the log and the privacy account, and
 * collects finished models.
 */
package io.tributary.client.storage;
