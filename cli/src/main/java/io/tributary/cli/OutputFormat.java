package io.tributary.cli;

import io.tributary.common.model.KebabCase;

/** For whom a command prints. */
public enum OutputFormat {
  /** People. */
  TEXT,
  /** Machines: one JSON object on the last line of standard output. */
  JSON;

  /** As the user writes it; the help shows a default by this. */
  @Override
  public String toString() {
    return KebabCase.of(this);
  }
}
