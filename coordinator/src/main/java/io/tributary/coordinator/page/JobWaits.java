package io.tributary.coordinator.page;

import io.tributary.common.job.ShownState;
import io.tributary.common.page.Sheet;
import io.tributary.common.time.Durations;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.scheduling.Membership;
import io.tributary.coordinator.views.JobViews;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Says why a job does not advance, and which sites it has gone without. */
final class JobWaits {
  private static final int MAX_NAMES = 100;

  private JobWaits() {}

  static boolean lacksSites(JobView view) {
    return Boolean.TRUE.equals(view.waitsForSites());
  }

  /** Whether the job has its quorum, and waits for further sites. */
  static boolean mayGoOn(JobView view) {
    return view.waitKind() == JobView.Wait.OPTIONAL;
  }

  /** The one cause that holds a job up, and what would help. Empty if there is none. */
  static Optional<Sheet.Section> of(JobView view, JobStatus status, List<JobView> all) {
    List<String> paragraphs =
        switch (JobViews.state(view)) {
          case QUEUED -> queued(view, all);
          case WAITING -> lacking(view, status);
          case RUNNING -> running(status);
          default -> List.of();
        };
    return paragraphs.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Sheet.Prose(
                "Why it waits",
                JobViews.state(view) == ShownState.QUEUED ? Sheet.Look.PLAIN : Sheet.Look.WARN,
                paragraphs));
  }

  /** The sites that a job goes or went without, each with its reason. */
  static Optional<Sheet.Section> absent(JobView view) {
    List<String> missing = missing(view, lacksSites(view));
    String title =
        JobViews.state(view).isEnded() && !lacksSites(view)
            ? "Sites that took no part"
            : "Missing sites";
    return missing.isEmpty()
            || (JobViews.state(view) == ShownState.QUEUED && Membership.strangersOf(view).isEmpty())
        ? Optional.empty()
        : Optional.of(new Sheet.Prose(title, Sheet.Look.WARN, missing));
  }

  /** Whether the reason is that of a secure sum, which is a sentence of its own. */
  private static boolean isOpening(JobStatus status) {
    return status.reason() != null && "opening".equals(status.phase());
  }

  private static List<String> running(JobStatus status) {
    String reason = Objects.toString(status.reason(), "");
    if (isOpening(status)) {
      return List.of("Secure aggregation is revealing the sum: " + reason);
    }
    return reason.isEmpty() ? List.of() : List.of("The job " + reason + ".");
  }

  private static List<String> queued(JobView view, List<JobView> all) {
    List<String> running =
        all.stream()
            .filter(job -> JobViews.state(job) == ShownState.RUNNING)
            .map(JobView::job)
            .toList();
    return running.isEmpty()
        ? List.of()
        : Stream.concat(
                Stream.of(
                    "The coordinator is busy with "
                        + names(running)
                        + ". The queue moves on when a job ends, is paused, or waits for sites."),
                Membership.strangersOf(view).entrySet().stream()
                    .map(site -> site.getKey() + ": " + site.getValue()))
            .toList();
  }

  private static String outlook(JobStatus status) {
    return "It goes on by itself when enough sites can take part."
        + (status.waiting() == null
            ? ""
            : " It waits for another "
                + Durations.roughly(status.waiting().millisLeft() / 1_000)
                + " at most. If you need longer, pause it.");
  }

  private static List<String> lacking(JobView view, JobStatus status) {
    String cause =
        Objects.requireNonNullElse(
            view.reason(), Objects.toString(status.reason(), "waits for sites"));
    List<String> paragraphs = new ArrayList<>();
    boolean isClause = view.reason() == null ? !isOpening(status) : view.waitKind() != null;
    paragraphs.add(isClause ? "The job " + cause + "." : cause);
    paragraphs.addAll(missing(view, true));
    if (!mayGoOn(view)) {
      paragraphs.add(outlook(status));
    }
    return paragraphs;
  }

  /** One line for each reason with its sites, but not those that a shown reason has listed. */
  private static List<String> missing(JobView view, boolean reasonIsShown) {
    if (view.missingSites() == null) {
      return List.of();
    }
    List<String> named =
        reasonIsShown && view.sitesInReason() != null ? view.sitesInReason() : List.of();
    Map<String, List<String>> byReason = new LinkedHashMap<>();
    new TreeMap<>(view.missingSites())
        .forEach((site, reason) -> {
          if (!named.contains(site)) {
            byReason.computeIfAbsent(reason, any -> new ArrayList<>()).add(site);
          }
        });
    return byReason.entrySet().stream()
        .map(group -> names(group.getValue()) + ": " + group.getKey())
        .toList();
  }

  private static String names(List<String> all) {
    return all.size() <= MAX_NAMES
        ? String.join(", ", all)
        : names(all.subList(0, MAX_NAMES)) + " and " + (all.size() - MAX_NAMES) + " more";
  }
}
