/** Loads native libraries, and says what a machine lacks for them. */
package io.tributary.training.natives;
