/**
 * The layout of a site's home, and the files in it that must outlive a crash: received models, the
 * outbox, a job's local state and the spend file. Each class owns its files and says what survives.
 */
package io.tributary.client.home;
