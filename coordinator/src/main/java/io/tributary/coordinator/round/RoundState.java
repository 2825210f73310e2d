package io.tributary.coordinator.round;

import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.round.SiteTask.Patience;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** The states of a round; {@link RoundMachine} lists every legal transition. All are immutable. */
public sealed interface RoundState extends PhaseState {
  /** Who is there, and what earlier attempts left behind. */
  Roster roster();

  @Override
  default int attempt() {
    return roster().attempt();
  }

  /** Sites of this attempt and where they stand; before its selection, those that are retained. */
  @Override
  default SiteTasks tasks() {
    return roster().retained();
  }

  /**
   * Who is there, and what earlier attempts left behind.
   *
   * @param attempt from 1
   * @param excused how many earlier attempts do not count, because a site was lost, declined or
   *     postponed its task
   * @param connected sites connected now
   * @param retained durable updates of earlier attempts: they count in this one
   * @param excluded sites that refused or whose update failed a check in an earlier attempt, with
   *     that task: not asked again this round
   * @param unresponsive sites whose tasks stalled lately: the last choice
   */
  record Roster(
      int attempt,
      int excused,
      SortedSet<SiteName> connected,
      SiteTasks retained,
      SiteTasks excluded,
      Set<SiteName> unresponsive) {
    /** Copies the sets. */
    public Roster {
      connected = Collections.unmodifiableSortedSet(new TreeSet<>(connected));
      unresponsive = Set.copyOf(unresponsive);
    }

    SiteTask offer(SiteName site) {
      return SiteTask.offered(attempt, patience(site));
    }

    Patience patience(SiteName site) {
      return unresponsive.contains(site) ? Patience.NONE : Patience.FULL;
    }

    /** The same with more sites that are the last choice. */
    Roster distrusting(Set<SiteName> stalled) {
      Set<SiteName> all = new HashSet<>(unresponsive);
      all.addAll(stalled);
      return new Roster(attempt, excused, connected, retained, excluded, all);
    }

    /** The tasks of this attempt, and those of the excluded sites: what the ledger keeps. */
    SiteTasks known(SiteTasks tasks) {
      return excluded.isEmpty() ? tasks : excluded.with(tasks);
    }

    SortedSet<SiteName> eligible() {
      SortedSet<SiteName> eligible = new TreeSet<>(connected);
      eligible.removeAll(excluded.keySet());
      eligible.removeAll(retained.keySet());
      return eligible;
    }

    /** How many sites {@link #eligible} has. */
    int eligibleCount() {
      return excluded.isEmpty() && retained.isEmpty() ? connected.size() : eligible().size();
    }

    /** The same without a site's own refusal. An update that failed a check is not forgotten. */
    Roster askingAgain(SiteName site) {
      SiteTask task = excluded.get(site);
      if (task == null || (task.state() instanceof SiteState.Refused why && why.failedCheck())) {
        return this;
      }
      Map<SiteName, SiteTask> others = new HashMap<>(excluded);
      others.remove(site);
      return new Roster(attempt, excused, connected, retained, SiteTasks.of(others), unresponsive);
    }

    /** The same, but that this attempt does not count. */
    Roster excusing() {
      return new Roster(attempt, excused + 1, connected, retained, excluded, unresponsive);
    }

    Roster nextAttempt() {
      return new Roster(attempt + 1, excused, connected, retained, excluded, unresponsive);
    }

    /** The same with these sites there. */
    Roster connectedTo(SortedSet<SiteName> sites) {
      return new Roster(attempt, excused, sites, retained, excluded, unresponsive);
    }

    /** The same after an event, by which a site may have come or gone. */
    Roster after(RoundEvent event) {
      SortedSet<SiteName> sites;
      if (event instanceof RoundEvent.SiteConnected come && !connected.contains(come.site())) {
        sites = new TreeSet<>(connected);
        sites.add(come.site());
      } else if (event instanceof RoundEvent.SiteDisconnected gone
          && connected.contains(gone.site())) {
        sites = new TreeSet<>(connected);
        sites.remove(gone.site());
      } else {
        return this;
      }
      return connectedTo(sites);
    }
  }

  /** Nothing has happened yet. */
  record Selecting(Roster roster) implements RoundState {}

  /**
   * Too few eligible sites.
   *
   * @param sinceMillis since when
   */
  record Waiting(Roster roster, long sinceMillis) implements RoundState {
    /** Sites that can take part, with those whose update is there already. */
    public int there() {
      return roster.retained().size() + roster.eligibleCount();
    }
  }

  /**
   * Sites are at work.
   *
   * @param startedMillis when the tasks were offered
   * @param tasks every selected site and every retained one
   */
  record Collecting(Roster roster, long startedMillis, SiteTasks tasks, boolean inOvertime)
      implements RoundState {}

  /**
   * A masked round is closed; the members are asked for the sum of its keys.
   *
   * @param sinceMillis when it closed
   * @param closing why it closed, for people
   * @param tasks as they ended
   */
  record Opening(Roster roster, long sinceMillis, String closing, SiteTasks tasks)
      implements RoundState {}

  /**
   * The round is closed; its updates are being folded or published.
   *
   * @param sinceMillis when it closed
   * @param closing why it closed, for people
   * @param folded whether folding is done and publishing goes on
   * @param stopping whether no attempt may follow this one: the job ends, or the set was opened
   * @param tasks as they ended
   */
  record Aggregating(
      Roster roster,
      long sinceMillis,
      String closing,
      boolean folded,
      boolean stopping,
      SiteTasks tasks)
      implements RoundState {
    Aggregating connectedTo(Roster now) {
      return new Aggregating(now, sinceMillis, closing, folded, stopping, tasks);
    }

    Aggregating publishing(Roster now) {
      return new Aggregating(now, sinceMillis, closing, true, stopping, tasks);
    }

    Aggregating stoppedAfterwards() {
      return new Aggregating(roster, sinceMillis, closing, folded, true, tasks);
    }
  }

  /**
   * The new model is published.
   *
   * @param modelDigest SHA-256 of the model, in hex
   * @param tasks as they ended
   */
  record Committed(Roster roster, String modelDigest, SiteTasks tasks) implements RoundState {
    @Override
    public boolean isEnded() {
      return true;
    }
  }

  /**
   * The attempt failed. Unless it was the last one, the next follows after a pause.
   *
   * @param roster what the next attempt starts from
   * @param reason for people
   * @param last whether the round has failed with it
   * @param sinceMillis since when
   * @param tasks as they ended
   */
  record Aborted(Roster roster, String reason, boolean last, long sinceMillis, SiteTasks tasks)
      implements RoundState {
    @Override
    public boolean isEnded() {
      return last;
    }
  }
}
