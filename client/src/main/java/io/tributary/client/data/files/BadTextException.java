package io.tributary.client.data.files;

import java.io.IOException;

/** A file, or the rest of one, that cannot be made sense of; its reader reports it. */
public final class BadTextException extends IOException {
  private static final long serialVersionUID = 1L;

  /** Says what is wrong and what to do. */
  public BadTextException(String message) {
    super(message);
  }
}
