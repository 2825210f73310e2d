package io.tributary.coordinator.round;

import io.tributary.common.tls.SiteName;

/** What can happen to a federated evaluation; most of it can happen to a round as well. */
public sealed interface EvaluationEvent
    permits EvaluationEvent.OfTask,
        RoundEvent.Began,
        RoundEvent.SiteConnected,
        RoundEvent.SiteDisconnected,
        RoundEvent.Stalled,
        RoundEvent.TimePassed,
        RoundEvent.Stopped {
  /** Monotonic milliseconds. */
  long nowMillis();

  /** An event about one site's task. */
  sealed interface OfTask extends EvaluationEvent
      permits RoundEvent.TaskAccepted,
          RoundEvent.TaskRefused,
          RoundEvent.TaskPostponed,
          RoundEvent.Ejected,
          RoundEvent.WorkAdvanced,
          OfReport {
    /** The site, by its certificate. */
    SiteName site();
  }

  /** What a site waits to have answered: its report. */
  sealed interface OfReport extends OfTask {}

  /** A site reported its held-out loss. */
  record Reported(long nowMillis, SiteName site, HeldOutLoss loss) implements OfReport {}

  /** A site's report cannot be a measurement; the reason names values and bounds. */
  record ReportRefused(long nowMillis, SiteName site, String reason) implements OfReport {}
}
