/**
 * A site's data as a job reads it. Each kind of data implements {@code Dataset}, and {@code
 * Datasets} chooses among them.
 */
package io.tributary.client.train.internal.data;
