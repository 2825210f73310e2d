package io.tributary.coordinator.round;

import io.tributary.common.tls.SiteName;
import java.util.Map;
import java.util.SortedSet;

/**
 * What can happen to a round. Every event carries the time at which its owner took it from the
 * queue, so that the machine itself never looks at a clock.
 */
public sealed interface RoundEvent {
  /** Monotonic milliseconds. */
  long nowMillis();

  /** An event about one site's task in one attempt. */
  sealed interface OfTask extends RoundEvent {
    /** The site, by its certificate. */
    SiteName site();

    /** The attempt in which the task was offered, as the site's message names it. */
    int attempt();
  }

  /** What a site waits to have answered: something became of its update. */
  sealed interface OfUpload extends OfTask {}

  /** The round may start; these sites are connected. */
  record Began(long nowMillis, SortedSet<SiteName> connected)
      implements RoundEvent, EvaluationEvent {}

  /** A site connected, for the first time or again. */
  record SiteConnected(long nowMillis, SiteName site) implements RoundEvent, EvaluationEvent {}

  /** A site's connection is gone. */
  record SiteDisconnected(long nowMillis, SiteName site, long extraGraceMillis)
      implements RoundEvent, EvaluationEvent {}

  /** The site takes the task. */
  record TaskAccepted(long nowMillis, SiteName site, int attempt)
      implements OfTask, EvaluationEvent.OfTask {}

  /** The site's policy refuses the task, for a reason in the site's words. */
  record TaskRefused(long nowMillis, SiteName site, int attempt, String reason)
      implements OfTask, EvaluationEvent.OfTask {}

  /** The site takes no task for now. The job sees it as disconnected until it does again. */
  record TaskPostponed(long nowMillis, SiteName site, int attempt)
      implements OfTask, EvaluationEvent.OfTask {}

  /** The coordinator's operator has ejected the site, which may be away. */
  record Ejected(long nowMillis, SiteName site, int attempt)
      implements OfTask, EvaluationEvent.OfTask {}

  /** Local work advances: so many steps or windows are done. */
  record WorkAdvanced(long nowMillis, SiteName site, int attempt, long done, long total)
      implements OfTask, EvaluationEvent.OfTask {}

  /** An upload was offered or advanced: so many of its bytes are verified. */
  record UploadAdvanced(long nowMillis, SiteName site, int attempt, long doneBytes, long totalBytes)
      implements OfUpload {}

  /**
   * The site committed its upload, the update passed every check and is on disk. May come again for
   * the same update.
   */
  record UpdateDurable(long nowMillis, SiteName site, int attempt, UpdateReceipt receipt)
      implements OfUpload {}

  /** The site's update failed a check; the reason names values and bounds. */
  record UpdateRefused(long nowMillis, SiteName site, int attempt, String reason)
      implements OfUpload {}

  /**
   * Tasks have made no progress for as long as they may. Never one whose update is being committed.
   *
   * @param pausesMillis how long each has stood still
   */
  record Stalled(long nowMillis, Map<SiteName, Long> pausesMillis)
      implements RoundEvent, EvaluationEvent {}

  /** A timer that the machine asked for has fired, or the owner is just being careful. */
  record TimePassed(long nowMillis) implements RoundEvent, EvaluationEvent {}

  /** The sum of a masked round's keys is durable. */
  record Opened(long nowMillis) implements RoundEvent {}

  /** The updates of this attempt were folded into a new model. */
  record Folded(long nowMillis, int attempt) implements RoundEvent {}

  /** The new model is durable and is the head; its digest is the SHA-256 in hex. */
  record Published(long nowMillis, int attempt, String modelDigest) implements RoundEvent {}

  /** Opening, folding or publishing failed; the old head still stands. */
  record AggregationFailed(long nowMillis, int attempt, String reason) implements RoundEvent {}

  /** The job ends, whatever the round is doing; only an aggregation under way is finished first. */
  record Stopped(long nowMillis, String reason) implements RoundEvent, EvaluationEvent {}
}
