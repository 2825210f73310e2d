package io.tributary.training.finetune;

/** What a forward pass keeps for the backward pass. The choice changes no bit of the gradient. */
public enum KeptActivations {
  /** No backward pass goes through the blocks. */
  NONE,
  /**
   * Gradient checkpointing: the backward pass computes each block again from its input, which takes
   * about half as long again as a LoRA step.
   */
  BLOCK_INPUTS,
  ALL
}
