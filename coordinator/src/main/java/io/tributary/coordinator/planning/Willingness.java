package io.tributary.coordinator.planning;

import io.tributary.common.wire.v1.CheckAnswer;
import io.tributary.common.wire.v1.Permission;

/** What a site's answer to a check means for a job's plan. */
public enum Willingness {
  ACCEPTS,
  /** It has not answered in time. */
  SILENT,
  UNDECIDED,
  /** Its steward has not decided. */
  UNAPPROVED,

  /** Its policy declines the job's digest, rounds, bytes, steps or exact sums. */
  OVER_LIMIT,
  /** It has too few rows for a table's exact sums, and could train the model instead. */
  TOO_SMALL,
  DECLINES;

  static Willingness of(CheckAnswer answer) {
    if (answer.getReason().isEmpty()) {
      return ACCEPTS;
    } else if (answer.getLacking() == Permission.PERMISSION_OF_STEWARD) {
      return UNAPPROVED;
    }
    return switch (answer.getObstacle()) {
      case OBSTACLE_PASSING -> UNDECIDED;
      case OBSTACLE_LIMIT -> OVER_LIMIT;
      case OBSTACLE_FEW_ROWS -> TOO_SMALL;
      case OBSTACLE_OTHER, OBSTACLE_UNSPECIFIED, UNRECOGNIZED -> DECLINES;
    };
  }

  public boolean mayAccept() {
    return this == ACCEPTS || this == SILENT || this == UNDECIDED || this == UNAPPROVED;
  }
}
