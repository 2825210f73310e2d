/** Masked sums: the arithmetic and the statements that sites and coordinator share. */
package io.tributary.common.masks;
