package io.tributary.coordinator.internal.reports;

import io.tributary.common.config.OneLine;
import io.tributary.common.page.Sheet;
import io.tributary.coordinator.JobView;
import io.tributary.coordinator.internal.scheduling.Sites;
import io.tributary.coordinator.job.JobStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/** Says on the live page why a job does not advance, and what would help. */
final class JobWaits {
  private JobWaits() {}

  /** Empty if nothing holds it up. */
  static Optional<Sheet.Section> of(
      int cohort,
      JobView view,
      JobStatus status,
      List<JobView> all,
      SortedMap<String, Sites.LastWord> words) {
    List<String> reasons =
        switch (view.state()) {
          case "queued" -> queued(all);
          case "running" -> running(cohort, status, words);
          default -> List.of();
        };
    return reasons.isEmpty()
        ? Optional.empty()
        : Optional.of(new Sheet.Prose("Why it waits", Sheet.Look.PLAIN, reasons));
  }

  private static List<String> queued(List<JobView> all) {
    List<String> running =
        all.stream().filter(job -> job.state().equals("running")).map(JobView::job).toList();
    return running.isEmpty()
        ? List.of()
        : List.of(
            "The coordinator is busy with "
                + names(running)
                + ". The queue moves on when a job ends or is paused.");
  }

  private static List<String> running(
      int cohort, JobStatus status, SortedMap<String, Sites.LastWord> words) {
    List<String> reasons = new ArrayList<>();
    JobStatus.Waiting waiting = status.waiting();
    if (waiting != null || "gathering".equals(status.phase())) {
      List<String> away =
          words.entrySet().stream()
              .filter(site -> !site.getValue().connected())
              .map(Map.Entry::getKey)
              .toList();
      int connected = words.size() - away.size();
      int needed = waiting == null ? cohort : waiting.needed();
      reasons.add(
          "Sites needed: %s. Connected: %s.%s"
              .formatted(needed, connected, away.isEmpty() ? "" : " Away: " + names(away) + "."));
      reasons.add(
          connected < needed
              ? "Ask the missing sites to start their clients, or invite more. If that takes long, pause the job, so that it does not give up."
              : "Not all of them can take part now.");
    }
    if (status.reason() != null && (!reasons.isEmpty() || status.reason().startsWith("waits"))) {
      reasons.add("The job " + status.reason());
    } else if (status.reason() != null && "opening".equals(status.phase())) {
      reasons.add("The sum of secure aggregation is being unmasked: " + status.reason());
    }
    return reasons;
  }

  private static String names(List<String> names) {
    return OneLine.of(String.join(", ", names));
  }
}
