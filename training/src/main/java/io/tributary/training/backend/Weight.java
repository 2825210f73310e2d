package io.tributary.training.backend;

import org.jspecify.annotations.Nullable;

/**
 * One tensor of a model.
 *
 * @param gradient of the same shape; null unless the tensor is trained
 * @param transposed whether a linear layer's matrix is stored (out, in), as in most checkpoints
 */
public record Weight(Tensor value, @Nullable Tensor gradient, boolean transposed) {}
