/** The tensors of an export, the block that pools among them, and how they are written. */
package io.tributary.training.export.internal.tensors;
