package io.tributary.coordinator.scheduling;

import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.job.AwaitedSites;
import io.tributary.coordinator.job.Timer;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.round.Attendance;
import io.tributary.coordinator.round.Attendance.Kind;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Lets a masked solve begin anew without the sites that it has lost. If it has opened a total with
 * one further site, the next would differ by that site's own sums, so a person at every other site
 * must approve. Confined to the owner's thread.
 */
@NullMarked
final class SolveWait {
  private final JobRow job;
  private final AwaitedSites sites;
  private final Countdown grace;
  private final Runnable askSites;
  private final Map<SiteName, String> approved = new HashMap<>(); // the lost site, by who approves
  private boolean mayGoOn;
  private String question = "";

  /** Calls {@code askSites} when the {@link #question} has changed. */
  SolveWait(JobRow job, AwaitedSites sites, Timer timer, Runnable lookAgain, Runnable askSites) {
    this.job = job;
    this.sites = sites;
    this.grace = new Countdown(timer, lookAgain);
    this.askSites = askSites;
  }

  /** Returns the site without which the others are asked to go on, or "". */
  String question() {
    return question;
  }

  void answered(SiteName site, String goesOnWithout) {
    approved.put(site, goesOnWithout);
  }

  /** Whether the job may still go on, even if its lost sites never return. */
  boolean mayGoOn() {
    return mayGoOn;
  }

  /** Asks the other sites, or goes on without the lost ones. Returns whether it has gone on. */
  boolean look(Attendance attendance) {
    Optional<AwaitedSites.Solve> solve = sites.waitingSolve();
    SortedSet<SiteName> left = new TreeSet<>(solve.map(AwaitedSites.Solve::sites).orElse(Set.of()));
    SortedSet<SiteName> lost = new TreeSet<>(left);
    lost.removeIf(site -> !isLost(attendance.sites().get(site)));
    left.removeAll(lost);
    mayGoOn = !lost.isEmpty() && solve.orElseThrow().canOpen().test(left);
    grace.runWhile(mayGoOn, job.spec().round().rejoinGraceMillis());

    boolean showsSite = mayGoOn && lost.size() == 1 && solve.orElseThrow().hasOpenedRows();
    ask(showsSite && grace.isOver() ? lost.first().value() : "");
    return grace.isOver()
        && (!showsSite || left.stream().allMatch(site -> question.equals(approved.get(site))))
        && sites.goOnWith(left);
  }

  /** A site that is still asked, or waits for its steward, comes by itself. */
  private static boolean isLost(Attendance.@Nullable Standing site) {
    return site == null || Set.of(Kind.AWAY, Kind.FAILING, Kind.DECLINED).contains(site.kind());
  }

  private void ask(String site) {
    if (!site.equals(question)) {
      question = site;
      askSites.run();
    }
  }

  /** Returns the sentence that follows the names of the awaited sites, or "". */
  String advice() {
    return question.isEmpty()
        ? ""
        : ". The job goes on when %s is back. Going on without %1$s would show its own sums, as the difference of two totals, so for that each other site must agree by `tributary client approve %s --config FILE`"
            .formatted(question, job.name());
  }

  void close() {
    grace.reset();
  }
}
