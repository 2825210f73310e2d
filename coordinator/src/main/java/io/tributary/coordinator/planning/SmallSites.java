package io.tributary.coordinator.planning;

import io.tributary.common.history.PlanNote;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.RoundRules;
import io.tributary.common.program.PooledTableProgram;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.Submission;
import io.tributary.coordinator.round.Attendance;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/** Lets sites with few rows of a class take part, by applying the least cell to the totals. */
final class SmallSites {
  private SmallSites() {}

  /** Returns the job in that form, if a site needs it and none is lost by it. */
  static Optional<Submission> pooled(
      Submission job, JobSpec draft, Function<Submission, Answers> ask, PlanNotes notes) {
    if (!Trait.EXACT_TABLE_MODEL.holdsFor(draft)
        || job.stated()
            .filter(keys -> keys.keys().at("/privacy/masked").asBoolean(true))
            .isEmpty()) {
      return Optional.empty();
    }
    Answers before = ask.apply(job);
    List<String> sites =
        before.sites(answer -> answer.mayAccept() || answer == Willingness.TOO_SMALL);
    if (Trait.POOLED_CELLS.holdsFor(draft)) { // it may still need its members
      return form(job, draft, draft.privacy().leastCell(), before.sites(Willingness::mayAccept));
    }
    List<String> needing =
        before.saying(answer ->
            answer.leastCell() > 0
                && (answer.willingness() == Willingness.TOO_SMALL
                    || answer.merged().contains(draft.data().label().name())));
    if (needing.isEmpty()) {
      return Optional.empty();
    }
    int leastCell = leastCell(before);
    Submission pooled = form(job, draft, leastCell, sites).orElse(null);
    Answers after = pooled == null ? Answers.NONE : ask.apply(pooled);
    List<String> willing = after.sites(Willingness::mayAccept);
    if (pooled == null
        || !before.holdFor(after)
        || willing.size() < pooled.minSites()
        || Collections.disjoint(needing, willing)) {
      SortedMap<String, String> reasons = new TreeMap<>();
      after
          .bySite()
          .forEach((site, answer) ->
              Optional.ofNullable(answer.check().refusal())
                  .ifPresent(why -> reasons.put(site, why)));
      notes.notPooled(
          reasons.isEmpty()
              ? draft.rounds() == 1
                  ? "it needs a quorum of at least three sites"
                  : "it needs a job of one round"
              : "not all sites take it (" + Attendance.listed(reasons) + ")");
      return Optional.empty();
    }
    notes.add(
        PlanNote.Kind.POOLED_CELLS,
        needing.stream().filter(willing::contains).toList(),
        List.of(),
        null);
    return form(job, draft, leastCell, willing);
  }

  /** Returns the strictest site's. */
  static int leastCell(Answers answers) {
    return answers.bySite().values().stream().mapToInt(SiteAnswer::leastCell).reduce(2, Math::max);
  }

  private static Optional<Submission> form(
      Submission job, JobSpec draft, int leastCell, List<String> sites) {
    RoundRules rules = draft.round();
    if (Math.min(sites.size(), rules.cohort()) < PrivacyRules.FEWEST_MEMBERS) {
      return Optional.empty();
    }
    JobSpec enough =
        job.openKeys().contains(Submission.QUORUM)
            ? job.withCohort(
                draft, rules.cohort(), Math.max(PrivacyRules.FEWEST_MEMBERS, rules.quorum()))
            : draft;
    return PooledTableProgram.of(enough, leastCell, sites).map(job::with);
  }
}
