package io.tributary.coordinator.internal.planning;

import io.tributary.common.base.JobMethod;
import io.tributary.common.base.Submission;
import io.tributary.common.history.PlanNote;
import io.tributary.common.history.PlanNote.Kind;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.program.Trait;
import io.tributary.common.wire.Caller;
import io.tributary.common.wire.v1.ConversationFit;
import java.util.ArrayList;
import java.util.EnumMap;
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

  PlanNotes copy() {
    PlanNotes copy = new PlanNotes();
    copy.notes.addAll(notes);
    return copy;
  }

  void add(Kind kind, List<String> sites, List<String> keys, @Nullable String reason) {
    notes.add(PlanNote.of(kind, sites, keys, reason, null));
  }

  void notPooled(String why) {
    notPooled = "Secure aggregation would let them take part in the solve, but " + why + ".";
  }

  /** Each older release gets its own note, since only some of them cost anything. */
  void olderSites(Submission job, List<Facts.Site> sites) {
    List<JobSpec> choices = job.choices();
    sites.stream()
        .collect(
            Collectors.groupingBy(
                site -> site.firstKnown(choices),
                TreeMap::new,
                Collectors.mapping(Facts.Site::name, Collectors.toList())))
        .tailMap(1)
        .forEach(
            (known, names) ->
                fallback(Kind.FALLBACK_FOR_RELEASE, names, null, job.job(), choices.get(known)));
  }

  /** Names the sites that a fallback has won. */
  void objections(JobSpec wanted, JobSpec chosen, Answers before, Answers after) {
    if (wanted.equals(chosen)) {
      return;
    }
    Map<Kind, List<String>> won = new EnumMap<>(Kind.class);
    for (String site : before.changing(after, (was, is) -> was != is && is.mayAccept())) {
      Kind kind =
          switch (Objects.requireNonNull(before.bySite().get(site)).willingness()) {
            case TOO_SMALL -> Kind.FALLBACK_FOR_SMALL_SITES;
            case OVER_LIMIT, OTHER_MODEL -> Kind.FALLBACK_FOR_POLICY;
            case UNAPPROVED -> Kind.FALLBACK_FOR_APPROVAL;
            case ACCEPTS, SILENT, UNDECIDED, DECLINES -> null;
          };
      if (kind != null) {
        won.computeIfAbsent(kind, any -> new ArrayList<>()).add(site);
      }
    }
    won.forEach(
        (kind, sites) ->
            fallback(
                kind,
                sites,
                kind == Kind.FALLBACK_FOR_SMALL_SITES
                    ? notPooled
                    : Objects.requireNonNull(before.bySite().get(sites.get(0))).check().refusal(),
                wanted,
                chosen));
  }

  /** Names the absent sites that a fallback is for. */
  void absentSites(JobSpec wanted, JobSpec chosen, Map<String, AbsentSites.Gain> gains) {
    Map<AbsentSites.Gain, List<String>> won = new LinkedHashMap<>();
    gains.forEach((site, gain) -> won.computeIfAbsent(gain, any -> new ArrayList<>()).add(site));
    won.forEach(
        (gain, sites) -> {
          switch (gain.objection()) {
            case RELEASE -> fallback(Kind.FALLBACK_FOR_RELEASE, sites, null, wanted, chosen);
            case APPROVAL -> fallback(Kind.FALLBACK_FOR_APPROVAL, sites, null, wanted, chosen);
            case UPDATES, EXACT_SUMS, PINNED_JOB, PINNED_MODEL ->
                fallback(Kind.FALLBACK_FOR_POLICY, sites, gain.reason(), wanted, chosen);
          }
        });
  }

  private void fallback(
      Kind kind, List<String> sites, @Nullable String reason, JobSpec wanted, JobSpec taken) {
    notes.add(
        PlanNote.of(
            kind,
            sites,
            new Submission(wanted, List.of()).changedKeys(taken),
            reason,
            JobMethod.cost(wanted, taken)));
  }

  void conversations(JobSpec job, Answers answers, boolean isPreview) {
    Map<String, ConversationFit> fits = new TreeMap<>();
    answers
        .bySite()
        .forEach(
            (site, answer) ->
                Optional.ofNullable(answer.conversations()).ifPresent(fit -> fits.put(site, fit)));
    if (job.protectsRecords()
        && job.model().base() != null
        && job.model().base().chatFormat() != null
        && job.objective() == Objective.LANGUAGE_MODEL) {
      ConversationFit withheld = ConversationFit.newBuilder().setWithheld(true).build();
      answers.sites(Willingness::mayAccept).forEach(site -> fits.put(site, withheld));
    }
    notes.addAll(ConversationNotes.of(job, fits, isPreview));
  }

  /** Sites of 0.4.0 count only up to the least cell, and leave random rows out. */
  void cappedCounts(JobSpec job, Answers answers, List<Facts.Site> sites) {
    List<String> willing = answers.sites(Willingness::mayAccept);
    List<String> older =
        sites.stream()
            .filter(site -> willing.contains(site.name()) && site.lacks(Caller.TABLES_4))
            .map(Facts.Site::name)
            .toList();
    if (Trait.POOLED_CELLS.holdsFor(job) && !older.isEmpty()) {
      add(Kind.CAPPED_COUNTS, older, List.of(), null);
    }
  }

  /** Notes who does not take part, and what the others merge. */
  void attendance(Answers answers, List<Facts.Site> away) {
    Map<String, String> reasons = new TreeMap<>();
    List<String> small = answers.sites(Willingness.TOO_SMALL::equals);
    List<String> merging = new ArrayList<>();
    SortedSet<String> columns = new TreeSet<>();
    answers
        .bySite()
        .forEach(
            (site, answer) -> {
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
