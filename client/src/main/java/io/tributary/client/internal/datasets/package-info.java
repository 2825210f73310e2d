/** A site's named data sets: how its file states them, and what a coordinator may list of them. */
@NullMarked
package io.tributary.client.internal.datasets;

import org.jspecify.annotations.NullMarked;
