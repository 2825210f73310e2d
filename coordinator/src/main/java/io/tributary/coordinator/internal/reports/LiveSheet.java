package io.tributary.coordinator.internal.reports;

import static io.tributary.common.page.Sheet.facts;
import static io.tributary.common.page.Sheet.row;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Look;
import io.tributary.common.page.Sheet.Section;
import io.tributary.coordinator.JobView;
import io.tributary.coordinator.internal.scheduling.Sites;
import io.tributary.coordinator.internal.views.JobResults;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;

/** A job's live page. Used by one thread at a time. */
public final class LiveSheet {

  private static final int LIVE_ROUNDS = 10;
  private final JobSpec job;
  private final JobFigures figures;
  private final JobCharts charts;
  private final VerifiedLog log;
  private final Section yaml;
  private List<Section> conclusion; // null until the job is completed

  // Of the history that was drawn last.
  private List<RoundRecord> history;
  private List<Section> drawn;
  private Section rounds;
  private Map<String, Cell> protection;

  public LiveSheet(Ledger ledger, String name, X509Certificate root) {
    JobRow row = JobFigures.named(ledger, name);
    this.job = row.spec();
    this.figures = new JobFigures(ledger, row);
    this.charts = new JobCharts(job);
    this.log = new VerifiedLog(ledger, row, root);
    this.yaml = figures.yaml();
  }

  public static Sheet withoutJobs(SortedMap<String, Sites.LastWord> words) {
    return new Sheet(
        List.of(
            new Sheet.Head(
                "Coordinator",
                Cell.of("No job was submitted yet."),
                List.of("invite", "submit"),
                Map.of()),
            new Sheet.Prose(
                "How a study goes",
                Look.PLAIN,
                List.of(
                    "1. Invite each site. It joins with one command, and its data stays there.",
                    "2. Start a job: fine-tune a model, fit a regression, or analyse survival.",
                    "3. Watch it here. Then try the model, and download it with the report.")),
            LiveTables.sites(List.of(), words, Map.of(), Look.PLAIN, "idle")));
  }

  public Sheet live(
      JobView view, JobStatus status, List<JobView> all, SortedMap<String, Sites.LastWord> words) {
    if (!status.history().equals(history)) {
      int size = status.history().size();
      List<RoundRecord> newest =
          new ArrayList<>(status.history().subList(Math.max(0, size - LIVE_ROUNDS), size));
      Collections.reverse(newest);
      history = status.history();
      drawn = charts.draw(history);
      rounds = figures.rounds(newest);
      protection = figures.protection(history);
    }
    boolean running = view.state().equals("running");
    List<String> verbs =
        Set.of("running", "queued", "pausing", "paused").contains(view.state())
            ? List.of(view.state().equals("paused") ? "resume" : "pause", "stop", "clone")
            : List.of("clone");
    Map<String, Cell> facts =
        facts(
            "ends in",
            running && job.analysis() == null ? timeLeft(view, status) : null,
            "sites connected",
            words.values().stream().filter(Sites.LastWord::connected).count(),
            "this round",
            running ? phase(status) : null);
    facts.putAll(figures.results(kept(view)));
    facts.putAll(protection);
    List<Section> sections =
        new ArrayList<>(
            List.of(
                new Sheet.Head(
                    job.name(),
                    figures.state(
                        view.state(), running ? status.round() : view.round(), view.reason()),
                    verbs,
                    facts)));
    JobWaits.of(job.round().cohort(), view, status, all, words).ifPresent(sections::add);
    sections.addAll(conclusion(view));
    sections.addAll(drawn);
    boolean othersRun =
        all.stream().anyMatch(other -> other.state().equals("running") && !other.equals(view));
    sections.addAll(
        List.of(
            LiveTables.sites(
                status.sites(),
                words,
                charts.troubles(),
                running ? Look.BAD : Look.PLAIN,
                othersRun ? "no task of this job" : "idle"),
            log.advance(view.round()),
            rounds));
    sections.addAll(JobFigures.calibration(kept(view)));
    sections.addAll(LiveTables.queue(all));
    sections.add(yaml);
    return new Sheet(sections);
  }

  /**
   * The record of the job's model. The live history has only the newest rounds, so the best of them
   * need not be the job's best.
   */
  private Optional<RoundRecord> kept(JobView view) {
    boolean best = view.state().equals("completed") && job.keep() == JobSpec.Keep.BEST;
    for (int i = history.size() - 1; i >= 0; i--) {
      RoundRecord record = history.get(i);
      if (record.heldOut() != null && (!best || record.modelDigest().equals(view.modelDigest()))) {
        return Optional.of(record);
      }
    }
    return Optional.empty();
  }

  /** A completed job's result, or the warnings of its model. */
  private List<Section> conclusion(JobView view) {
    if (!view.state().equals("completed")) {
      return List.of();
    }
    try {
      if (conclusion == null) {
        conclusion =
            job.analysis() == null
                ? figures.warnings(history)
                : JobResults.report(Path.of(view.modelDirectory()), view.modelDigest()).page();
      }
      return conclusion;
    } catch (UserErrorException e) {
      return List.of(new Sheet.Prose("No result", Look.BAD, List.of(e.getMessage())));
    }
  }

  /** By the median of the last rounds. */
  private String timeLeft(JobView view, JobStatus status) {
    double[] seconds =
        history.subList(Math.max(0, history.size() - LIVE_ROUNDS), history.size()).stream()
            .filter(record -> record.outcome().equals("committed"))
            .mapToDouble(RoundRecord::seconds)
            .sorted()
            .toArray();
    return seconds.length == 0 || status.waiting() != null
        ? "not known yet"
        : "about "
            + Sheet.duration(
                (long) Math.ceil(seconds[seconds.length / 2] * (job.rounds() - view.round())));
  }

  private Cell phase(JobStatus status) {
    JobStatus.Waiting waiting = status.waiting();
    if (waiting != null) {
      return Cell.of(
          "waits: "
              + waiting.there()
              + " of "
              + waiting.needed()
              + " sites can take part; gives up in "
              + Sheet.duration(waiting.millisLeft() / 1_000),
          Look.WARN);
    }
    if ("gathering".equals(status.phase())) {
      return Cell.of("waits for sites", Look.WARN);
    }
    long in =
        status.sites().stream()
            .filter(site -> site.state().equals("durable") || site.state().equals("folded"))
            .count();
    return status.state().equals("training")
        ? Cell.of(
            in + " of " + job.round().cohort() + " updates",
            in >= job.round().quorum() ? Look.GOOD : Look.PLAIN)
        : Cell.of(status.state());
  }
}
