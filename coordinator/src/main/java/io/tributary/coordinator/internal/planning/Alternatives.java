package io.tributary.coordinator.internal.planning;

import io.tributary.common.base.Submission;
import io.tributary.common.history.PlanNote;
import io.tributary.common.older.EarlierDefaults;
import io.tributary.common.store.Json;
import io.tributary.coordinator.round.Attendance;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Finds the edits of a job that avoid the cost of its plan. Each is planned too, so it can run.
 *
 * @param planner plans an edited job, without its own alternatives
 */
record Alternatives(Submission job, Facts facts, Function<Submission, Plan.Decided> planner) {

  List<Plan.Alternative> to(Plan.Outline plan) {
    List<Plan.Alternative> found = new ArrayList<>();
    if (plan.notes().stream()
        .anyMatch(
            note ->
                note.kind() == PlanNote.Kind.FALLBACK_FOR_SMALL_SITES
                    || note.kind() == PlanNote.Kind.SMALL_SITES_LEFT_OUT)) {
      int leastCell =
          facts.answers().values().stream().mapToInt(SmallSites::leastCell).max().orElseThrow();
      tried(
              "Use secure aggregation at the sites that accept it",
              "privacy",
              "{masked: true, least-cell: " + leastCell + "}")
          .ifPresent(found::add);
      if (job.job().privacy() == null) {
        tried(
                "Use differential privacy at epsilon 3, with only the file's categories",
                "privacy",
                "{protect: record, epsilon: 3, delta: 1.0e-6}")
            .ifPresent(found::add);
      }
    }
    withoutCostlySites(plan).ifPresent(found::add);
    return found;
  }

  /** One site's fallback may hide that another would force one too. */
  private Optional<Plan.Alternative> withoutCostlySites(Plan.Outline plan) {
    List<String> others = new ArrayList<>(plan.answers().sites(Willingness::mayAccept));
    List<String> costly =
        plan.notes().stream()
            .filter(note -> note.cost() != null)
            .flatMap(note -> note.sites().stream())
            .toList();
    boolean someAway = plan.away().stream().anyMatch(site -> costly.contains(site.name()));
    if (!(others.removeAll(costly) || someAway) || others.isEmpty()) {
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
            "sites",
            sites)
        .or(
            () ->
                EarlierDefaults.edited(job, Map.of("sites", sites))
                    .flatMap(named -> withoutCostlySites(planner.apply(named).outline())));
  }

  private Optional<Plan.Alternative> tried(String action, String key, String value) {
    return EarlierDefaults.edited(job, Map.of(key, value))
        .filter(
            edited ->
                planner.apply(edited) instanceof Plan.Run run
                    && run.outline().notes().stream().allMatch(note -> note.cost() == null))
        .map(edited -> new Plan.Alternative(action, key + ": " + value, edited));
  }
}
