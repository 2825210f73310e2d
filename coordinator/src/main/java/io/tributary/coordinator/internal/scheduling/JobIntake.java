package io.tributary.coordinator.internal.scheduling;

import static io.tributary.common.config.UserErrorException.refused;

import com.google.protobuf.ByteString;
import io.tributary.common.algorithm.Custom;
import io.tributary.common.base.Submission;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.PlanNote;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.TaskJobs;
import io.tributary.common.job.internal.ValidationJob;
import io.tributary.common.job.internal.keys.SiteValues;
import io.tributary.common.older.EarlierDefaults;
import io.tributary.common.older.KnownFallbacks;
import io.tributary.common.older.StatedTimes;
import io.tributary.common.program.AnalysisProgram;
import io.tributary.common.receipts.Pseudonyms;
import io.tributary.common.store.AtomicRename;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.wire.WireLimits;
import io.tributary.coordinator.CoordinatorCore;
import io.tributary.coordinator.JobView;
import io.tributary.coordinator.internal.views.ExternalValidation;
import io.tributary.coordinator.internal.views.JobHistories;
import io.tributary.coordinator.internal.views.JobViews;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.ImportedModels;
import io.tributary.coordinator.store.StoredFallbacks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/** Checks submitted jobs, and writes them into the queue. Confined to the owner's thread. */
record JobIntake(
    Path home,
    Ledger ledger,
    WireLimits limits,
    CoordinatorCore.Options options,
    CoordinatorCore.Ports ports,
    Membership membership,
    Function<JobRow, String> described) {

  /** Adds the fallbacks of a job that was read in this process; on any thread. */
  Submission submissionOf(JobSpec job) {
    return membership.isDeployed() ? KnownFallbacks.of(job) : new Submission(job, List.of());
  }

  /** Returns a submission as it is stored and planned. A simulation has planned its job already. */
  Submission completed(Submission sent) {
    // The plain YAML of a table comes without the fallbacks that a command would add.
    Submission given =
        sent.stated()
            .filter(any -> membership.isDeployed())
            .filter(
                any -> sent.job().data().features() != null && sent.withoutStatedKeys().isPlain())
            .map(stated -> EarlierDefaults.withFallbacks(stated, sent.job()))
            .orElse(sent)
            .mapped(StatedTimes::unmarked);
    if (given.job().data().features() != null && given.job().model().initialWeights() != null) {
      return ImportedModels.of(home)
          .startOf(given.job())
          .map(start -> given.mapped(each -> SiteValues.asIn(start, each)))
          .orElse(given);
    } else if (given.job().analysis() == null) {
      return given;
    }
    JobSpec job = AnalysisProgram.inNewestFormat(given.job());
    return new Submission(
        job,
        Stream.iterate(
                AnalysisProgram.forOlderSites(job),
                Optional::isPresent,
                older -> older.flatMap(AnalysisProgram::forOlderSites))
            .flatMap(Optional::stream)
            .filter(any -> membership.isDeployed())
            .toList(),
        given.openKeys(),
        given.stated());
  }

  void requireFreeName(JobSpec job) {
    if (ledger.jobNamed(job.name()).isPresent()) {
      throw nameTaken(job);
    } else if (job.validationSites() != null) {
      requireFreeName(ValidationJob.planned(job));
    }
  }

  JobRow add(Submission sent, String submitter) {
    Submission submission = completed(sent);
    JobSpec job = submission.job();
    submission.choices().forEach(this::requireRunnable);
    int queued = ledger.countJobs(Set.of(JobState.QUEUED));
    if (queued >= options.maxQueuedJobs()) {
      throw refused(
          ("%s jobs are waiting and limits.max-queued-jobs is %s: submit it again when some are"
                  + " done, or stop some")
              .formatted(queued, options.maxQueuedJobs()));
    }
    JobRow row = newRun(job);
    new StoredFallbacks(home).keep(row, submission);
    if (membership.isDeployed()) { // in a simulation, every time is firm
      new StoredFallbacks(home).keepStatedTimes(row, StatedTimes.of(sent));
    }
    new JobHistories(ledger, home).keepStart(row);
    if (!ledger.addJob(row)) {
      throw nameTaken(job);
    }
    membership.refresh();
    if (!submitter.isEmpty()) {
      ledger.keepSubmitter(row.runId(), submitter);
    }
    return row;
  }

  private JobRow newRun(JobSpec job) {
    byte[] pseudonymKey = new byte[Pseudonyms.KEY_BYTES];
    ports.random().nextBytes(pseudonymKey);
    return new JobRow(
        "%s.%08x".formatted(job.name(), ports.random().nextInt()),
        job.name(),
        job,
        JobState.QUEUED,
        "",
        ByteString.copyFrom(pseudonymKey),
        ports.clock().instant());
  }

  /** Stops a masked run, and queues the plan that it had replaced under the same name. */
  JobRow replaceByUnmasked(JobRow masked, String reason) {
    StoredFallbacks stored = new StoredFallbacks(home);
    StoredFallbacks.Unmasked plan = stored.unmasked(masked).orElseThrow();
    JobRow row = newRun(plan.spec());
    stored.keep(
        row,
        new Submission(row.spec(), List.of(), stored.of(masked).openKeys(), stored.stated(masked)));
    stored.keepStatedTimes(row, stored.statedTimes(masked));
    PlanNote begunAgain =
        PlanNote.of(
            PlanNote.Kind.OTHER,
            List.of(),
            List.of(),
            "The first run, %s, was stopped: %s.".formatted(masked.runId(), reason),
            null);
    stored.keepNotes(
        row.runId(), Stream.concat(Stream.of(begunAgain), plan.notes().stream()).toList());
    new JobHistories(ledger, home).keepStart(row);
    ledger.replaceRun(masked.runId(), reason, row);
    ledger.submitter(masked.runId()).ifPresent(name -> ledger.keepSubmitter(row.runId(), name));
    moveFilesOf(ledger.job(masked.runId()).orElseThrow());
    return row;
  }

  /** Gives a replaced run's files its new name, unless its successor has begun. */
  void moveFilesOf(JobRow replaced) {
    Path from = CoordinatorHome.job(home, replaced.spec().name()).root();
    Path to = CoordinatorHome.job(home, replaced.name()).root();
    try {
      if (Files.exists(from)
          && Files.notExists(to)
          && ledger
              .jobNamed(replaced.spec().name())
              .flatMap(row -> ledger.head(row.runId()))
              .isEmpty()) {
        AtomicRename.move(from, to);
        DurableFiles.syncDirectory(to.getParent());
      }
    } catch (IOException e) {
      throw UserErrorException.failed(
          "%s cannot be renamed to %s (%s): check the coordinator's disk, and start it again"
              .formatted(from, to, OneLine.of(e)),
          e);
    }
  }

  private void requireRunnable(JobSpec job) {
    if (job.evaluatesOnTest() && ports.test().isEmpty()) {
      throw UserErrorException.usage(
          "evaluate.on is test, but a coordinator has no data: leave it out and let the sites keep a validation set, or use `tributary simulate --test FILE`");
    }
    if (Custom.isIn(job.aggregation(), job.server()) && ports.foldHook().isEmpty()) {
      throw UserErrorException.usage(Custom.ONLY_SIMULATED);
    }
    ImportedModels.of(home).require(job);
    JobFit.require(job, limits, options.usableDiskBytes().getAsLong(), ports.remote());
  }

  private UserErrorException nameTaken(JobSpec job) {
    return refused(
        "this home already has a job %s, %s: give the new one another name"
            .formatted(job.name(), described.apply(ledger.jobNamed(job.name()).orElseThrow())));
  }

  /** Refuses unless a stored job is this one, and can go on. */
  void requireSame(JobRow row, Submission given) {
    Submission settled = given.settledAs(row.spec().round()).sizedAs(row.spec());
    JobSpec job = settled.job();
    List<JobSpec> fallbacks = settled.fallbacks().stream().map(StatedTimes::unmarked).toList();
    // The sites may have added values or secure aggregation to the job of a table.
    boolean sameTable =
        (job.data().features() != null || SiteValues.mayEnter(job))
            && given.stated().isPresent()
            && given
                .stated()
                .map(keys -> keys.keys().toString())
                .equals(new StoredFallbacks(home).stated(row).map(keys -> keys.keys().toString()));
    if (!sameTable
        && !fallbacks.contains(row.spec())
        && !Arrays.equals(
            row.spec().toJson(), TaskJobs.continuing(row.jobJson().toByteArray(), job).toJson())) {
      throw refused(
          ("this home already has a job %s that is not the same as this one, %s: give the new one"
                  + " another name or choose another `home` in the configuration")
              .formatted(row.name(), described.apply(row)));
    }
    if (row.state().isEnded()) {
      throw refused(
          ("this very job %1$s was run already, %2$s; `tributary job show %1$s` says where its"
                  + " model is: to train again, give it another name or choose another `home` in the"
                  + " configuration")
              .formatted(row.name(), described.apply(row)));
    }
  }

  /** Returns the validation that a completed job still lacks. A simulation runs that by itself. */
  Optional<JobSpec> validationOf(JobRow row, JobViews views) {
    JobSpec job = row.spec();
    if (job.validationSites() == null
        || row.state() != JobState.COMPLETED
        || !membership.isDeployed()) {
      return Optional.empty();
    }
    JobView trained = views.of(row);
    return trained.modelDirectory() == null
            || ExternalValidation.inLedger(ledger, job, trained).isPresent()
        ? Optional.empty()
        : Optional.of(ValidationJob.of(job, trained.modelDigest()));
  }
}
