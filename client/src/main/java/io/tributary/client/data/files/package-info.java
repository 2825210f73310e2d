/**
 * Turns a site's files or its query into rows. It lists the files, detects their format, and parses
 * CSV, JSON and CoNLL within fixed bounds.
 */
package io.tributary.client.data.files;
