/** A complete job: its keys, their checks, and how it is read, edited and written. */
package io.tributary.common.job;
