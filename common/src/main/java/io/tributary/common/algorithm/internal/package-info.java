/** Helpers for the rules of a job that other modules use, and that are no public API. */
package io.tributary.common.algorithm.internal;
