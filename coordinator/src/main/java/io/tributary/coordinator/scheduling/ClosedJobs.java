package io.tributary.coordinator.scheduling;

import com.google.protobuf.ByteString;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.FinishedModel;
import io.tributary.common.wire.v1.LogRequest;
import io.tributary.common.wire.v1.ModelRequest;
import io.tributary.common.wire.v1.OutcomeCode;
import io.tributary.common.wire.v1.TaskOutcome;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.job.JobRounds;
import io.tributary.coordinator.job.LedgerAnswers;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.AnswerRow;
import io.tributary.coordinator.ledger.AttemptRow;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.ledger.NewestMap;
import io.tributary.coordinator.sites.ConnectedSites;
import io.tributary.coordinator.store.DeletedJobs;
import io.tributary.coordinator.views.JobHistories;
import io.tributary.coordinator.views.JobViews;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Speaks with sites about jobs that no runner works on now: ended, paused or queued ones, and those
 * of another home. The ledger knows what became of every update, so a site that was away for the
 * end of its job still gets its receipt, or is told why there is none. Confined to the owner's
 * thread.
 */
public final class ClosedJobs {
  /** Most ended jobs whose newest entry a site gets when it connects. */
  static final int MAX_ANNOUNCED = 8;

  /** Most sites that are remembered as not told of a job's end; the newest end for each. */
  static final int MAX_UNTOLD = 8192;

  /** A piece of a finished model fills one part of so many of a control frame. */
  private static final int PIECES_A_FRAME = 4;

  private static final Logger LOG = LoggerFactory.getLogger(ClosedJobs.class);

  /** A completed job's model, and the sites whose updates it has taken. */
  private record Finished(RoundRecord kept, Set<String> sites, ByteString history) {}

  private final Map<String, Finished> finished = new NewestMap<>(MAX_ANNOUNCED);
  private final int pieceBytes;
  private final DeletedJobs deleted;
  private final JobHistories histories;
  private final Ledger ledger;
  private final LedgerAnswers answers;
  private final ConnectedSites sites;
  private List<Envelope> announced = List.of();
  private int announcedOf; // so many ended jobs

  private final Map<SiteName, Envelope> untold = new NewestMap<>(MAX_UNTOLD);

  public ClosedJobs(Ledger ledger, WireLimits limits, ConnectedSites sites, DeletedJobs deleted) {
    this.deleted = deleted;
    this.histories = new JobHistories(ledger, deleted.home());
    this.ledger = ledger;
    this.pieceBytes = limits.maxControlFrameBytes() / PIECES_A_FRAME;
    this.answers = new LedgerAnswers(ledger, limits);
    this.sites = sites;
  }

  /**
   * The newest entry of each of the jobs that ended last, for a site that connects: it may have
   * been away when they ended, and asks for what it lacks.
   */
  List<Envelope> newestEntries() {
    int ended = ledger.countJobs(JobState.ENDED);
    if (ended != announcedOf) { // else they are the same, because an ended job never changes
      announced =
          ledger.jobs(JobState.ENDED, MAX_ANNOUNCED).stream()
              .flatMap(job -> newestEntry(job).stream())
              .toList();
      announcedOf = ended;
    }
    return announced;
  }

  /**
   * A job's files are gone: sites are no longer invited to ask for its model, and drop its state.
   */
  void tellDeleted(JobRow job) {
    announcedOf = -1;
    if (job.spec().keepsStateAtSites()) {
      newestEntry(job)
          .ifPresent(entry ->
              sites.names().stream()
                  .filter(site -> ValidationJob.trainsAt(job.spec(), site.value()))
                  .toList()
                  .forEach(site -> sites.send(site, entry)));
    }
  }

  Optional<Envelope> newestEntry(JobRow job) {
    return ledger
        .head(job.runId())
        .flatMap(head -> answers.entries(job.runId(), head.round(), 1))
        .map(entry ->
            entry.toBuilder()
                .setLogEntries(
                    entry.getLogEntries().toBuilder()
                        .setEnded(true)
                        .setDeleted(deleted.contains(job))
                        .setCompleted(job.state() == JobState.COMPLETED && !deleted.contains(job)))
                .build());
  }

  /**
   * A piece of a completed job's model, for a site that took part; an empty one if it cannot be
   * read.
   *
   * @param models the directory of each job's models, by its name
   */
  Optional<Envelope> model(SiteName site, ModelRequest request, Function<String, Path> models) {
    JobRow job =
        ledger
            .job(request.getRunId())
            .filter(row -> row.state() == JobState.COMPLETED)
            .orElse(null);
    Finished model =
        job == null ? null : finished.computeIfAbsent(job.runId(), id -> finished(job));
    if (model == null || !model.sites().contains(site.value()) || request.getOffset() < 0) {
      return Optional.empty();
    }
    FinishedModel.Builder answer =
        JobRounds.finished(ledger, job, model.kept())
            .setOffset(request.getOffset())
            .setHistoryJson(request.getOffset() == 0 ? model.history() : ByteString.EMPTY)
            .setJobJson(request.getOffset() == 0 ? job.jobJson() : ByteString.EMPTY);
    Path weights =
        new ModelDirectory(models.apply(job.name())).weightsFile(model.kept().modelDigest());
    try (FileChannel file = FileChannel.open(weights)) {
      ByteBuffer piece =
          ByteBuffer.allocate(
              (int) Math.max(0, Math.min(pieceBytes, file.size() - request.getOffset())));
      DurableFiles.readFully(file, request.getOffset(), piece, weights);
      answer.setPiece(ByteString.copyFrom(piece.flip()));
    } catch (IOException e) {
      LOG.warn(
          "job={} site={} asks for the finished model, which cannot be read: {}",
          job.name(),
          site,
          e.toString());
    }
    return Optional.of(Envelope.newBuilder().setFinishedModel(answer).build());
  }

  private Finished finished(JobRow job) {
    List<RoundRecord> records = JobViews.records(ledger, job);
    Set<String> trained =
        records.stream()
            .flatMap(record -> record.sites().stream())
            .filter(site -> site.updateDigest() != null)
            .map(RoundRecord.Site::site)
            .collect(Collectors.toSet());
    return new BestRound(job.spec(), records)
        .kept(true)
        .map(kept -> new Finished(kept, trained, history(job)))
        .orElse(null);
  }

  /**
   * Empty if it cannot be sent. The site then notes that the model's earlier training is unknown.
   */
  private ByteString history(JobRow job) {
    try {
      return histories
          .current(job)
          .map(file ->
              ByteString.copyFrom(
                  new HistoryFile(file.weights(), file.history().forSites()).bytes()))
          .filter(json -> json.size() <= pieceBytes / 2)
          .orElse(ByteString.EMPTY);
    } catch (UserErrorException e) {
      LOG.warn("job={} its sites get the model without its history: {}", job.name(), OneLine.of(e));
      return ByteString.EMPTY;
    }
  }

  private Envelope withHistory(Envelope end) {
    Envelope.Builder told = end.toBuilder();
    if (end.getFarewell().hasModel()) {
      ledger
          .job(end.getFarewell().getRunId())
          .map(this::history)
          .ifPresent(told.getFarewellBuilder().getModelBuilder()::setHistoryJson);
    }
    return told.build();
  }

  /** What a site hears that asks for entries of a job's log; nothing if there are none. */
  Optional<Envelope> entries(LogRequest request) {
    if (!TaskId.isRunId(request.getRunId())) {
      throw new ProtocolException("log request: run id is not one");
    }
    return answers.entries(
        request.getRunId(), Math.max(0, request.getFromSequence()), LedgerAnswers.MAX_ENTRIES);
  }

  /** The receipts that a site asks for again. Their rounds are closed, even if the job runs. */
  List<Envelope> receipts(SiteName site, LogRequest request) {
    if (request.getReceiptRoundsCount() > ClientMessages.MAX_RECEIPT_ROUNDS) {
      throw new ProtocolException(
          "log request has %d receipt_rounds: ask for at most %d"
              .formatted(request.getReceiptRoundsCount(), ClientMessages.MAX_RECEIPT_ROUNDS));
    }
    return request.getReceiptRoundsList().stream()
        .distinct()
        .flatMap(round -> answers.ofFolded(site, request.getRunId(), round).stream())
        .map(outcome -> Envelope.newBuilder().setTaskOutcome(outcome).build())
        .toList();
  }

  /** Whether a job is to be worked on by this process or the next: nothing of it is late yet. */
  boolean goesOn(String runId) {
    return ledger.job(runId).filter(job -> job.state() == JobState.RUNNING).isPresent();
  }

  /**
   * What a site hears that speaks about a task of a job without a runner; nothing if a runner is
   * about to take it up, which then offers the site the task again.
   */
  Optional<Envelope> outcome(SiteName site, TaskId task) {
    if (goesOn(task.runId())) {
      return Optional.empty();
    }
    Optional<JobRow> job = ledger.job(task.runId());
    boolean goesOnLater = job.filter(row -> !row.state().isEnded()).isPresent();
    TaskOutcome outcome =
        answers
            .ofUpload(site, task)
            .orElseGet(() ->
                LedgerAnswers.ended(
                    task,
                    goesOnLater
                        ? OutcomeCode.OUTCOME_CODE_WITHDRAWN
                        : OutcomeCode.OUTCOME_CODE_LATE,
                    job.map(row -> "the job is " + row.shownState())
                        .orElse("this coordinator has no such job")));
    return Optional.of(Envelope.newBuilder().setTaskOutcome(outcome).build());
  }

  /**
   * Tells a job's sites that it has ended: no runner has done so, or it is not known whether one
   * did.
   */
  void tellEnded(JobRow job) {
    SortedSet<SiteName> participants = new TreeSet<>();
    ledger.answers(job.runId()).stream()
        .filter(answer -> answer.kind() == AnswerRow.Kind.ACCEPTED)
        .forEach(answer -> participants.add(answer.site()));
    int round = ledger.head(job.runId()).map(ModelRow::round).orElse(0);
    for (int each = Math.max(1, round); each <= round + 1; each++) {
      ledger
          .attempt(job.runId(), each)
          .map(AttemptRow::tasks)
          .orElse(List.of())
          .forEach(task -> participants.add(task.site()));
    }
    tellEnded(
        participants,
        LedgerAnswers.jobEnded(
            ledger, job, new BestRound(job.spec(), JobViews.records(ledger, job))));
  }

  /**
   * Tells sites that a job has ended, now or when they come back: a site that ends with its job
   * must not wait for ever because it was away at that moment.
   */
  void tellEnded(SortedSet<SiteName> toSites, Envelope farewell) {
    Envelope jobEnded = withHistory(farewell);
    for (SiteName site : toSites) {
      if (sites.send(site, withoutDeletedModel(jobEnded))) {
        untold.remove(site);
      } else {
        untold.put(site, jobEnded);
      }
    }
  }

  /** A job that had failed goes on, so a site that missed its end need not hear of it. */
  void resumed(String runId) {
    untold.values().removeIf(end -> end.getFarewell().getRunId().equals(runId));
  }

  /** A site is back: it is told of the end that it missed. */
  void connected(SiteName site) {
    Envelope missed = untold.remove(site);
    if (missed != null && !sites.send(site, withoutDeletedModel(missed))) {
      untold.put(site, missed);
    }
  }

  private Envelope withoutDeletedModel(Envelope end) {
    return end.getFarewell().hasModel()
            && ledger.job(end.getFarewell().getRunId()).filter(deleted::contains).isPresent()
        ? end.toBuilder().setFarewell(end.getFarewell().toBuilder().clearModel()).build()
        : end;
  }
}
