/**
 * Writes a consistent copy of a coordinator. A backup only reads the home, from any process, so a
 * running coordinator neither helps with it nor waits for it.
 */
package io.tributary.coordinator.backup;
