package io.tributary.training.backend;

/** The activation functions of the model families. */
public enum Activation {
  /**
   * SiLU(gate) · up. Its input is twice as wide as its output, and has the gate's columns first.
   */
  SWIGLU,
  /** The same with the exact GELU in place of SiLU. */
  GEGLU,
  /** The same with GELU's approximation by tanh. */
  GEGLU_TANH,
  /** The exact GELU. */
  GELU_ERF,
  /** GELU's approximation by tanh. */
  GELU_TANH,
  TANH,
  RELU,
  SILU
}
