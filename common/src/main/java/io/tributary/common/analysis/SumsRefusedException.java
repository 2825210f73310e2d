package io.tributary.common.analysis;

/** A site sends no sums. The message travels to the coordinator, so it tells nothing of rows. */
public final class SumsRefusedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** With the reason. */
  public SumsRefusedException(String reason) {
    super(reason);
  }
}
