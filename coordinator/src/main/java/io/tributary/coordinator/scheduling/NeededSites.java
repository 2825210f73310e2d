package io.tributary.coordinator.scheduling;

import io.tributary.common.job.JobClasses;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.job.Hold;
import io.tributary.coordinator.job.Timer;
import io.tributary.coordinator.ledger.AnswerRow;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.round.Attendance;
import io.tributary.coordinator.round.Attendance.Kind;
import io.tributary.coordinator.round.Listing;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Decides whether a job that has its quorum waits for further sites, and says why. Confined to the
 * owner's thread.
 */
final class NeededSites {
  /** Stewards take days. It counts from the submission, so that no restart prolongs it. */
  private static final Duration PATIENCE = Duration.ofDays(7);

  private final JobRow job;
  private final Membership membership;
  private final Clock clock;
  private final Countdown week;
  private final Countdown lateAnswers;
  private final Set<SiteName> missed = new HashSet<>(); // since the first evaluation last began
  private boolean patient;
  private boolean awaitsAnswers;

  /**
   * A solve may be over in seconds. So if the quorum is open, it gives postponed sites {@code
   * round.start-wait-millis} in any case.
   *
   * @param stated empty for a job that a program has built
   */
  NeededSites(
      JobRow job,
      Optional<StatedJob> stated,
      Set<String> openKeys,
      Membership membership,
      Timer timer,
      Clock clock,
      Runnable lookAgain) {
    this.job = job;
    this.membership = membership;
    this.clock = clock;
    this.patient =
        membership.mode() == Membership.Mode.SERVING
            && !job.spec().method().isAnalysis()
            && (ValidationJob.isOne(job.spec())
                || stated
                    .filter(keys ->
                        !keys.states(Submission.QUORUM) && !keys.states("round.start-wait-millis"))
                    .isPresent());
    this.awaitsAnswers =
        openKeys.contains(Submission.QUORUM) && Trait.COUNTS_CLASSES.holdsFor(job.spec());
    this.week =
        new Countdown(
            timer,
            () -> {
              patient = false;
              lookAgain.run();
            });
    this.lateAnswers =
        new Countdown(
            timer,
            () -> {
              awaitsAnswers = false;
              lookAgain.run();
            });
  }

  boolean mayWait() {
    return patient || awaitsAnswers;
  }

  void waive() {
    patient = false;
    awaitsAnswers = false;
  }

  void observe(Attendance attendance) {
    if (mayWait()) {
      missed.addAll(sites(attendance, Kind.AWAY));
      missed.addAll(sites(attendance, Kind.POSTPONED));
    }
  }

  /**
   * Whether a site that the first evaluation missed is here now, and that has to be repeated for
   * it.
   */
  boolean hasNewcomer(Hold hold, Attendance attendance) {
    Set<SiteName> ready = sites(attendance, Kind.READY);
    return mayWait()
        && hold.asked()
            .filter(asked ->
                ready.stream().anyMatch(site -> missed.contains(site) && !asked.contains(site)))
            .isPresent();
  }

  void released(Attendance attendance) {
    missed.removeAll(sites(attendance, Kind.READY));
  }

  /** Says whom the job waits for, if it does. The clocks start with the first such wait. */
  Optional<Listing> cause(Hold hold, Attendance attendance, JobAnswers answers) {
    Instant end = job.submittedAt().plus(PATIENCE);
    Optional<Listing> needed =
        patient && clock.instant().isBefore(end)
            ? needed(hold, attendance, answers)
            : Optional.empty();
    Optional<Listing> postponed =
        awaitsAnswers && hold.asked().isPresent()
            ? listed(attendance, site -> isPostponed(answers.of(site)))
            : Optional.empty();
    if (postponed.isPresent() && attendance.outlook() == Attendance.Outlook.RUNS) {
      lateAnswers.runWhile(true, job.spec().round().startWaitMillis());
    }
    week.runWhile(needed.isPresent(), Duration.between(clock.instant(), end).toMillis());
    return needed
        .map(why -> why.then(". The job stops waiting at   " + end.truncatedTo(ChronoUnit.SECONDS)))
        .or(() ->
            postponed.map(
                who -> who.then(". It starts without them after round.start-wait-millis")))
        .map(why ->
            why.after("waits for ").then(", or on `tributary job resume " + job.name() + "`"));
  }

  /** Its last answer stands while a site is asked again, as after a restart. */
  private static boolean isPostponed(AnswerRow answer) {
    return answer.kind() == AnswerRow.Kind.UNDECIDED || answer.kind() == AnswerRow.Kind.RESTING;
  }

  private Optional<Listing> needed(Hold hold, Attendance attendance, JobAnswers answers) {
    Optional<List<String>> lacking =
        job.spec().rounds() == 0
            ? Optional.of(List.of())
            : hold.lacking().apply(sites(attendance, Kind.READY));
    if (lacking.filter(classes -> !classes.isEmpty()).isPresent()) {
      return listed(attendance, any -> true)
          .map(who ->
              who.then(
                  (job.spec().protectsRecords()
                          ? ". The other sites' noisy counts show no record of "
                          : ". The other sites have shown no record of ")
                      + JobClasses.listed(lacking.orElseThrow())));
    }
    Optional<Listing> undecided =
        hold.asked()
            .flatMap(any ->
                listed(attendance, site -> answers.of(site).kind() == AnswerRow.Kind.UNDECIDED));
    if (!job.spec().namedSites().isEmpty()) {
      return undecided.map(who -> who.then(". The job names these sites"));
    } else if (job.spec().compare() != null) {
      return undecided.map(who -> who.then(". A comparison has no later round to join"));
    }
    return undecided
        .filter(any -> lacking.isEmpty() && !new JobClasses(job.spec()).names().isEmpty())
        .map(who -> who.then(". The other sites do not tell whether they have every class"));
  }

  /** Lists those of the sites that may yet come. */
  private Optional<Listing> listed(Attendance attendance, Predicate<SiteName> wanted) {
    SortedMap<String, String> reasons = new TreeMap<>();
    attendance
        .sites()
        .forEach((site, standing) -> {
          if (Set.of(Kind.AWAY, Kind.POSTPONED, Kind.ASKED).contains(standing.kind())
              && !membership.isEjected(site)
              && wanted.test(site)) {
            reasons.put(site.value(), standing.reason());
            missed.add(site);
          }
        });
    return reasons.isEmpty() ? Optional.empty() : Optional.of(Attendance.listing(reasons));
  }

  private static Set<SiteName> sites(Attendance attendance, Kind kind) {
    return attendance.sites().entrySet().stream()
        .filter(site -> site.getValue().kind() == kind)
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  void close() {
    week.reset();
    lateAnswers.reset();
  }
}
