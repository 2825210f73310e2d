/**
 * Reads files or a database query as one table, and stores its cells compactly. It converts a
 * site's columns into a job's, and reports what does not fit.
 */
package io.tributary.client.data.internal.tables;
