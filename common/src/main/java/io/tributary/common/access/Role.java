package io.tributary.common.access;

import java.util.Locale;

/** What somebody may do. Each route names the roles that it serves. */
public enum Role {
  /** Steers a coordinator. */
  OPERATOR,
  /** Reads a coordinator's jobs, results and audit. */
  AUDITOR,
  /** Decides on jobs at a site. At the coordinator, reads only what concerns that site. */
  STEWARD,
  /** Only looks: a monitor, or the holder of a view-only link. */
  VIEWER;

  /** The role that a certificate names. */
  public static Role named(String word) {
    return valueOf(word.toUpperCase(Locale.ROOT));
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
