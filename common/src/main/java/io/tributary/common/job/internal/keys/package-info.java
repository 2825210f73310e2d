/** A job as a tree of keys, and the rules that its reader applies. */
package io.tributary.common.job.internal.keys;
