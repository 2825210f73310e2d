package io.tributary.coordinator.page;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ShownState;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.views.JobViews;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The table of jobs on which the page opens. A page asks every second, so a job at rest is read
 * from the ledger once, and an answer has only the rows that have changed.
 */
public final class JobOverview {
  /** Jobs read for one answer, the newest first, so that the first answer comes soon. */
  static final int MAX_READS = 50;

  /** One job. Components are the keys that job-table.js reads. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Row(
      String job,
      String state,
      @Nullable String reason,
      int round,
      @Nullable Integer rounds,
      String kind,
      @Nullable String study,
      @Nullable String dataset,
      @Nullable String purpose,
      @Nullable String reference,
      List<String> sites,
      Map<String, String> missingSites,
      @Nullable String owner,
      String submittedAt,
      @Nullable JobScore score) {}

  /**
   * What has changed since a version.
   *
   * @param version to ask with next time
   * @param jobs the names of all jobs, the newest first; absent if they are the same
   * @param more whether some jobs have not been read yet
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Changes(long version, @Nullable List<String> jobs, List<Row> rows, boolean more) {}

  private record Known(JobView view, Row row, long version) {}

  private final Ledger ledger;
  private final Function<JobView, JobStatus> statuses;
  private final Map<String, Known> known = new HashMap<>();
  private List<String> names = List.of();

  // It starts at random, so that a version from before a restart is not taken for one of ours.
  private long version = ThreadLocalRandom.current().nextLong(1, 1L << 52);
  private long namesVersion = version;

  /** Asks {@code statuses} only about jobs that are at work. */
  public JobOverview(Ledger ledger, Function<JobView, JobStatus> statuses) {
    this.ledger = ledger;
    this.statuses = statuses;
  }

  /**
   * Takes all jobs, the oldest first. A version that it does not know, such as 0, gets every row.
   */
  public synchronized Changes since(long asked, List<JobView> all) {
    long seen = asked > version ? 0 : asked;
    List<JobView> newest = new ArrayList<>(all);
    Collections.reverse(newest);
    List<String> listed = newest.stream().map(JobView::job).toList();
    if (!listed.equals(names)) {
      names = listed;
      namesVersion = ++version;
      known.keySet().retainAll(Set.copyOf(names));
    }
    List<JobView> changed = newest.stream().filter(this::hasChanged).toList();
    Stream.concat(changed.stream().limit(MAX_READS), newest.stream().filter(JobOverview::isAtWork))
        .distinct()
        .forEach(this::read);
    return new Changes(
        version,
        namesVersion > seen ? names : null,
        known.values().stream().filter(each -> each.version() > seen).map(Known::row).toList(),
        changed.size() > MAX_READS);
  }

  private boolean hasChanged(JobView view) {
    Known before = known.get(view.job());
    return before == null || !before.view().equals(view);
  }

  /** Such a job gets a score while its view stays the same. */
  private static boolean isAtWork(JobView view) {
    return JobViews.state(view) == ShownState.RUNNING;
  }

  private void read(JobView view) {
    ledger
        .job(view.runId())
        .ifPresent(stored -> {
          Row row = row(view, stored.spec());
          Known before = known.get(view.job());
          known.put(
              view.job(),
              new Known(
                  view,
                  row,
                  before != null && before.row().equals(row) ? before.version() : ++version));
        });
  }

  private Row row(JobView view, JobSpec job) {
    Optional<JobScore> score =
        isAtWork(view)
            ? JobScore.ofNewest(job, view, statuses.apply(view).history())
            : JobScore.stored(job, view, ledger);
    return new Row(
        view.job(),
        JobViews.stateName(view),
        view.reason(),
        view.round(),
        view.roundsAtMost() == null ? view.rounds() : null,
        kind(job),
        job.study(),
        job.dataset(),
        job.purpose(),
        job.reference(),
        Objects.requireNonNullElse(view.sites(), List.of()),
        Objects.requireNonNullElse(view.missingSites(), Map.of()),
        view.submittedBy(),
        view.submittedAt(),
        score.orElse(null));
  }

  private static String kind(JobSpec job) {
    if (!job.method().isAnalysis()) {
      return job.asksStatistics() ? "statistics" : Objects.toString(job.objective(), "training");
    }
    return switch (job.analysis().method()) {
      case LINEAR -> "linear regression";
      case LOGISTIC -> "logistic regression";
      case POISSON -> "Poisson regression";
      case COX -> "Cox regression";
      case KAPLAN_MEIER -> "Kaplan-Meier";
      case TABLE_ONE -> "Table 1";
      case TREES -> "boosted trees";
    };
  }
}
