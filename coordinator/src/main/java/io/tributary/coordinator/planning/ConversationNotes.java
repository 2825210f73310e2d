package io.tributary.coordinator.planning;

import io.tributary.common.history.PlanNote;
import io.tributary.common.history.PlanNote.Kind;
import io.tributary.common.job.JobSpec;
import io.tributary.common.wire.v1.ConversationFit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/** Turns what sites report of their conversations into notes of a job's plan. */
public final class ConversationNotes {
  private ConversationNotes() {}

  /** Returns the notes on these reports. Sites that say the same share one. */
  static List<PlanNote> of(JobSpec job, Map<String, ConversationFit> sites, boolean isPreview) {
    List<PlanNote> notes = grouped(Kind.CONVERSATIONS_CUT, sites, fit -> cuts(job, fit));
    if (isPreview) { // a job that runs gets the true shares with the sites' first tasks
      notes.addAll(grouped(Kind.CONVERSATIONS_UNCOUNTED, sites, fit -> uncounted(job, fit)));
    }
    List<String> silent =
        sites.entrySet().stream()
            .filter(site -> site.getValue().getWithheld())
            .map(Map.Entry::getKey)
            .toList();
    if (isPreview && !silent.isEmpty()) {
      notes.add(PlanNote.of(Kind.CONVERSATIONS_UNCOUNTED, silent, List.of(), null, null));
    }
    if (sites.values().stream().anyMatch(ConversationFit::getThinks)) {
      notes.add(PlanNote.of(Kind.THINKS, List.of(), List.of(), null, null));
    }
    if (sites.values().stream().anyMatch(ConversationFit::getTools)) {
      notes.add(PlanNote.of(Kind.TOOLS, List.of(), List.of(), null, null));
    }
    return notes;
  }

  /** Returns the notes that a site's report adds to those of a running job. */
  public static List<PlanNote> added(
      List<PlanNote> known, JobSpec job, String site, ConversationFit fit) {
    return of(job, Map.of(site, fit), false).stream()
        .filter(note ->
            known.stream()
                .noneMatch(
                    old -> old.kind() == note.kind() && old.sites().containsAll(note.sites())))
        .toList();
  }

  private static List<PlanNote> grouped(
      Kind kind,
      Map<String, ConversationFit> sites,
      Function<ConversationFit, Optional<String>> reason) {
    Map<String, List<String>> byReason = new TreeMap<>();
    sites.forEach((site, fit) ->
        reason
            .apply(fit)
            .ifPresent(why -> byReason.computeIfAbsent(why, any -> new ArrayList<>()).add(site)));
    List<PlanNote> notes = new ArrayList<>();
    byReason.forEach((why, names) -> notes.add(PlanNote.of(kind, names, List.of(), why, null)));
    return notes;
  }

  private static Optional<String> cuts(JobSpec job, ConversationFit fit) {
    if (!isPercentage(fit.getCutPercent()) && !isPercentage(fit.getLeftOutPercent())) {
      return Optional.empty();
    }
    return Optional.of(
        String.format(
            Locale.ROOT,
            "%d %% are longer than %,d tokens (%s), and %d %% are left out. `tributary client data` at the site says more",
            fit.getCutPercent(),
            fit.getMaxTokens(),
            fit.getMaxTokens() < contextLength(job)
                ? "the site lacks the memory for model.context-length"
                : "model.context-length",
            fit.getLeftOutPercent()));
  }

  private static Optional<String> uncounted(JobSpec job, ConversationFit fit) {
    return Optional.of(fit.getLongInBytesPercent())
        .filter(ConversationNotes::isPercentage)
        .map(percent ->
            String.format(
                Locale.ROOT, "%d %% have more than %,d bytes", percent, contextLength(job)));
  }

  private static boolean isPercentage(int reported) {
    return reported > 0 && reported <= 100;
  }

  private static int contextLength(JobSpec job) {
    return job.model().textConfig().contextLength();
  }
}
