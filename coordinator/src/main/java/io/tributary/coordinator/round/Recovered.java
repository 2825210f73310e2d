package io.tributary.coordinator.round;

import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.round.RoundState.Roster;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;

/**
 * What outlives the death of a coordinator of an attempt that was not published: all that {@link
 * RoundMachine#resume} needs. Where a site stood within its open task does not: it starts over
 * under its old key, and the site itself knows what of it is already done.
 *
 * @param attempt the newest, from 1
 * @param stage where it stood
 * @param elapsedMillis of its deadline that are used up
 * @param reason why it closed or was aborted; empty while open
 * @param tasks every selected and every retained site: {@code Offered} if its task was open, {@code
 *     Durable} if its update is committed, else as it ended
 * @param excluded sites that refused in an earlier attempt
 * @param commits sites with a durable update, in the order in which they were committed
 */
public record Recovered(
    int attempt,
    Stage stage,
    long elapsedMillis,
    String reason,
    SiteTasks tasks,
    SiteTasks excluded,
    List<SiteName> commits) {
  /** Where an attempt can stand that is gone on with. */
  public enum Stage {
    /** Updates are collected. */
    OPEN,
    /** It is settled which updates are folded. */
    CLOSED,
    /** It failed; the next attempt follows. */
    ABORTED
  }

  /** Copies the commits. */
  public Recovered {
    commits = List.copyOf(commits);
  }

  /**
   * The tasks with at most {@code cohort} durable updates: the first ones. Later ones became
   * durable when the round was about to close, and their sites were told nothing.
   */
  SiteTasks counting(int cohort) {
    Set<SiteName> late =
        Set.copyOf(commits.subList(Math.min(cohort, commits.size()), commits.size()));
    return tasks.mapped(
        (site, task) -> late.contains(site) ? task.with(new SiteState.Uploading(0, 0)) : task);
  }

  /** Returns how many attempts have been aborted. */
  public int endedAttempts() {
    return stage == Stage.ABORTED ? attempt : attempt - 1;
  }

  Roster roster(SortedSet<SiteName> connected, RoundPlan plan, int excused) {
    SiteTasks counting = counting(plan.cohort());
    return new Roster(
        attempt,
        excused,
        connected,
        counting.where(SiteTask::isDurable),
        stage == Stage.ABORTED ? excluded.with(counting.where(SiteTask::isExcluding)) : excluded,
        plan.unresponsive());
  }

  /** The same, but that sites which have refused are asked again. */
  public Recovered withoutRefusals() {
    return new Recovered(
        attempt,
        stage,
        elapsedMillis,
        reason,
        stage == Stage.ABORTED ? tasks.where(task -> !task.isExcluding()) : tasks,
        SiteTasks.EMPTY,
        commits);
  }
}
