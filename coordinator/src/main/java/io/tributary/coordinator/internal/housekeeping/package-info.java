/** Brings a job's model or result to another place, and deletes an ended job's files. */
package io.tributary.coordinator.internal.housekeeping;
