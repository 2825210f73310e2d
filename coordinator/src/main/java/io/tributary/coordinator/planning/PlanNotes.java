package io.tributary.coordinator.planning;

import io.tributary.common.history.PlanNote;
import io.tributary.common.history.PlanNote.Kind;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.wire.v1.ConversationFit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Collects the notes of one plan. */
final class PlanNotes {
  private final List<PlanNote> notes = new ArrayList<>();
  private @Nullable String notPooled;

  List<PlanNote> all() {
    return List.copyOf(notes);
  }

  void add(PlanNote note) {
    notes.add(note);
  }

  void add(Kind kind, List<String> sites, List<String> keys, @Nullable String reason) {
    notes.add(PlanNote.of(kind, sites, keys, reason, null));
  }

  void notPooled(String why) {
    notPooled = "Secure aggregation would let them take part in the fit, but " + why + ".";
  }

  /** Names the sites for which a table's model is trained in place of solved. */
  void trained(JobSpec solved, JobSpec chosen, Answers before, Answers after) {
    List<String> keys = JobKeys.differences(JobKeys.of(solved), JobKeys.of(chosen));
    List<String> small =
        before.changing(after, (was, is) -> was == Willingness.TOO_SMALL && is.mayAccept());
    List<String> refusing =
        before.changing(after, (was, is) -> was == Willingness.OVER_LIMIT && is.mayAccept());
    if (!refusing.isEmpty()) {
      String why = Objects.requireNonNull(before.bySite().get(refusing.get(0))).check().refusal();
      notes.add(PlanNote.of(Kind.NO_EXACT_SUMS, refusing, keys, why, PlanNote.Cost.ACCURACY));
    }
    if (!small.isEmpty()) {
      notes.add(
          PlanNote.of(
              Kind.FALLBACK_FOR_SMALL_SITES, small, keys, notPooled, PlanNote.Cost.ACCURACY));
    }
  }

  void conversations(JobSpec job, Answers answers, boolean isPreview) {
    Map<String, ConversationFit> fits = new TreeMap<>();
    answers
        .bySite()
        .forEach((site, answer) ->
            Optional.ofNullable(answer.conversations()).ifPresent(fit -> fits.put(site, fit)));
    if (job.protectsRecords()
        && job.model().base() != null
        && job.model().base().chats()
        && job.objective() == Objective.LANGUAGE_MODEL) {
      ConversationFit withheld = ConversationFit.newBuilder().setWithheld(true).build();
      answers.sites(Willingness::mayAccept).forEach(site -> fits.put(site, withheld));
    }
    notes.addAll(ConversationNotes.of(job, fits, isPreview));
  }

  /** Notes who does not take part, and what the others merge. */
  void attendance(Answers answers, List<Facts.Site> away) {
    Map<String, String> reasons = new TreeMap<>();
    List<String> small = answers.sites(Willingness.TOO_SMALL::equals);
    List<String> merging = new ArrayList<>();
    SortedSet<String> columns = new TreeSet<>();
    answers
        .bySite()
        .forEach((site, answer) -> {
          if (!answer.willingness().mayAccept()) {
            reasons.put(site, answer.check().refusal());
          } else if (!answer.merged().isEmpty()) {
            merging.add(site);
            columns.addAll(answer.merged());
          }
        });
    away.forEach(site -> reasons.put(site.name(), site.whyAway()));
    small.forEach(reasons::remove);
    if (!small.isEmpty()) {
      notes.add(
          PlanNote.of(
              Kind.SMALL_SITES_LEFT_OUT, small, List.of(), notPooled, PlanNote.Cost.ACCURACY));
    }
    reasons.keySet().stream()
        .collect(Collectors.groupingBy(reasons::get, LinkedHashMap::new, Collectors.toList()))
        .forEach(
            (why, sites) -> notes.add(PlanNote.of(Kind.LEFT_OUT, sites, List.of(), why, null)));
    List<String> dropping =
        answers.saying(answer -> answer.willingness().mayAccept() && !answer.dropping().isEmpty());
    if (!dropping.isEmpty()) {
      add(
          Kind.ROWS_LEFT_OUT,
          dropping,
          answers.bySite().values().stream()
              .flatMap(answer -> answer.dropping().stream())
              .distinct()
              .toList(),
          null);
    }
    if (!merging.isEmpty()) {
      notes.add(PlanNote.of(Kind.MERGED, merging, List.copyOf(columns), null, null));
    }
  }
}
