package io.tributary.coordinator.round;

import java.util.Locale;

/**
 * Where one selected site stands with its task: what the round's record and the admin API show.
 *
 * <pre>
 * TRAIN     Offered → Accepted → Training → Uploading → Durable → Folded
 * EVALUATE  Offered → Accepted → Evaluating → Reported
 * any working state → Dropped | Late | Refused;   Dropped → Offered when the site comes back in time
 * </pre>
 */
public sealed interface SiteState {
  /**
   * Its own name, in lower case: people see it, and it is part of the admin API's contract and of
   * the ledger. Rename no state lightly.
   */
  default String label() {
    return getClass().getSimpleName().toLowerCase(Locale.ROOT);
  }

  /** Steps, windows or verified bytes that are done. */
  default long done() {
    return 0;
  }

  /** So many there are; 0 where there is nothing to count. */
  default long total() {
    return 0;
  }

  /** Whether the coordinator still expects something from the site. */
  default boolean isWorking() {
    return this instanceof Offered
        || this instanceof Accepted
        || this instanceof Training
        || this instanceof Evaluating
        || this instanceof Uploading;
  }

  /** For people: why its part ended without a result; empty while it may still have one. */
  default String reason() {
    return "";
  }

  /** The same in the coordinator's words only, fit for every site to read. */
  default String publicReason() {
    return reason();
  }

  /** The task was sent and nothing heard yet. */
  record Offered() implements SiteState {}

  /** The site took the task and is fetching the model. */
  record Accepted() implements SiteState {}

  /** The site trains. */
  record Training(long done, long total) implements SiteState {}

  /** The site evaluates the model on its held-out part. */
  record Evaluating(long done, long total) implements SiteState {}

  /** Chunks of the update arrive, or are being checked: only verified bytes are done. */
  record Uploading(long done, long total) implements SiteState {}

  /** The update was checked and is on disk: it counts, and its site was told so. */
  record Durable(UpdateReceipt receipt) implements SiteState {}

  /** The update is part of the published model. */
  record Folded(UpdateReceipt receipt) implements SiteState {}

  /** The site reported its held-out loss. */
  record Reported(HeldOutLoss loss) implements SiteState {}

  /** The site went away for longer than the rejoin grace. */
  record Dropped(String reason) implements SiteState {}

  /** The site was still at work when the round closed without it. */
  record Late(String reason) implements SiteState {
    /** Ledgers and records store only the reason, so these words must never change. */
    static final String HAD_ENOUGH = "the round had its";

    static final String DEADLINE = "deadline";

    /** Whether the round had enough updates without this site. */
    public boolean wasSurplus() {
      return reason.contains(HAD_ENOUGH);
    }

    public boolean missedDeadline() {
      return reason.contains(DEADLINE);
    }
  }

  /** The site refused the task or was ejected, or its result failed a check. */
  record Refused(Cause cause, String reason) implements SiteState {
    /** Who has refused: the coordinator's check, the site, or the operator. */
    public enum Cause {
      FAILED_CHECK,
      DECLINED,
      EJECTED
    }

    private static final String DECLINED = "declined by the site";

    private static final String EJECTED = "ejected by the coordinator's operator";

    /** The site's result has failed a check. */
    public Refused(String reason) {
      this(Cause.FAILED_CHECK, reason);
    }

    /** Reads a refusal that was stored without its cause, as all were up to ledger 4. */
    public static Refused ofOlderRow(String reason) {
      return reason.equals(EJECTED)
          ? ejected()
          : new Refused(reason.startsWith(DECLINED) ? Cause.DECLINED : Cause.FAILED_CHECK, reason);
    }

    /** The site may take no part any more. */
    static Refused ejected() {
      return new Refused(Cause.EJECTED, EJECTED);
    }

    /** Whether it was the operator, who may readmit the site: then it is asked again. */
    boolean isEjected() {
      return cause == Cause.EJECTED;
    }

    /** The site's policy refused the task, in the site's words. */
    public static Refused declined(String words) {
      return new Refused(Cause.DECLINED, DECLINED + ": " + words);
    }

    /** Whether the site sent a result that failed a check, rather than taking no part. */
    public boolean failedCheck() {
      return cause == Cause.FAILED_CHECK;
    }

    @Override
    public String publicReason() { // neither the site's words nor a value of its update
      if (failedCheck()) {
        return "its update failed a check";
      }
      return isEjected() ? EJECTED : DECLINED;
    }
  }
}
