package io.tributary.coordinator.page;

import static io.tributary.common.page.Sheet.facts;
import static io.tributary.common.page.Sheet.row;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.JobYaml;
import io.tributary.common.job.ShownState;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Look;
import io.tributary.common.page.Sheet.Section;
import io.tributary.common.time.Durations;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.results.RunResult;
import io.tributary.coordinator.scheduling.Sites;
import io.tributary.coordinator.views.JobResults;
import io.tributary.coordinator.views.JobViews;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** A job's live page. Used by one thread at a time. */
public final class LiveSheet {

  private static final int TIMED_ROUNDS = 10;

  // One more round hardly shows in a long curve, and plotting is much of the page's cost.
  private static final int LONG_CURVE = 100;
  private static final double MAX_UNPLOTTED_SECONDS = 4;

  private final JobSpec job;
  private final JobFigures figures;
  private final VerifiedLog log;
  private final Section yaml;
  private List<Section> conclusion; // null until the job is completed

  // Of the history that was drawn last.
  private List<RoundRecord> history;
  private Map<String, String> troubles;
  private Section settings;

  // The plots and the table of rounds on the page, and the newest round in them.
  private List<Section> answer = List.of();
  private List<Section> belowAnswer = List.of();
  private List<Section> lossBySite = List.of();
  private List<Section> costs = List.of();
  private Section rounds;
  private int plottedRound = -1;

  public LiveSheet(Ledger ledger, String name, X509Certificate root) {
    JobRow row = JobFigures.named(ledger, name);
    this.job = row.spec();
    this.figures = new JobFigures(ledger, row);
    this.log = new VerifiedLog(ledger, row, root);
    this.yaml = figures.yaml(JobYaml::rounded);
  }

  public static Sheet withoutJobs(SortedMap<String, Sites.LastWord> words) {
    return new Sheet(
        List.of(
            new Sheet.Head(
                "Coordinator",
                Cell.of("No job was submitted yet."),
                List.of("invite", "submit"),
                Map.of()),
            LiveTables.sites(List.of(), words, Map.of(), Look.PLAIN, "idle")));
  }

  /** What a link shows whose job is not known here. */
  public static Sheet unknown(String name) {
    return new Sheet(
        List.of(
            new Sheet.Head(
                OneLine.of(name),
                Cell.of("There is no job of this name.", Look.WARN),
                List.of(),
                Map.of())));
  }

  public Sheet live(
      JobView view, JobStatus status, List<JobView> all, SortedMap<String, Sites.LastWord> words) {
    return live(
        new JobDetails(view, status, List.of(), List.of(), null, List.of(), null),
        all,
        words,
        List.of());
  }

  /** The same with the job's notes and contributors, and the facts of its model. */
  public Sheet live(
      JobDetails details,
      List<JobView> all,
      SortedMap<String, Sites.LastWord> words,
      List<Section> model) {
    JobView view = details.job();
    JobStatus status = details.status();
    RunResult result = RunResult.of(job, details);
    if (!status.history().equals(history)) {
      history = status.history();
      troubles = result.troubles();
      settings = figures.settings(history);
    }
    Optional<Section> wait = JobWaits.of(view, status, all);
    List<Section> sections = new ArrayList<>(List.of(head(view, status, result, wait.isPresent())));
    wait.or(() -> JobWaits.absent(view)).ifPresent(sections::add);
    if (history.size() == JobStatus.MAX_HISTORY && history.getFirst().round() > 0) {
      sections.add(
          new Sheet.Prose(
              "Earlier rounds",
              Look.PLAIN,
              List.of(
                  "The curves and the table of rounds begin at round %d. The report has all."
                      .formatted(history.getFirst().round()))));
    }
    if (!plotsMayLag(view)) {
      answer = new ResultTab(result).answer();
      belowAnswer = new ResultTab(result).details();
      lossBySite = new JobCharts(result).lossBySite();
      costs = new JobCharts(result).costs();
      rounds = new RoundSections(job, /* simulated= */ false).table(result.rounds().reversed());
      plottedRound = history.isEmpty() ? -1 : history.get(history.size() - 1).round();
    }
    sections.add(ResultTab.RESULT);
    sections.addAll(conclusion(view));
    new JobCharts(result).columnTable().ifPresent(sections::add);
    sections.addAll(answer);
    Optional.ofNullable(details.modelComparison())
        .ifPresent(found -> sections.addAll(found.sections()));
    sections.addAll(JobFigures.notes(JobViews.notesIn(details)));
    sections.addAll(belowAnswer);
    sections.addAll(ValidationSections.of(figures, job, view, details.externalValidation()));
    sections.addAll(List.of(ResultTab.SITES, sites(view, status, all, words)));
    sections.addAll(lossBySite);
    sections.addAll(JobFigures.contributors(job, details.contributors()));
    sections.add(ResultTab.ROUNDS);
    sections.addAll(costs);
    sections.addAll(List.of(rounds, ResultTab.SETTINGS));
    sections.addAll(model);
    sections.addAll(List.of(settings, yaml, ResultTab.AUDIT, log.advance(view.round())));
    return new Sheet(sections);
  }

  private boolean plotsMayLag(JobView view) {
    if (plottedRound < LONG_CURVE || JobViews.state(view) != ShownState.RUNNING) {
      return false;
    }
    double unplotted = 0;
    for (int i = history.size() - 1; i >= 0; i--) {
      if (history.get(i).round() <= plottedRound) {
        return unplotted < MAX_UNPLOTTED_SECONDS;
      }
      unplotted += history.get(i).seconds();
    }
    return false;
  }

  /** Leaves the job's reason out if the next section gives it. */
  private Section head(JobView view, JobStatus status, RunResult result, boolean explainedBelow) {
    ShownState state = JobViews.state(view);
    boolean running = state == ShownState.RUNNING;

    Map<String, Cell> facts = figures.results(view, result);
    if (running) {
      facts.putAll(
          facts(
              "this round",
              phase(status),
              "ends in",
              job.method().isAnalysis() ? null : timeLeft(view)));
    }
    facts.putAll(figures.study(view));
    facts.put("submitted", Cell.of(view.submittedAt()));
    return new Sheet.Head(
        job.name(),
        figures.state(
            state, running ? status.round() : view.round(), explainedBelow ? null : view.reason()),
        verbs(view),
        facts);
  }

  private List<String> verbs(JobView view) {
    return switch (JobViews.state(view)) {
      case RUNNING, WAITING, QUEUED, PAUSING ->
          JobWaits.mayGoOn(view)
              ? List.of("go-on", "pause", "stop", "clone")
              : List.of("pause", "stop", "clone");
      case PAUSED -> List.of("resume", "stop", "clone");
      // Until it is stopped, a job that can be resumed keeps its share of the sites' budgets.
      case FAILED ->
          JobWaits.lacksSites(view)
              ? List.of("resume", "stop", "clone", "delete")
              : verbsAfterEnd(view);
      case COMPLETED, STOPPED -> verbsAfterEnd(view);
      default -> List.of("clone");
    };
  }

  private List<String> verbsAfterEnd(JobView view) {
    if (JobResults.isDeleted(view)) {
      return List.of("clone");
    }
    return view.modelDigest() != null && !job.method().isAnalysis() && job.rounds() > 0
        ? List.of("continue", "clone", "delete")
        : List.of("clone", "delete");
  }

  private Section sites(
      JobView view, JobStatus status, List<JobView> all, SortedMap<String, Sites.LastWord> words) {
    List<String> named = job.namedSites();
    SortedMap<String, Sites.LastWord> own = new TreeMap<>(words);
    if (!named.isEmpty()) {
      own.keySet().retainAll(Set.copyOf(named));
    }
    own.keySet().removeAll(ValidationJob.sites(job));
    boolean othersRun =
        all.stream()
            .anyMatch(other -> JobViews.state(other) == ShownState.RUNNING && !other.equals(view));
    Map<String, String> errors = new HashMap<>(troubles);
    named.forEach(
        site -> errors.putIfAbsent(site, "")); // also one that has never connected has a row
    return LiveTables.sites(
        status.sites().stream()
            .filter(site -> named.isEmpty() || named.contains(site.site()))
            .toList(),
        own,
        errors,
        JobViews.state(view).isUnderWay() ? Look.BAD : Look.PLAIN,
        othersRun ? "no task of this job" : "idle");
  }

  /** A completed job's result, or the warnings of its model. */
  private List<Section> conclusion(JobView view) {
    if (JobResults.isDeleted(view)) {
      return List.of(
          new Sheet.Prose(
              "Deleted",
              Look.PLAIN,
              List.of("The files of this job were deleted. Its scores and its signed log stay.")));
    }
    if (JobViews.state(view) != ShownState.COMPLETED) {
      return List.of();
    }
    try {
      if (conclusion == null) {
        conclusion =
            job.method().isAnalysis()
                ? JobResults.report(Path.of(view.modelDirectory()), view.modelDigest()).page()
                : figures.warnings(history);
      }
      return conclusion;
    } catch (UserErrorException e) {
      return List.of(new Sheet.Prose("No result", Look.BAD, List.of(e.getMessage())));
    }
  }

  /** By the median of the last rounds. */
  private String timeLeft(JobView view) {
    double[] seconds =
        history.subList(Math.max(0, history.size() - TIMED_ROUNDS), history.size()).stream()
            .filter(record -> record.outcome().equals("committed"))
            .mapToDouble(RoundRecord::seconds)
            .sorted()
            .toArray();
    return seconds.length == 0
        ? "not known yet"
        : "about "
            + Durations.roughly(
                (long) Math.ceil(seconds[seconds.length / 2] * (job.rounds() - view.round())));
  }

  private Cell phase(JobStatus status) {
    if (status.headExchange() != null) {
      return Cell.of("fitting the head, exchange " + status.headExchange());
    }
    long in =
        status.sites().stream()
            .filter(site -> site.state().equals("durable") || site.state().equals("folded"))
            .count();
    return ShownState.of(status.state()) == ShownState.TRAINING
        ? Cell.of(
            in
                + " of "
                + job.round().cohort()
                + (job.round().cohort() == 1 ? " update" : " updates"),
            in >= job.round().quorum() ? Look.GOOD : Look.PLAIN)
        : Cell.of(status.state());
  }
}
