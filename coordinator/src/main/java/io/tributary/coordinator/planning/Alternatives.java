package io.tributary.coordinator.planning;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.PlanNote;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.program.Exchanges;
import io.tributary.common.stated.EditedJobs;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.store.Json;
import io.tributary.coordinator.round.Attendance;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds the edits of a job that avoid the cost of its plan, or let further sites in. Each is
 * planned too, so it can run.
 *
 * @param planner plans an edited job, without its own alternatives
 */
record Alternatives(Submission job, Facts facts, Function<Submission, Plan.Decided> planner) {

  List<Plan.Alternative> to(Plan.Outline plan) {
    List<Plan.Alternative> found = new ArrayList<>();
    if (plan.notes().stream()
        .anyMatch(note ->
            note.kind() == PlanNote.Kind.FALLBACK_FOR_SMALL_SITES
                || note.kind() == PlanNote.Kind.SMALL_SITES_LEFT_OUT)) {
      int leastCell =
          facts.answers().values().stream().mapToInt(SmallSites::leastCell).max().orElseThrow();
      tried(
              "Use secure aggregation at the sites that accept it",
              Map.of("privacy", "{masked: true, least-cell: " + leastCell + "}"))
          .ifPresent(found::add);
      if (job.job().privacy() == null) {
        tried(
                "Use differential privacy at epsilon 3, with only the file's categories",
                Map.of("privacy", "{protect: record, epsilon: 3, delta: 1.0e-6}"))
            .ifPresent(found::add);
      }
    }
    withoutCostlySites(plan).ifPresent(found::add);
    withFewerRounds(plan.job()).ifPresent(found::add);
    withOwnNoise(plan).ifPresent(found::add);
    return found;
  }

  /** Offers the most rounds that every site's {@code max-rounds} and {@code max-bytes} allow. */
  private Optional<Plan.Alternative> withFewerRounds(JobSpec planned) {
    List<String> limited = limitedSites(planned, planned.rounds());
    if (limited.isEmpty() || planned.method().isAnalysis()) {
      return Optional.empty();
    }
    int fitting = 0;
    for (int step = Integer.highestOneBit(planned.rounds()); step > 0; step /= 2) {
      fitting += limitedSites(planned, fitting + step).isEmpty() ? step : 0;
    }
    Map<String, String> keys = new TreeMap<>(Map.of("rounds", Integer.toString(fitting)));
    if (planned.method() == Method.BALANCED_ROUNDS
        && job.stated().filter(file -> file.states("schedule")).isEmpty()) {
      keys.put("schedule", "balanced"); // few rounds would turn it off
    }
    return fitting == 0
        ? Optional.empty()
        : tried(
            "Take fewer rounds, within the limits of " + Attendance.names(limited),
            keys,
            other -> limitedSites(other.job(), other.job().rounds()).isEmpty());
  }

  private List<String> limitedSites(JobSpec planned, int rounds) {
    return facts.sites().stream()
        .filter(site -> new KnownLimits(site).objectionToUpdates(planned, rounds).isPresent())
        .map(Facts.Site::name)
        .toList();
  }

  private Optional<Plan.Alternative> withOwnNoise(Plan.Outline plan) {
    return Exchanges.shareNoise(plan.job()) && plan.answers().has(Willingness.DECLINES)
        ? tried(
            "Have each site add its whole noise, which more sites accept and which costs accuracy",
            Map.of("privacy.shared-noise", "false"),
            other -> other.answers().willing() > plan.answers().willing())
        : Optional.empty();
  }

  /** One site's cost may hide that another would have one too. */
  private Optional<Plan.Alternative> withoutCostlySites(Plan.Outline plan) {
    List<String> others = new ArrayList<>(plan.answers().sites(Willingness::mayAccept));
    List<String> costly =
        plan.notes().stream()
            .filter(note -> note.cost() != null)
            .flatMap(note -> note.sites().stream())
            .toList();

    if (!others.removeAll(costly) || others.isEmpty()) {
      return Optional.empty();
    }
    String sites = Json.of(others);
    return tried(
            "Go on without "
                + Attendance.names(
                    facts.sites().stream()
                        .map(Facts.Site::name)
                        .filter(site -> !others.contains(site))
                        .toList()),
            Map.of("sites", sites))
        .or(() ->
            edited(Map.of("sites", sites))
                .flatMap(named -> withoutCostlySites(planner.apply(named).outline())));
  }

  private Optional<Plan.Alternative> tried(String action, Map<String, String> keys) {
    return tried(action, keys, any -> true);
  }

  private Optional<Plan.Alternative> tried(
      String action, Map<String, String> keys, Predicate<Plan.Outline> helps) {
    String text =
        keys.entrySet().stream()
            .map(key -> key.getKey() + ": " + key.getValue())
            .collect(Collectors.joining(", "));
    return edited(keys)
        .filter(edited ->
            planner.apply(edited) instanceof Plan.Run run
                && run.outline().notes().stream().allMatch(note -> note.cost() == null)
                && helps.test(run.outline()))
        .map(edited ->
            new Plan.Alternative(action, keys.size() == 1 ? text : "{" + text + "}", edited));
  }

  /** Returns what the job's file gives with these keys; empty if its other keys rule them out. */
  private Optional<Submission> edited(Map<String, String> keys) {
    try {
      StatedJob file = EditedJobs.of(job, List.of(), keys, "the plan");
      return Optional.of(Submission.of(file, file.resolve(job.job().round()::cohort).job()));
    } catch (UserErrorException ruledOut) {
      return Optional.empty();
    }
  }
}
