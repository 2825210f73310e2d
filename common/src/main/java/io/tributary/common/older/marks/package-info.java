/** Values that tell an older release that a key was stated, although it equals its default. */
package io.tributary.common.older.marks;
