/**
 * Turns a site's files into rows. It lists the files, detects their format and encoding, and parses
 * CSV, JSON and CoNLL within fixed bounds. Tables, texts and conversations all read through {@code
 * RowReader}.
 */
package io.tributary.client.data.internal.files;
