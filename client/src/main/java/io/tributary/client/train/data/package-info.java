/** A site's data as one job reads it: the examples, their targets and their split. */
package io.tributary.client.train.data;
