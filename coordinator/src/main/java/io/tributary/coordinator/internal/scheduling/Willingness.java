package io.tributary.coordinator.internal.scheduling;

import io.tributary.common.wire.v1.CheckAnswer;
import io.tributary.common.wire.v1.Obstacle;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** What a site's answer to a check means for a queued job. */
@NullMarked
enum Willingness {
  ACCEPTS,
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
    // Released sites tell these two only by their reasons.
    if (answer.getReason().startsWith("its steward has not decided")) {
      return UNAPPROVED;
    }
    if (answer.getReason().startsWith("this site's policy.models")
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

  /** Sites up to release f0be87fc send only their reason. */
  private static Willingness ofOlderSite(String why) {
    if (why.startsWith("quiet hours")) {
      return UNDECIDED;
    }
    return LIMITS.matcher(why).find() ? OVER_LIMIT : DECLINES;
  }

  boolean mayAccept() {
    return this == ACCEPTS || this == UNDECIDED || this == UNAPPROVED;
  }

  boolean mayKnowAFallback() {
    return this == UNAPPROVED || this == OTHER_MODEL;
  }
}
