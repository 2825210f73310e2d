/** Today's build opens what each release stored. lab/releases/record makes the archives. */
@NullMarked
package io.tributary.lab.archives;

import org.jspecify.annotations.NullMarked;
