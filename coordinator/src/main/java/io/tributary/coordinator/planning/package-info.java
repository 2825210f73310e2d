/** Decides with which sites and by which method a job starts. It has no clock, disk or network. */
package io.tributary.coordinator.planning;
