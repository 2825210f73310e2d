/**
 * Decides whether a site agrees to a job. The policy's bounds are checked here, and so are the
 * steward's decisions, the quiet hours and what a job has used so far.
 */
package io.tributary.client.consent;
