package io.tributary.client.train;

import org.jspecify.annotations.Nullable;

/**
 * Whether a refusal will go away. It is the cause of the exception that refuses, and stays at the
 * site.
 */
public enum Outlook {
  /** The data is still being read, so the job can be answered soon. */
  READING,
  /** The texts are being tokenized for this job, which is part of its first task. */
  PREPARING,

  /** The trouble says nothing about the job: a trainer has crashed or is busy. */
  PASSING,
  /** The site's set-up or its kind of data rules the job out, whatever its records hold. */
  UNSUITED,
  /** The same job with shorter rounds may fit the site's policy. */
  TOO_MANY_STEPS,
  /** The table has too few rows for exact sums, but could train the same model. */
  TOO_FEW_ROWS,
  /** Every further task of the run would be refused too. */
  LASTING;

  private static final class Cause extends Exception {
    private static final long serialVersionUID = 1L;
    private final Outlook outlook;

    Cause(Outlook outlook, @Nullable Throwable cause) {
      super(outlook.name(), cause, false, false);
      this.outlook = outlook;
    }
  }

  /** Returns the cause that gives a refusal this outlook. */
  public Exception cause(@Nullable Throwable underlying) {
    return new Cause(this, underlying);
  }

  public boolean isThatOf(Throwable refusal) {
    return refusal.getCause() instanceof Cause cause && cause.outlook == this;
  }
}
