/** Deletes the files of an ended job. */
package io.tributary.coordinator.deletion;
