package io.tributary.cli.demo;

import io.tributary.coordinator.job.JobStatus;
import io.tributary.simulation.LocalFederation;
import java.io.IOException;
import java.util.Optional;

/**
 * Kills one site with SIGKILL while it trains, and starts it again later: the part of the demo that
 * shows that a site may die.
 *
 * <pre>
 *   waiting ──(trains in the chosen round)──► killed ──(that round is over)──► restarted ──► back
 * </pre>
 *
 * <p>In a job's last round there is no later one to join, so there the site is started again as
 * soon as the coordinator has noticed its loss, and rejoins the round if it is still open.
 */
final class SiteKiller {
  private enum State {
    WAITING,
    KILLED,
    RESTARTED,
    BACK
  }

  /** What the job does while the site is away. */
  enum Meanwhile {
    /** Rounds go on without it. How many depends on the machine. */
    GOES_ON,
    /** The round ends without it. The job is then paused until the site is back. */
    PAUSES,
    /** No round can end without it. */
    WAITS
  }

  private final LocalFederation federation;
  private final String victim;
  private final boolean quick;
  private final Meanwhile meanwhile;

  private State state = State.WAITING;
  private int killRound;
  private boolean paused;

  /**
   * Will kill {@code victim} in round {@code from}, or in the last if there are fewer. If the site
   * is too fast to be caught at work, the next round is tried.
   *
   * @param quick for rounds of milliseconds: it is killed at whatever it does from then on, and
   *     started again at once
   */
  SiteKiller(
      LocalFederation federation, String victim, int from, boolean quick, Meanwhile meanwhile) {
    this.meanwhile = meanwhile;
    this.quick = quick;
    this.federation = federation;
    this.victim = victim;
    this.killRound = from;
  }

  /** Acts on what the coordinator says; a sentence for the user when something happened. */
  Optional<String> observe(JobStatus status) throws IOException, InterruptedException {
    Optional<JobStatus.Site> site =
        status.sites().stream().filter(each -> each.site().equals(victim)).findFirst();
    boolean connected = site.map(JobStatus.Site::connected).orElse(false);
    switch (state) {
      case WAITING -> {
        if (quick
            ? status.round() > 0 && status.round() < status.rounds()
            : status.round() >= Math.min(killRound, status.rounds())
                && site.map(SiteKiller::midTraining).orElse(false)) {
          killRound = status.round();
          long pid = federation.process(victim).pid();
          federation.kill(victim);
          state = State.KILLED;
          return Optional.of(
              "killed site "
                  + victim
                  + " (process "
                  + pid
                  + (quick ? ") in the middle of the job" : ") while it trained"));
        }
      }
      case KILLED -> {
        boolean over =
            status.history().stream().anyMatch(record -> record.round() == killRound)
                || status.round() > killRound;
        boolean last = killRound == status.rounds();
        if (meanwhile == Meanwhile.WAITS ? !connected : over || (last && !connected)) {
          federation.startSite(victim);
          state = State.RESTARTED;
          paused = meanwhile == Meanwhile.PAUSES && !last;
          if (paused) {
            federation.admin().pause(status.job());
          }
          return Optional.of(
              "started site " + victim + " again" + (paused ? ", and paused the job for it" : ""));
        }
      }
      case RESTARTED -> {
        if (paused) {
          // A paused job's status does not follow the sites.
          connected =
              federation.admin().sites().stream()
                  .anyMatch(each -> each.site().equals(victim) && each.connected());
          if (connected || !federation.process(victim).alive()) {
            federation.admin().resume(status.job());
            paused = false;
          }
        }
        if (connected) {
          state = State.BACK;
          // The model has learnt little of this site's data meanwhile.
          return Optional.of(
              "site "
                  + victim
                  + " is back"
                  + (meanwhile == Meanwhile.GOES_ON
                      ? "; the loss can jump once it includes that site"
                      : ""));
        }
      }
      case BACK -> {}
    }
    return Optional.empty();
  }

  private static boolean midTraining(JobStatus.Site site) {
    return site.state().equals("training") && site.done() != null && site.done() > 0;
  }

  boolean killed() {
    return state != State.WAITING;
  }

  boolean rejoined() {
    return state == State.BACK;
  }
}
