package io.tributary.coordinator.ledger;

import io.tributary.common.tls.SiteName;
import org.jspecify.annotations.NullMarked;

/**
 * A site's newest answer to a job.
 *
 * @param reason in the site's words; empty if it has accepted or not answered
 */
@NullMarked
public record AnswerRow(SiteName site, Kind kind, String reason) {
  /** What the site has said. The names are stored. */
  public enum Kind {
    /** Nothing yet. */
    NONE,
    ACCEPTED,
    /** It waits for its steward. */
    UNDECIDED,
    /** It has accepted, but keeps its quiet hours. */
    RESTING,
    DECLINED
  }

  /** Returns the row of a site that is still to answer. */
  public static AnswerRow none(SiteName site) {
    return new AnswerRow(site, Kind.NONE, "");
  }
}
