/** A last layer that is trained on the cached vectors of a frozen encoder. */
@NullMarked
package io.tributary.training.frozen;

import org.jspecify.annotations.NullMarked;
