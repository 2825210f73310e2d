/** The scores that a job reports: their names, their direction and their values. */
package io.tributary.common.measures;
