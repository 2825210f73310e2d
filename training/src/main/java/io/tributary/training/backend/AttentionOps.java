package io.tributary.training.backend;

/**
 * The operations that depend on where the sequences of one micro-batch lie among its N rows. A back
 * end prepares their masks and angles once, and every layer uses them.
 */
public interface AttentionOps {
  /**
   * Applies rotary position embeddings in place.
   *
   * @param queriesAndKeys (N, (H + K) · s)
   * @param inverse true to rotate back, as the backward pass does with the gradient
   */
  void rotate(int layer, Tensor queriesAndKeys, boolean inverse);

  /**
   * Scaled dot-product attention within each sequence. A sequence with a cache appends its keys and
   * values to this layer's.
   *
   * @param qkv (N, (H + 2K) · s): the queries, then the keys, then the values
   * @param output (N, H · s)
   */
  void forward(int layer, Tensor qkv, Tensor output);

  /** Writes the gradient of qkv. It computes the attention weights again, so none are kept. */
  void backward(int layer, Tensor qkv, Tensor gradOutput, Tensor gradQkv);
}
