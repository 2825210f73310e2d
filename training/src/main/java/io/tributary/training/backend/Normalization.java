package io.tributary.training.backend;

import org.jspecify.annotations.Nullable;

/**
 * One application of LayerNorm or RMSNorm: y = gain · normalized + bias. The forward pass writes
 * the last two tensors, and the backward pass reads them.
 *
 * @param centered true for LayerNorm, which subtracts the mean
 * @param gain (1, width)
 * @param bias (1, width), or null
 * @param normalized of the input's shape: the centered input times {@code inverseRms}
 * @param inverseRms (N, 1), or (N, heads) for a norm of each head: 1 / √(mean square + epsilon)
 */
public record Normalization(
    boolean centered,
    double epsilon,
    Weight gain,
    @Nullable Weight bias,
    Tensor normalized,
    Tensor inverseRms) {}
