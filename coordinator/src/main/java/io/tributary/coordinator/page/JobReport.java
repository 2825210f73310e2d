package io.tributary.coordinator.page;

import static io.tributary.common.page.Sheet.facts;
import static io.tributary.common.page.Sheet.row;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.JobYaml;
import io.tributary.common.job.ShownState;
import io.tributary.common.measures.Measure;
import io.tributary.common.measures.ScoreWords;
import io.tributary.common.measures.Scored;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Look;
import io.tributary.common.page.Sheet.Section;
import io.tributary.common.program.Trait;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.store.Sha256;
import io.tributary.coordinator.job.BoundedSites;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.results.ComparisonResult;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.results.RunResult;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.DeletedJobs;
import io.tributary.coordinator.views.Comparisons;
import io.tributary.coordinator.views.JobHistories;
import io.tributary.coordinator.views.JobResults;
import io.tributary.coordinator.views.JobViews;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** A job's report, from all its rounds in the ledger. */
public final class JobReport {
  private final Ledger ledger;
  private final JobRow row;
  private final Path home;
  private final VerifiedLog signed;
  private final int published;
  private final JobView view;
  private final List<RoundRecord> history;
  private final RunResult result;
  private final boolean simulated;

  public JobReport(Path home, Ledger ledger, String name, X509Certificate root) {
    this(home, ledger, name, root, stored -> stored);
  }

  /** Asks {@code live} about a running job, because the ledger does not know whether it waits. */
  public JobReport(
      Path home, Ledger ledger, String name, X509Certificate root, UnaryOperator<JobView> live) {
    this.ledger = ledger;
    this.row = JobFigures.named(ledger, name);
    this.home = home;
    this.simulated = JobHistories.isSimulated(home);
    this.signed = new VerifiedLog(ledger, row, root);
    this.published = ledger.head(row.runId()).map(ModelRow::round).orElse(0);
    this.history = JobViews.records(ledger, row);
    JobView stored = new JobViews(ledger, home, JobRow::shownState).of(row);
    this.view = row.state() == JobState.RUNNING ? live.apply(stored) : stored;
    this.result = RunResult.of(row.spec(), view, history);
  }

  public List<Path> write(Map<String, Cell> about, Path html, boolean replace) {
    return write(about, List.of(), html, replace);
  }

  /** The same with further results of a trained model, which follow its scores by site. */
  public List<Path> write(
      Map<String, Cell> about, List<Section> results, Path html, boolean replace) {
    if (row.spec().method().isAnalysis()) {
      return analysis(about).write(html, replace, Map.of());
    }
    Path events =
        html.resolveSibling("tensorboard")
            .resolve(row.runId())
            .resolve("events.out.tfevents.0.tributary");
    return sheet(about, results)
        .write(html, replace, Map.of(events, TensorBoardEvents.of(result, simulated)));
  }

  private Cell state(JobFigures figures) {
    ShownState state = JobViews.state(view);
    return figures.state(
        state, view.round(), state == ShownState.WAITING ? view.reason() : row.reason());
  }

  private Sheet analysis(Map<String, Cell> about) {
    Section log = verifiedLog();
    JobFigures figures = new JobFigures(ledger, row);
    List<Section> sections = new ArrayList<>();
    sections.add(new Sheet.Head(row.name(), state(figures), List.of(), figures.study(view)));
    JobWaits.absent(view).ifPresent(sections::add);
    sections.add(ResultTab.RESULT);
    Optional<RoundRecord> last =
        row.state() == JobState.COMPLETED
            ? history.stream().reduce((earlier, later) -> later)
            : Optional.empty();
    String evidence =
        (simulated ? "The sites were simulated. " : "")
            + signed
                .digest(published)
                .map(digest ->
                    "The signed log of run "
                        + row.runId()
                        + " has the SHA-256 digest "
                        + digest
                        + ".")
                .orElse("THE SIGNED LOG DOES NOT VERIFY.");
    if (new DeletedJobs(home).contains(row)) {
      sections.add(
          new Sheet.Prose(
              "No result", Look.PLAIN, List.of("The files of this job were deleted.", evidence)));
    } else {
      last.ifPresent(record ->
          sections.addAll(
              JobResults.report(
                      CoordinatorHome.job(home, row.name()).models(), record.modelDigest())
                  .report(evidence)));
    }
    sections.addAll(lastTabs(figures, log, origin(last, about)));
    return new Sheet(sections);
  }

  private Sheet sheet(Map<String, Cell> about, List<Section> results) {
    JobSpec job = row.spec();
    JobFigures figures = new JobFigures(ledger, row);
    Section log = verifiedLog();
    ResultTab tab = new ResultTab(result);
    Map<String, Cell> facts =
        job.hasNoModel() ? facts("run", row.runId()) : figures.results(view, result);
    facts.putAll(figures.study(view));
    List<Section> sections =
        new ArrayList<>(List.of(new Sheet.Head(job.name(), state(figures), List.of(), facts)));
    JobWaits.absent(view).ifPresent(sections::add);
    if (job.hasNoModel()) { // it has no loss and no model to tell of
      sections.addAll(tab.answer());
      comparison().ifPresent(found -> sections.addAll(found.sections()));
      return new Sheet(sections);
    }
    JobViews views = new JobViews(ledger, home, JobRow::shownState);
    if (row.state() == JobState.COMPLETED) {
      sections.addAll(figures.warnings(history));
    }
    sections.add(ResultTab.RESULT);
    sections.addAll(tab.answer());
    sections.addAll(results);
    comparison().ifPresent(found -> sections.addAll(found.sections()));
    sections.addAll(JobFigures.notes(views.notesWithCheckpoint(row, () -> history)));
    sections.addAll(tab.details());
    sections.addAll(
        ValidationSections.of(figures, job, view, views.validation(row, view).orElse(null)));
    sections.add(ResultTab.SITES);
    sections.addAll(
        List.of(sites(List.of()), new Sheet.CsvOnly(sites(RoundSections.further(job)))));
    sections.addAll(new JobCharts(result).lossBySite());
    sections.addAll(JobFigures.contributors(job, views.contributors(row, history)));
    sections.addAll(lastTabs(figures, log, origin(result.kept().map(Round::record), about)));
    return new Sheet(sections);
  }

  private Optional<ComparisonResult> comparison() {
    return new Comparisons(ledger, home).of(row, view, history);
  }

  private List<Section> lastTabs(JobFigures figures, Section log, Section origin) {
    List<Section> sections = new ArrayList<>(List.of(ResultTab.ROUNDS));
    sections.addAll(simulated ? List.of() : new JobCharts(result).costs());
    sections.addAll(new RoundSections(row.spec(), simulated).inReport(result.rounds()));
    sections.add(ResultTab.SETTINGS);
    sections.addAll(ModelFacts.of(new JobHistories(ledger, home), row));
    sections.addAll(
        List.of(
            figures.settings(history),
            figures.yaml(JobYaml::forReading),
            ResultTab.AUDIT,
            log,
            origin));
    return sections;
  }

  /** Most entries of such a log are exchanges, which have no record. */
  private Section verifiedLogWithExchanges() {
    Set<String> unsigned =
        history.stream()
            .map(RoundRecord::modelDigest)
            .filter(Objects::nonNull)
            .collect(Collectors.toCollection(HashSet::new));
    Section log = signed.whole(published, entry -> unsigned.remove(entry.resultDigest().hex()));
    if (!unsigned.isEmpty()) {
      throw UserErrorException.failed(
          "the ledger is damaged: it has the record of a model that the signed log does not name. No report was written; make it from a backup");
    }
    return log;
  }

  private Section verifiedLog() {
    if (Trait.EXTRA_STEPS.holdsFor(row.spec())) {
      return verifiedLogWithExchanges();
    }
    Set<String> models =
        history.stream()
            .map(record -> record.round() + " " + record.modelDigest())
            .collect(Collectors.toSet());
    Consumer<LogEntry> requireRecord =
        entry -> {
          // The newest round has no record until it is evaluated.
          if ((entry.sequence() < published || row.state() == JobState.COMPLETED)
              && !models.contains(entry.sequence() + " " + entry.resultDigest().hex())) {
            throw UserErrorException.failed(
                "the ledger is damaged: it has no record of round "
                    + entry.sequence()
                    + " with the model that the signed log names. No report was written; make it"
                    + " from a backup");
          }
        };
    return signed.whole(published, requireRecord);
  }

  private Sheet.Table sites(List<Measure> further) {
    Map<String, String> troubles = result.troubles();
    new BoundedSites(ledger, row)
        .among(List.of())
        .forEach(
            site -> troubles.merge(site.site(), site.reason(), (one, other) -> one + "; " + other));
    SortedMap<String, Long> updates = new TreeMap<>();
    history.forEach(record ->
        record
            .sites()
            .forEach(site ->
                updates.merge(site.site(), site.state().equals("folded") ? 1L : 0L, Long::sum)));
    Map<String, Scored> reports = result.kept().map(Round::bySite).orElse(Map.of());
    reports.keySet().forEach(site -> updates.putIfAbsent(site, 0L));
    Measure score = Measure.headline(row.spec());
    List<List<Object>> sites = new ArrayList<>();
    updates.forEach((name, count) -> {
      Scored own = reports.getOrDefault(name, Scored.NOTHING);
      List<Object> cells =
          new ArrayList<>(
              row(
                  name,
                  count,
                  own.examples(),
                  own.loss(),
                  own.value(score),
                  own.value(Measure.AUC),
                  troubles.get(name)));
      further.forEach(measure -> cells.add(own.value(measure)));
      sites.add(cells);
    });
    List<String> heads =
        new ArrayList<>(
            List.of(
                "site",
                "updates",
                "validation " + ScoreWords.unit(row.spec()),
                Measure.isNoisy(row.spec()) ? "loss, with noise" : "loss",
                score.head(row.spec()),
                "AUC",
                "last error"));
    further.forEach(measure -> heads.add(measure.head(row.spec())));
    return JobFigures.table("Sites", heads, sites);
  }

  private Section origin(Optional<RoundRecord> kept, Map<String, Cell> about) {
    Map<String, Cell> origin =
        facts(
            "run",
            row.runId(),
            "began",
            history.isEmpty() ? null : history.get(0).startedAt(),
            "SHA-256 of the job",
            Cell.of(Sha256.hex(row.jobJson().toByteArray()), Look.CODE),
            "SHA-256 of the " + (row.spec().method().isAnalysis() ? "result" : "model"),
            kept.map(record -> Cell.of(record.modelDigest(), Look.CODE)).orElse(null));

    origin.putAll(about);
    return new Sheet.Facts("Digests and versions", origin);
  }
}
