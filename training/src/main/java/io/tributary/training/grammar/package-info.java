/** Reads JSON byte by byte against a schema, so that decoding can leave out wrong tokens. */
@NullMarked
package io.tributary.training.grammar;

import org.jspecify.annotations.NullMarked;
