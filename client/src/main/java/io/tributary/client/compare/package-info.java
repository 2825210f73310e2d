/** Scores the models of a comparison on the same records of a site. */
@NullMarked
package io.tributary.client.compare;

import org.jspecify.annotations.NullMarked;
