package io.tributary.training.backend;

/** The GPU has no room for an allocation, perhaps because of another process. */
public final class GpuFullException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public GpuFullException() {
    super("the GPU is full");
  }
}
