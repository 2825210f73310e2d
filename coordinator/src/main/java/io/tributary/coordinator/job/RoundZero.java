package io.tributary.coordinator.job;

import io.tributary.common.config.OneLine;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.RoundRules;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.time.Durations;
import io.tributary.common.time.Timeout;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.round.Attendance;
import io.tributary.coordinator.round.EvaluationMachine;
import io.tributary.coordinator.round.EvaluationState;
import io.tributary.coordinator.round.Listing;
import io.tributary.coordinator.round.SiteState;
import io.tributary.coordinator.round.SiteTask;
import io.tributary.coordinator.round.SiteTask.Patience;
import io.tributary.coordinator.round.SiteTasks;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides whom a job's first evaluation waits for, and whether its answers let the job begin. */
@NullMarked
final class RoundZero {
  private static final Logger LOG = LoggerFactory.getLogger(RoundZero.class);

  enum Next {
    GO_ON,
    REPEAT,
    PAUSE,
    STRAND,
    FAIL
  }

  record Outcome(Next next, String reason) {
    static final Outcome GO_ON = new Outcome(Next.GO_ON, "");
    static final Outcome REPEAT = new Outcome(Next.REPEAT, "");
  }

  private final JobContext context;
  private final RoundHistory history;
  private final Set<SiteName> connected;
  private final Map<SiteName, String> absent;
  private final BooleanSupplier halted;
  private final long startedMillis;
  private final Map<SiteName, String> declines = new HashMap<>();
  private int quorum;
  private int maxAbsent;
  private int expected; // by the evaluation after a hold

  /** The connected and the absent sites are live, read-only views. */
  RoundZero(
      JobContext context,
      RoundHistory history,
      Set<SiteName> connected,
      Map<SiteName, String> absent,
      BooleanSupplier halted) {
    this.context = context;
    this.history = history;
    this.connected = connected;
    this.absent = absent;
    this.halted = halted;
    this.startedMillis = context.now();
    // The quorum that masks have raised is only that of a validation's total.
    JobSpec job = context.spec();
    this.quorum = ValidationJob.isOne(job) && job.masksUpdates() ? 1 : job.round().quorum();
  }

  int quorum() {
    return quorum;
  }

  void declined(SiteName site, String why) {
    declines.put(site, why);
  }

  /** Lets it begin without so many sites of the cohort, and returns whether that is news. */
  boolean startWithout(int sites) {
    boolean more = sites > maxAbsent;
    maxAbsent = Math.max(maxAbsent, sites);
    return more;
  }

  void expect(int sites) {
    expected = sites;
  }

  /** Lowers the number of expected sites, and returns whether it was higher. */
  boolean expectAtMost(int sites) {
    boolean fewer = sites < expected;
    expected = Math.min(expected, sites);
    return fewer;
  }

  void settleFor(int sites) {
    quorum = sites;
    maxAbsent = context.spec().round().cohort();
  }

  /** The job's sites are still coming, so it waits for all of them. */
  int wantedSites() {
    return Math.max(Math.max(quorum, expected), context.spec().round().cohort() - maxAbsent);
  }

  static Set<SiteName> answering(EvaluationState.Finished evaluation) {
    return evaluation.tasks().entrySet().stream()
        .filter(task -> !(task.getValue().state() instanceof SiteState.Dropped))
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  /** Whether a site that may have given its key has declined while the job waited for others. */
  boolean hasLeft(SiteName site) {
    return expected > 0
        && declines.containsKey(site)
        && absent.containsKey(site)
        && JobMasks.named(context.spec()).isEmpty();
  }

  /** Begins the wait for the named members of secure aggregation, and returns what cancels it. */
  Runnable awaitMembers(Consumer<String> fail) {
    long millis = context.spec().round().startWaitMillis();
    context.gateway().needChanged();
    LOG.info(
        "job={} waits up to {} for its members {}",
        context.runId(),
        Durations.ofMillis(millis),
        missingMembers());
    return context
        .timer()
        .schedule(
            startedMillis + millis,
            () -> {
              if (!halted.getAsBoolean()) {
                fail.accept(
                    "the members %s did not connect within %s with a client that can mask: start them, or change privacy.members"
                        .formatted(missingMembers(), Durations.ofMillis(millis)));
              }
            });
  }

  /** Records the evaluation, unless it has to be played again. */
  Outcome conclude(ModelReference initial, EvaluationState.Finished finished) {
    if (hasLostNeededSite(finished)) {
      return Outcome.REPEAT;
    } else if (isRollCall()) {
      return concludeRollCall(initial, history.heldOut(finished));
    } else if (lacksLateSite(finished)) {
      return new Outcome(
          Next.STRAND,
          SlowSites.outOfTime(context, "round 0", Timeout.EVALUATION_DEADLINE, finished.tasks()));
    }
    history.initial(
        initial.digest(),
        context.program().hasFirstLoss()
            ? history.heldOut(withDeclines(finished))
            : new RoundRecord.HeldOut(
                null, 0, 0, "no loss: that of a site would show its few cases", List.of()));
    if (halted.getAsBoolean() || finished.tasks().size() >= quorum || connected.size() >= quorum) {
      return Outcome.GO_ON;
    }
    RoundRules rules = context.spec().round();
    return new Outcome(
        Next.FAIL,
        "only %s of at least %s sites connected within %s%s"
            .formatted(
                connected.size(),
                rules.quorum(),
                Durations.ofMillis(rules.startWaitMillis()),
                absent.isEmpty() ? "" : OneLine.of(", not counting " + absentSites().text())));
  }

  private boolean isRollCall() {
    return context.program().evaluation() == RoundProgram.Evaluation.ROLL_CALL;
  }

  private Outcome concludeRollCall(ModelReference initial, RoundRecord.HeldOut answers) {
    FrozenSites frozen = history.frozen();
    if (frozen.areFound(answers)) {
      history.initial(initial.digest(), FrozenSites.withoutLoss(answers.sites()));
      return Outcome.GO_ON;
    } else if (halted.getAsBoolean()) {
      return Outcome.GO_ON; // to its halt
    } else if ((frozen.dropRefusing(answers)
            && frozen.mayBeFoundAmong(
                Stream.concat(connected.stream(), absent.keySet().stream()), answers))
        || frozen.asksAgain(answers, context.now() - startedMillis)) {
      return Outcome.REPEAT;
    }
    String away = absent.isEmpty() ? "" : ". Absent: " + absentSites().text();
    return frozen
        .failure(answers)
        .map(why -> new Outcome(Next.FAIL, why))
        .orElseGet(() -> new Outcome(Next.PAUSE, frozen.pauseFor(answers) + away));
  }

  /** Whether round 0 has closed on a site without which the job has no result, or no committee. */
  private boolean lacksLateSite(EvaluationState.Finished evaluation) {
    if (halted.getAsBoolean() || !context.gateway().waitsForSites()) {
      return false;
    }
    boolean lacksResult =
        context.spec().rounds() == 0 && history.heldOut(evaluation).loss() == null;
    return evaluation.tasks().entrySet().stream()
        .filter(task -> task.getValue().state() instanceof SiteState.Late)
        .anyMatch(task ->
            lacksResult
                || context.masks().filter(masks -> masks.needsKeyOf(task.getKey())).isPresent());
  }

  /** The result of a job that only evaluates says which sites it does not count. */
  private EvaluationState.Finished withDeclines(EvaluationState.Finished evaluation) {
    if (context.spec().rounds() > 0) {
      return evaluation;
    }
    Map<SiteName, SiteTask> tasks = new HashMap<>(evaluation.tasks());
    declines.forEach((site, why) ->
        tasks.putIfAbsent(
            site,
            new SiteTask(
                EvaluationMachine.ATTEMPT,
                SiteState.Refused.declined(why),
                OptionalLong.empty(),
                0,
                Patience.FULL,
                false)));
    return new EvaluationState.Finished(evaluation.reason(), SiteTasks.of(tasks));
  }

  /**
   * Whether round 0 must be repeated for a lost site. It gives statistics their result, an analysis
   * its sites, and secure aggregation its keys.
   */
  private boolean hasLostNeededSite(EvaluationState.Finished evaluation) {
    JobSpec job = context.spec();
    if (halted.getAsBoolean() || (job.rounds() > 0 && !isRollCall() && !job.masksUpdates())) {
      return false;
    }
    List<SiteName> lost =
        evaluation.tasks().entrySet().stream()
            .filter(task -> task.getValue().state() instanceof SiteState.Dropped)
            .filter(task -> context.outlastsLostSites() || task.getValue().postponed())
            .map(Map.Entry::getKey)
            .toList();
    return !lost.isEmpty()
        && (evaluation.tasks().size() - lost.size() < quorum
            || (job.masksUpdates() && !Collections.disjoint(lost, JobMasks.named(job))));
  }

  Listing absentSites() {
    SortedMap<String, String> reasons = new TreeMap<>();
    absent.forEach((site, why) -> reasons.put(site.value(), why));
    return Attendance.listing(reasons);
  }

  List<SiteName> missingMembers() {
    return context.masks().isEmpty()
        ? List.of()
        : JobMasks.named(context.spec()).stream()
            .filter(site -> !connected.contains(site))
            .toList();
  }
}
