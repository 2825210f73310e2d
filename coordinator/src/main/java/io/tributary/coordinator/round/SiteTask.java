package io.tributary.coordinator.round;

import io.tributary.common.time.Durations;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * One selected site's task in a round, as both machines keep it.
 *
 * @param attempt attempt in which the task was offered; a retained update keeps its own
 * @param state where the site stands
 * @param lostAtMillis since when the site is disconnected, if it is
 * @param rejoins how often the site came back while the task was open
 * @param patience how long the others wait for it
 * @param postponed whether the site has said that it takes the task later, as in its quiet hours
 */
public record SiteTask(
    int attempt,
    SiteState state,
    OptionalLong lostAtMillis,
    int rejoins,
    Patience patience,
    boolean postponed) {
  /** How long a phase stays open for a site when all others have answered. */
  public enum Patience {
    /** Until it answers, stalls, or the deadline passes. */
    FULL,
    /** As long again as the others took. */
    SHORT,
    /** Not at all: its result counts if it comes in time. */
    NONE;

    /** The same after so many results that came too late. */
    public Patience less(int misses) {
      if (misses == 0) {
        return this;
      }
      return this == FULL && misses == 1 ? SHORT : NONE;
    }
  }

  static SiteTask offered(int attempt, Patience patience) {
    return new SiteTask(attempt, new SiteState.Offered(), OptionalLong.empty(), 0, patience, false);
  }

  SiteTask with(SiteState next) {
    return new SiteTask(attempt, next, lostAtMillis, rejoins, patience, postponed);
  }

  SiteTask lostAt(long nowMillis) {
    return new SiteTask(attempt, state, OptionalLong.of(nowMillis), rejoins, patience, postponed);
  }

  SiteTask postponing() {
    return new SiteTask(attempt, state, lostAtMillis, rejoins, patience, true);
  }

  /** The task starts over under its old key; the site itself knows what of it is already done. */
  SiteTask reoffered() {
    return new SiteTask(
        attempt, new SiteState.Offered(), OptionalLong.empty(), rejoins + 1, patience, false);
  }

  /** Drops the site if it has been away for the whole grace. */
  SiteTask expired(long nowMillis, long graceMillis) {
    return isAway() && nowMillis - lostAtMillis.getAsLong() >= graceMillis
        ? with(
            new SiteState.Dropped(
                "%s, and did not return within %s"
                    .formatted(departure(), Durations.ofMillis(graceMillis))))
        : this;
  }

  SiteTask waitedFor(Patience other) {
    return new SiteTask(attempt, state, lostAtMillis, rejoins, other, postponed);
  }

  /** Whether the site is connected and something is expected from it. */
  boolean isAtWork() {
    return state.isWorking() && lostAtMillis.isEmpty();
  }

  /** Whether something is expected from the site, and it is not connected. */
  boolean isAway() {
    return state.isWorking() && lostAtMillis.isPresent();
  }

  /** The task is given up, because it has stood still for so long. */
  SiteTask stalled(long pauseMillis) {
    return with(
        new SiteState.Late(
            "it made no progress for " + Durations.ofMillis(pauseMillis) + " while " + activity()));
  }

  /** The task's end when its round closes without it. */
  SiteTask closed(String closing) {
    if (!state.isWorking()) {
      return this;
    }
    return lostAtMillis.isPresent()
        ? with(new SiteState.Dropped(departure() + ", and was still away when " + closing))
        : with(new SiteState.Late("it was still " + activity() + " when " + closing));
  }

  /** Whether it may still bring a result: a dropped site can rejoin, or its upload was complete. */
  public boolean isOpen() {
    return state.isWorking() || state instanceof SiteState.Dropped;
  }

  /** Of its update, if that counts. */
  public Optional<UpdateReceipt> receipt() {
    if (state instanceof SiteState.Folded folded) {
      return Optional.of(folded.receipt());
    }
    return state instanceof SiteState.Durable durable
        ? Optional.of(durable.receipt())
        : Optional.empty();
  }

  boolean isDurable() {
    return state instanceof SiteState.Durable;
  }

  /** Whether the site's part ended with its ejection: it may come back, once it is readmitted. */
  boolean isEjected() {
    return state instanceof SiteState.Refused refused && refused.isEjected();
  }

  /** Whether the site itself has turned the task down. */
  public boolean isDeclined() {
    return state instanceof SiteState.Refused refused
        && !refused.isEjected()
        && !refused.failedCheck();
  }

  /** Whether the site is not asked again in the round. */
  public boolean isExcluding() {
    return state instanceof SiteState.Refused && !isEjected();
  }

  private String departure() {
    return postponed ? "it postponed its task" : "it disconnected while " + activity();
  }

  private String activity() {
    if (state instanceof SiteState.Offered) {
      return "expected to answer";
    }
    return state instanceof SiteState.Accepted ? "getting ready" : state.label();
  }
}
