package io.tributary.coordinator.views;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.PlanNote;
import io.tributary.common.job.ShownState;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.model.KebabCase;
import io.tributary.common.stated.JobMethod;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.store.Json;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.TaskId;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.job.BoundedSites;
import io.tributary.coordinator.job.DataCoverage;
import io.tributary.coordinator.job.JobNote;
import io.tributary.coordinator.job.JobRounds;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.LedgerException;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.ledger.NewestMap;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.results.RunResult;
import io.tributary.coordinator.round.Attendance;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.DeletedJobs;
import io.tributary.coordinator.store.StoredPlans;
import java.nio.file.Path;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Shows jobs as people and programs see them, from the ledger. For any thread on which its states
 * may be asked.
 */
public final class JobViews {
  /** The reason of a job while its sites say whether they can take part. */
  public static final String ASKS_SITES = "asks its sites";

  /** Most jobs in a list: the newest. */
  static final int MAX_LISTED = 1_000;

  private final Ledger ledger;
  private final Path home;
  private final ModelNotes modelNotes;
  private final Function<JobRow, ShownState> states;

  /** By run. Each takes all records of its job to find, and each change lists all jobs again. */
  private final Map<String, String> bestDigests = new ConcurrentHashMap<>();

  private final Map<String, JobSites> endedSites = new ConcurrentHashMap<>();
  private final Map<String, List<JobNote>> endedNotes = new ConcurrentHashMap<>();
  private final Map<String, SiteShares> shares = Collections.synchronizedMap(new NewestMap<>(64));
  private final Map<String, List<JobNote>> checkpointNotes =
      Collections.synchronizedMap(new NewestMap<>(64));
  private final Map<JobRow, List<String>> methodNotes =
      Collections.synchronizedMap(new NewestMap<>(16));
  private List<JobView> listed; // null: to be read

  /**
   * Makes the view.
   *
   * @param states in which people see jobs: of some the ledger does not know all
   */
  public JobViews(Ledger ledger, Path home, Function<JobRow, ShownState> states) {
    this.ledger = ledger;
    this.home = home;
    this.states = states;
    this.modelNotes = new ModelNotes(ledger, home);
  }

  /** Returns the state that every view for people shows. To programs, a waiting job is running. */
  public static ShownState state(JobView view) {
    ShownState state = ShownState.of(view.state());

    boolean waits =
        Boolean.TRUE.equals(view.waiting()) || Boolean.TRUE.equals(view.waitsForSites());
    return state == ShownState.RUNNING && waits ? ShownState.WAITING : state;
  }

  /** Returns the word for {@link #state}, or a newer coordinator's own. */
  public static String stateName(JobView view) {
    return state(view) == ShownState.UNKNOWN ? view.state() : state(view).toString();
  }

  /** The job of that name, or of that run's id, as logs print it; fails when there is none. */
  public JobRow named(String name) {
    return ledger.jobNamed(name).or(() -> ledger.job(name)).orElseThrow(() -> unknown(name));
  }

  /** The answer to whoever names a job that is not there. */
  public static UserErrorException unknown(String name) {
    return UserErrorException.failed(
        "there is no job "
            + (TaskId.isRunId(name) ? name : "of such a name")
            + " here: `tributary job list` shows all");
  }

  public JobView of(JobRow row) {
    Optional<ModelRow> head = ledger.head(row.runId());
    JobSites sites = sites(row);
    return new JobView(
        row.name(),
        row.runId(),
        states.apply(row).toString(),
        reason(row),
        JobRounds.done(ledger, row, head),
        row.spec().rounds(),
        keptDigest(row, head),
        modelDirectory(row, head),
        row.submittedAt().truncatedTo(ChronoUnit.SECONDS).toString(),
        row.spec().method().isAnalysis() ? true : null,
        ledger.submitter(row.runId()).orElse(null),
        sites.taking(),
        sites.missing().isEmpty() ? null : sites.missing(),
        row.isStranded() ? true : null,
        null,
        row.spec().study(),
        null,
        null,
        row.isStranded() ? Attendance.namedIn(row.reason()) : null);
  }

  /** Adds the notes and contributors to a job's view and status. */
  public JobDetails details(JobRow row, JobView view, JobStatus status) {
    return details(row, view, status, Optional.empty());
  }

  /** The same with the forecast of a running job as the first note. */
  public JobDetails details(JobRow row, JobView view, JobStatus status, Optional<String> forecast) {
    List<JobNote> notes = new ArrayList<>(forecast.map(JobNote::plan).stream().toList());
    notes.addAll(notesWithCheckpoint(row, status::history));
    return new JobDetails(
        view,
        status,
        notes.stream().map(JobNote::text).toList(),
        contributors(row, status.history()),
        validation(row, view).orElse(null),
        notes.stream().map(note -> KebabCase.of(note.kind())).toList(),
        new Comparisons(ledger, home).of(row, view, status.history()).orElse(null));
  }

  /** Returns a job's notes with their kinds. */
  public static List<JobNote> notesIn(JobDetails job) {
    List<String> texts = job.notes();
    return IntStream.range(0, texts.size())
        .mapToObj(i -> JobNote.of(job.noteKinds().get(i), texts.get(i)))
        .toList();
  }

  /** Returns the job that scores a job's model at its validation sites, once there is one. */
  public Optional<JobDetails> validation(JobRow row, JobView view) {
    return ExternalValidation.of(
        ledger,
        home,
        row.spec(),
        view,
        found -> details(found, of(found), status(found, new TreeSet<>())));
  }

  /** Returns {@link #notes} after those on the kept checkpoint, which a summary names by itself. */
  public List<JobNote> notesWithCheckpoint(JobRow row, Supplier<List<RoundRecord>> recent) {
    String best = keepsBest(row) ? keptDigest(row, ledger.head(row.runId())) : null;
    List<JobNote> checkpoint =
        best == null
            ? List.of()
            : checkpointNotes.computeIfAbsent(
                row.runId() + " " + best,
                any -> new BestRound(row.spec(), records(ledger, row)).notesOn(best));
    return Stream.concat(checkpoint.stream(), notes(row, recent).stream()).toList();
  }

  /** Returns each site's part in a job's model, given the job's newest records. */
  public List<JobDetails.Contributor> contributors(JobRow row, List<RoundRecord> recent) {
    if (recent.isEmpty()) {
      return List.of();
    }
    String best = mayKeepEarlier(row) ? keptDigest(row, ledger.head(row.runId())) : null;
    IntFunction<List<RoundRecord>> recordsFrom =
        best == null
            ? from -> records(ledger, row, from)
            : from -> recordsUntil(row, best).stream().skip(from).toList();
    Set<String> discarded = Set.copyOf(modelNotes.of(row, () -> recent).discarded());
    return shares
        .computeIfAbsent(row.runId() + " " + best, any -> new SiteShares(ledger, row, recordsFrom))
        .upTo(recent, /* allCount= */ best == null)
        .stream()
        .filter(site -> !discarded.contains(site.site()))
        .toList();
  }

  /** Leaves out the records after a checkpoint's. The newest checkpoint may have none yet. */
  private List<RoundRecord> recordsUntil(JobRow row, String digest) {
    List<RoundRecord> all = records(ledger, row);
    int own = all.stream().map(RoundRecord::modelDigest).toList().lastIndexOf(digest);
    return own < 0 ? all : all.subList(0, own + 1);
  }

  /** Whether a job now gives its best checkpoint in place of its newest. */
  static boolean keepsBest(JobRow row) {
    return RunResult.keepsBest(row.spec(), row.shownState());
  }

  /** The same, or a job whose conclusion may have replaced its last model. Its reason says that. */
  private static boolean mayKeepEarlier(JobRow row) {
    return keepsBest(row)
        || ((row.state() == JobState.COMPLETED || row.state() == JobState.FAILED)
            && !row.reason().isEmpty());
  }

  /**
   * Says which defaults a job does without, and what it will read or has left unread.
   *
   * @param recent gives the newest records of a job that goes on
   */
  public List<JobNote> notes(JobRow row, Supplier<List<RoundRecord>> recent) {
    if (endedNotes.size() > MAX_LISTED) {
      endedNotes.clear();
    }
    List<JobNote> ofJob =
        row.state().isEnded()
            ? endedNotes.computeIfAbsent(row.runId(), any -> notesOf(row, records(ledger, row)))
            : notesOf(row, recent.get());
    return Stream.concat(modelNotes.of(row, recent).all().stream(), ofJob.stream()).toList();
  }

  private List<JobNote> notesOf(JobRow row, List<RoundRecord> records) {
    DataCoverage coverage = new DataCoverage(row.spec());
    records.forEach(coverage::add);
    StoredPlans stored = new StoredPlans(home);
    List<String> method =
        methodNotes.computeIfAbsent(
            row,
            any ->
                JobMethod.warnings(
                    stored.stated(row).orElseGet(() -> StatedJob.copyOf(row.spec())),
                    row.spec(),
                    stored.notes(row)));
    List<JobNote> notes = new ArrayList<>();
    stored.notes(row).stream()
        .filter(note -> note.kind() != PlanNote.Kind.LEFT_OUT) // the job's missing sites say that
        .flatMap(note ->
            note
                .after(
                    ledger.contributors(row.runId()).stream()
                        .map(SiteName::value)
                        .collect(Collectors.toSet()))
                .stream())
        .map(JobNote::of)
        .forEach(notes::add);
    method.stream().map(JobNote::warning).forEach(notes::add);
    records.forEach(record -> record.retreatText().map(JobNote::warning).ifPresent(notes::add));
    notes.addAll(coverage.notes(row.state(), () -> stored.stated(row)));
    return notes;
  }

  /** Who takes part in a job, or took part. */
  public JobSites sites(JobRow row) {
    if (!row.state().isEnded()) {
      return JobSites.of(ledger, row);
    }
    if (endedSites.size() > MAX_LISTED) {
      endedSites.clear();
    }
    return endedSites.computeIfAbsent(row.runId(), any -> JobSites.of(ledger, row));
  }

  private boolean isDeleted(JobRow row) {
    return row.state().isEnded() && new DeletedJobs(home).contains(row);
  }

  private String reason(JobRow row) {
    if (isDeleted(row)) {
      return (row.reason().isEmpty() ? "" : row.reason() + "; ") + "its files were deleted";
    }
    return row.reason().isEmpty() ? null : row.reason();
  }

  private String modelDirectory(JobRow row, Optional<ModelRow> head) {
    return head.isEmpty() || isDeleted(row)
        ? null
        : CoordinatorHome.job(home, row.name()).models().toString();
  }

  /** Of the model that the job's directory describes; null if there is none. */
  String keptDigest(JobRow row, Optional<ModelRow> head) {
    String newest = head.map(ModelRow::digest).orElse(null);
    if (newest == null || !mayKeepEarlier(row)) {
      return newest;
    }
    if (bestDigests.size() > MAX_LISTED) {
      bestDigests.clear();
    }
    String best =
        bestDigests.computeIfAbsent(
            row.runId(),
            any -> {
              BestRound rounds = new BestRound(row.spec(), records(ledger, row));
              return (row.state() == JobState.STOPPED
                      ? rounds.afterStop()
                      : rounds
                          .kept(true)
                          .filter(_ -> keepsBest(row) || rounds.conclusion().isPresent())
                          .filter(_ -> rounds.hasChosen(row.shownState())))
                  .map(RoundRecord::modelDigest)
                  .orElse(newest);
            });
    // A job that an earlier release stopped has its newest model until a coordinator starts here.
    return row.state() == JobState.STOPPED
            && CoordinatorHome.job(home, row.name()).modelDirectory().describes(newest)
        ? newest
        : best;
  }

  /**
   * The newest jobs. A live page asks every second, so only those that ran are read again until
   * {@link #changed} is called. For one thread.
   */
  public List<JobView> all() {
    if (listed == null) {
      listed =
          new ArrayList<>(ledger.jobs(JobState.ALL, MAX_LISTED).stream().map(this::of).toList());
    } else {
      listed.replaceAll(view ->
          state(view).isAtRest() || state(view) == ShownState.QUEUED
              ? view
              : of(ledger.job(view.runId()).orElseThrow()));
    }
    return List.copyOf(listed);
  }

  /** A job was submitted, or has another state. */
  public void changed() {
    listed = null;
  }

  /** The last status of a job, in the state and at the round that the ledger has it in now. */
  public JobStatus in(JobStatus last, JobRow row) {
    return new JobStatus(
        last.job(),
        row.shownState().toString(),
        row.reason().isEmpty() ? null : row.reason(),
        JobRounds.done(ledger, row),
        last.rounds(),
        last.attempt(),
        last.phase(),
        null,
        last.modelDigest(),
        last.sites(),
        last.history(),
        last.bytesUp(),
        last.bytesDown(),
        last.seconds(),
        last.peakResidentBytes(),
        last.roundsAtMost(),
        null);
  }

  /** A job that is not worked on, as the ledger has it. */
  public JobStatus status(JobRow row, SortedSet<SiteName> connected) {
    Optional<ModelRow> head = ledger.head(row.runId());
    List<RoundRecord> records = records(ledger, row);
    return new JobStatus(
        row.name(),
        states.apply(row).toString(),
        row.reason().isEmpty() ? null : row.reason(),
        JobRounds.done(ledger, row, head),
        row.spec().rounds(),
        null,
        null,
        null,
        head.map(ModelRow::digest).orElse(null),
        new BoundedSites(ledger, row).among(sites(row, records, connected)),
        records.subList(Math.max(0, records.size() - JobStatus.MAX_HISTORY), records.size()),
        records.stream().mapToLong(RoundRecord::bytesUp).sum(),
        records.stream().mapToLong(RoundRecord::bytesDown).sum(),
        records.stream().mapToDouble(RoundRecord::seconds).sum(),
        null,
        row.spec().method().isAnalysis() ? true : null,
        null);
  }

  /** Who took part in the last round, and which of the job's sites are there now. */
  private List<JobStatus.Site> sites(
      JobRow row, List<RoundRecord> records, SortedSet<SiteName> there) {
    Map<String, JobStatus.Site> sites = new TreeMap<>();
    if (!records.isEmpty()) {
      for (RoundRecord.Site site : records.get(records.size() - 1).sites()) {
        boolean here = there.contains(new SiteName(site.site()));
        sites.put(
            site.site(),
            new JobStatus.Site(
                site.site(), here, site.state(), null, null, site.reason(), site.rejoins()));
      }
    }
    for (SiteName site : there) {
      if (ValidationJob.trainsAt(row.spec(), site.value())) {
        sites.putIfAbsent(
            site.value(), new JobStatus.Site(site.value(), true, "idle", null, null, null, 0));
      }
    }
    return List.copyOf(sites.values());
  }

  /** What is printed last of a job that has ended without a runner, or in an earlier process. */
  public JobSummary summary(JobRow row) {
    Optional<ModelRow> head = ledger.head(row.runId());
    List<RoundRecord> records = records(ledger, row);
    BestRound best = new BestRound(row.spec(), records);
    boolean completed = row.state() == JobState.COMPLETED;
    Round last =
        best.keptIn(row.shownState())
            .filter(record ->
                record.modelDigest().equals(keptDigest(row, head))
                    || completed
                    || JobRounds.describes(record, row, head))
            .map(record -> new Round(row.spec(), record))
            .orElse(null);
    String noLoss = last == null ? null : last.recorded().reason();
    return new JobSummary(
        row.name(),
        row.shownState().toString(),
        row.reason().isEmpty() ? noLoss : row.reason(),
        JobRounds.done(ledger, row, head),
        last == null ? null : best.initialLossBeside(last.record()),
        last == null ? null : last.storedLoss(),
        keptDigest(row, head),
        modelDirectory(row, head),
        0,
        0,
        0,
        null,
        null,
        last == null ? null : last.recorded().scores(),
        best.remark(completed));
  }

  public static List<RoundRecord> records(Ledger ledger, JobRow row) {
    return records(ledger, row, 0);
  }

  /** Without the first so many. */
  public static List<RoundRecord> records(Ledger ledger, JobRow row, int from) {
    return ledger.records(row.runId()).stream()
        .skip(from)
        .map(json -> parsed(row, json))
        .collect(Collectors.toCollection(ArrayList::new));
  }

  public static RoundRecord parsed(JobRow row, String json) {
    try {
      return Json.MAPPER.readValue(json, RoundRecord.class);
    } catch (JsonProcessingException e) {
      throw new LedgerException(
          "a record of job " + row.name() + " in the ledger is not readable", e);
    }
  }

  /** The newest job; fails when there is none. */
  public JobRow newest() {
    return ledger.jobs(JobState.ALL, 1).stream().findFirst().orElseThrow(JobViews::noneYet);
  }

  /** The answer to whoever asks for the newest job while there is none. */
  public static UserErrorException noneYet() {
    return UserErrorException.failed("no job was submitted yet: `tributary job submit` does that");
  }
}
