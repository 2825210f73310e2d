/** The names that other libraries have for a job's keys. */
package io.tributary.common.config.internal;
