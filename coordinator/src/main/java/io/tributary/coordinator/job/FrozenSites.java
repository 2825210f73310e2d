package io.tributary.coordinator.job;

import io.tributary.common.job.JobSpec;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.round.Attendance;
import io.tributary.coordinator.round.RoundEffect;
import io.tributary.coordinator.round.RoundState;
import io.tributary.coordinator.round.SiteState;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The sites of an analysis: those that agreed in round 0, by its record. Every round needs all of
 * them and takes no other, so no result mixes two sets of patients. A job that trains has no such
 * bounds.
 */
final class FrozenSites {
  private static final int SHOWN_REASONS = 3;

  private final JobSpec job;
  private final boolean applies;
  private List<String> sites = List.of();
  private int gatherings;
  private final SortedMap<String, String> refusals = new TreeMap<>(); // of round 0, with reasons

  FrozenSites(JobSpec job) {
    this.job = job;
    this.applies = RoundProgram.of(job).evaluation() == RoundProgram.Evaluation.ROLL_CALL;
  }

  /** Takes the job's next record. */
  void add(RoundRecord record) {
    if (applies && record.round() == 0) {
      sites = agreeing(record.heldOut());
    }
  }

  private static List<String> agreeing(RoundRecord.HeldOut answers) {
    return answers.sites().stream()
        .filter(site -> site.state().equals("reported"))
        .map(RoundRecord.SiteLoss::site)
        .toList();
  }

  /** Whether a site is asked in round 0. */
  boolean isAsked(SiteName site) {
    return !refusals.containsKey(site.value())
        && (job.namedSites().isEmpty() || job.namedSites().contains(site.value()));
  }

  /** Returns the sites that have refused in round 0, with their reasons. */
  Map<SiteName, Attendance.Standing> refusing() {
    Map<SiteName, Attendance.Standing> declined = new HashMap<>();
    refusals.forEach((site, why) ->
        declined.put(new SiteName(site), new Attendance.Standing(Attendance.Kind.DECLINED, why)));
    return declined;
  }

  /** Notes who has refused in round 0, and is not asked again. Returns whether anybody has. */
  boolean dropRefusing(RoundRecord.HeldOut answers) {
    int before = refusals.size();
    answers.sites().stream()
        .filter(site -> site.state().equals("refused"))
        .forEach(site -> refusals.put(site.site(), site.reason()));
    return refusals.size() > before;
  }

  /**
   * Whether round 0 lacks sites, and these, such as one whose steward is undecided, may be enough.
   */
  boolean mayBeFoundAmong(Stream<SiteName> known, RoundRecord.HeldOut answers) {
    return agreeing(answers).size() < job.round().cohort()
        && known.distinct().filter(this::isAsked).count() >= job.round().cohort();
  }

  boolean admits(SiteName site) {
    return !applies || sites.contains(site.value());
  }

  /** What stands for an evaluation in the records of an analysis, which has no loss. */
  static RoundRecord.HeldOut withoutLoss(List<RoundRecord.SiteLoss> answers) {
    return new RoundRecord.HeldOut(
        null,
        0,
        0,
        null,
        answers.stream()
            .map(site ->
                new RoundRecord.SiteLoss(
                    site.site(), site.state(), site.reason(), null, null, null, null))
            .toList());
  }

  /** Whether round 0 has found just the sites that the job counts on. */
  boolean areFound(RoundRecord.HeldOut answers) {
    return agreeing(answers).size() == job.round().cohort();
  }

  /** Why they will not be found by asking again, if so. */
  Optional<String> failure(RoundRecord.HeldOut answers) {
    List<String> agreeing = agreeing(answers);
    if (agreeing.size() > job.round().cohort()) {
      return Optional.of(
          "%s sites would take part but round.cohort is %s: raise it, or choose among %s by analysis.sites"
              .formatted(agreeing.size(), job.round().cohort(), agreeing));
    }
    if (answers.sites().stream().noneMatch(site -> site.state().equals("refused"))) {
      return Optional.empty();
    }
    Map<String, StringJoiner> byReason = new LinkedHashMap<>();
    refusals.forEach(
        (site, why) -> byReason.computeIfAbsent(why, any -> new StringJoiner(", ")).add(site));
    return Optional.of(
        "the analysis is refused by %s. %s"
            .formatted(
                String.join(", ", refusals.keySet()),
                byReason.entrySet().stream()
                    .limit(SHOWN_REASONS)
                    .map(each -> each.getValue() + ": " + each.getKey())
                    .collect(Collectors.joining(". "))));
  }

  /** Whether round 0 is repeated for a site that left during it, as any other round would be. */
  boolean asksAgain(RoundRecord.HeldOut answers, long waitedMillis) {
    return failure(answers).isEmpty()
        && waitedMillis < job.round().startWaitMillis()
        && ++gatherings < job.round().maxAttempts();
  }

  /** Why round 0 is paused. */
  String pauseFor(RoundRecord.HeldOut answers) {
    return paused(0, "only " + agreeing(answers) + " have answered");
  }

  /** Why a round is paused that could not begin. */
  String pauseFor(int round, RoundState.Roster roster) {
    return paused(
        round,
        "missing: "
            + sites.stream()
                .map(SiteName::new)
                .filter(site ->
                    !roster.connected().contains(site) || roster.excluded().containsKey(site))
                .toList());
  }

  /**
   * Why an analysis is paused after an attempt that failed: a site has refused, or it was the last
   * of so many.
   */
  Optional<String> pauseAfter(int round, int failures, RoundEffect.RecordAttempt attempt) {
    if (!applies
        || (failures < job.round().maxAttempts()
            && attempt.tasks().values().stream()
                .noneMatch(task -> task.state() instanceof SiteState.Refused))) {
      return Optional.empty();
    }
    StringJoiner missing = new StringJoiner("; ").setEmptyValue(attempt.reason());
    attempt
        .tasks()
        .forEach((site, task) -> {
          if (task.receipt().isEmpty()) {
            missing.add(site + ": " + task.state().reason());
          }
        });
    return Optional.of(paused(round, missing.toString()));
  }

  private String paused(int round, String why) {
    return "round %s of the analysis needs all its %s sites (%s). `tributary job resume %s` asks again; to go on without a site, submit a new job"
        .formatted(round, job.round().cohort(), why, job.name());
  }
}
