/** Encrypted files for what a site cannot hold in memory, or must not lose when it is killed. */
@NullMarked
package io.tributary.common.spill;

import org.jspecify.annotations.NullMarked;
