package io.tributary.coordinator.internal.reports;

import static io.tributary.common.page.Sheet.row;
import static io.tributary.coordinator.internal.reports.JobFigures.look;

import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Look;
import io.tributary.common.page.Sheet.Section;
import io.tributary.coordinator.JobView;
import io.tributary.coordinator.internal.scheduling.Sites;
import io.tributary.coordinator.internal.views.JobViews;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.ledger.JobState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The tables of sites and of jobs on the coordinator's live page. */
final class LiveTables {

  private static final int LIVE_JOBS = 50;
  private static final Set<String> ENDED = JobViews.labels(JobState.ENDED);

  /** A site that lives says so at least every ten seconds. */
  private static final int QUIET_SECONDS = 12;

  private LiveTables() {}

  /** Sites that are away come first. */
  static Section sites(
      List<JobStatus.Site> tasks,
      SortedMap<String, Sites.LastWord> words,
      Map<String, String> troubles,
      Look absent,
      String idle) {
    SortedMap<String, JobStatus.Site> all = new TreeMap<>();
    tasks.forEach(site -> all.put(site.site(), site));
    for (Set<String> names : List.of(words.keySet(), troubles.keySet())) {
      names.forEach(
          name ->
              all.computeIfAbsent(
                  name, any -> new JobStatus.Site(name, false, "idle", null, null, null, 0)));
    }
    List<List<Object>> away = new ArrayList<>();
    List<List<Object>> there = new ArrayList<>();
    all.forEach(
        (name, site) -> {
          Sites.LastWord word = words.get(name);
          boolean connected = word != null && word.connected();
          String doing =
              switch (site.state()) {
                case "durable", "folded" -> "update is in";
                case "accepted" -> "gets the model";
                case "idle" -> idle;
                default -> site.state();
              };
          (connected ? there : away)
              .add(
                  row(
                      name,
                      connected ? Cell.of(doing, look(doing)) : Cell.of("away", absent),
                      word == null
                          ? null
                          : connected && word.seconds() < QUIET_SECONDS
                              ? Cell.of("just now", Look.GOOD)
                              : Cell.of(
                                  Sheet.duration(word.seconds()) + " ago",
                                  connected ? Look.WARN : absent),
                      site.total() == null ? null : Cell.progress(site.done(), site.total()),
                      site.reason() == null ? troubles.get(name) : site.reason()));
        });
    away.addAll(there);
    return new Sheet.Table(
        "Sites", List.of("site", "state", "last word", "progress", "last trouble"), away);
  }

  /** Two tables, so that a round does not send all ended jobs again; an empty one is left out. */
  static List<Sheet.Table> queue(List<JobView> all) {
    List<JobView> live = new ArrayList<>();
    List<JobView> ended = new ArrayList<>();
    for (JobView job : all) {
      (ENDED.contains(job.state()) ? ended : live).add(job);
    }
    live.sort( // running, queued, paused
        Comparator.comparing((JobView job) -> job.state().equals("paused"))
            .thenComparing(job -> job.state().equals("queued")));
    Collections.reverse(ended);
    return Stream.of(jobs("Jobs", live), jobs("Ended jobs", ended))
        .filter(table -> !table.rows().isEmpty())
        .toList();
  }

  private static Sheet.Table jobs(String title, List<JobView> jobs) {
    List<List<Object>> rows = new ArrayList<>();
    int place = 0;
    for (JobView each : jobs.subList(0, Math.min(jobs.size(), LIVE_JOBS))) {
      rows.add(
          row(
              Cell.of(each.job(), Look.JOB),
              Cell.of(
                  each.state().equals("queued") ? "queued, place " + ++place : each.state(),
                  look(each.state())),
              each.roundsAtMost() == null
                  ? Cell.progress(each.round(), each.rounds())
                  : each.progress(),
              each.submittedAt(),
              each.reason()));
    }
    return new Sheet.Table(
        rows.size() < jobs.size()
            ? title + ": " + rows.size() + " are shown; tributary job list has more"
            : title,
        List.of("job", "state", "rounds", "submitted", "why"),
        rows);
  }
}
