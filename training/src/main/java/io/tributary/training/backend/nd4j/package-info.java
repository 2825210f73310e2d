/**
 * The ND4J back end: weights, activations and gradients are ND4J's arrays, which a CUDA build keeps
 * on the GPU. Only {@code Transfers} moves values between host and device, and only {@code Ops}
 * computes. The other classes make views and call these two.
 */
package io.tributary.training.backend.nd4j;
