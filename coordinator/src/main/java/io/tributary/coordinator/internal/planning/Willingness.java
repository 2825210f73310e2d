package io.tributary.coordinator.internal.planning;

import io.tributary.common.wire.v1.CheckAnswer;
import io.tributary.common.wire.v1.Obstacle;
import io.tributary.common.wire.v1.Permission;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** What a site's answer to a check means for a job's plan. */
public enum Willingness {
  ACCEPTS,
  /** It has not answered in time. */
  SILENT,
  UNDECIDED,
  /** Its steward has not decided, but may have approved the file as an earlier release read it. */
  UNAPPROVED,
  /** Its policy lists other models, and perhaps the one of earlier defaults. */
  OTHER_MODEL,
  /** Its policy declines the job, but may allow it with earlier defaults. */
  OVER_LIMIT,
  /** It has too few rows for a table's exact sums, and could train the model instead. */
  TOO_SMALL,
  DECLINES;

  private static final Pattern LIMITS =
      Pattern.compile("policy\\.(jobs|max-rounds|max-bytes|max-steps-per-task)");

  static Willingness of(CheckAnswer answer) {
    if (answer.getReason().isEmpty()) {
      return ACCEPTS;
    }
    Permission lacking =
        answer.getLacking() == Permission.PERMISSION_UNSPECIFIED
            ? lackingAtOlderSite(answer.getReason())
            : answer.getLacking();
    if (lacking == Permission.PERMISSION_OF_STEWARD) {
      return UNAPPROVED;
    } else if (lacking == Permission.PERMISSION_FOR_MODEL
        && answer.getObstacle() != Obstacle.OBSTACLE_LIMIT) {
      return OTHER_MODEL;
    }
    return switch (answer.getObstacle()) {
      case OBSTACLE_PASSING -> UNDECIDED;
      case OBSTACLE_LIMIT -> OVER_LIMIT;
      case OBSTACLE_FEW_ROWS -> TOO_SMALL;
      case OBSTACLE_OTHER, UNRECOGNIZED -> DECLINES;
      case OBSTACLE_UNSPECIFIED -> ofOlderSite(answer.getReason());
    };
  }

  private static Permission lackingAtOlderSite(String why) {
    if (why.startsWith("its steward has not decided")) {
      return Permission.PERMISSION_OF_STEWARD;
    }
    return why.startsWith("this site's policy.models")
        ? Permission.PERMISSION_FOR_MODEL
        : Permission.PERMISSION_NONE;
  }

  /** Sites up to release f0be87fc send only their reason. */
  private static Willingness ofOlderSite(String why) {
    if (why.startsWith("quiet hours")) {
      return UNDECIDED;
    }
    return LIMITS.matcher(why).find() ? OVER_LIMIT : DECLINES;
  }

  /** Coordinators up to release e80562da pass on only the reason. */
  public static Willingness fromOlderCoordinator(@Nullable String why) {
    if (why == null) {
      return ACCEPTS;
    } else if (why.startsWith("its steward has not decided")
        || why.startsWith("no answer within")) {
      return UNDECIDED;
    } else if (why.startsWith("exact sums need")) {
      return TOO_SMALL;
    }
    return why.matches(".*policy\\.(statistics|analyses does not list).*")
        ? OVER_LIMIT
        : ofOlderSite(why);
  }

  public boolean mayAccept() {
    return this == ACCEPTS || this == SILENT || this == UNDECIDED || this == UNAPPROVED;
  }
}
