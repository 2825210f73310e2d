package io.tributary.training.kernels;

import java.nio.ByteBuffer;

/**
 * A matrix in native memory, which a kernel reads in its stored type.
 *
 * @param memory in the processor's byte order
 * @param first the byte at which the first row begins
 * @param step bytes from a row to the next
 * @param bfloat16 else float32
 */
public record NativeRows(ByteBuffer memory, int first, int step, int count, boolean bfloat16) {}
