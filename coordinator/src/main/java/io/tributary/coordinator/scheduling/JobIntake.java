package io.tributary.coordinator.scheduling;

import static io.tributary.common.config.UserErrorException.refused;

import com.google.protobuf.ByteString;
import io.tributary.common.algorithm.Custom;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.SiteValues;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.program.AnalysisProgram;
import io.tributary.common.receipts.Pseudonyms;
import io.tributary.common.stated.ReadJobs;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.store.AtomicRename;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.wire.WireLimits;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.ImportedModels;
import io.tributary.coordinator.store.StoredPlans;
import io.tributary.coordinator.views.Comparisons;
import io.tributary.coordinator.views.ExternalValidation;
import io.tributary.coordinator.views.JobHistories;
import io.tributary.coordinator.views.JobViews;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Checks submitted jobs, and writes them into the queue. Confined to the owner's thread. */
record JobIntake(
    Path home,
    Ledger ledger,
    WireLimits limits,
    CoordinatorCore.Options options,
    CoordinatorCore.Ports ports,
    Membership membership,
    Function<JobRow, String> described) {

  /** Adds the stated keys of a job that was read in this process. */
  Submission submissionOf(JobSpec job) {
    return membership.isDeployed() ? ReadJobs.submissionOf(job) : Submission.of(job);
  }

  /** Returns a submission as it is stored and planned. */
  Submission completed(Submission sent) {
    JobSpec job = AnalysisProgram.inNewestFormat(sent.job());
    return sent.with(
        job.data().features() == null || job.model().initialWeights() == null
            ? job
            : ImportedModels.of(home)
                .startOf(job)
                .map(start -> SiteValues.asIn(start, job))
                .orElse(job));
  }

  void requireFreeName(JobSpec job) {
    if (ledger.jobNamed(job.name()).isPresent()) {
      throw nameTaken(job);
    } else if (job.validationSites() != null) {
      requireFreeName(ValidationJob.planned(job));
    }
    if (job.compareAfter() != null && ledger.jobNamed(ComparisonJob.nameAfter(job)).isPresent()) {
      throw refused(
          "this state directory already has a job %s, which is the name of this job's comparison: give the new one another name"
              .formatted(ComparisonJob.nameAfter(job)));
    }
  }

  JobRow add(Submission sent, String submitter) {
    Submission submission = completed(sent);
    JobSpec job = submission.job();
    requireRunnable(job);
    int queued = ledger.countJobs(Set.of(JobState.QUEUED));
    if (queued >= options.maxQueuedJobs()) {
      throw refused(
          ("%s jobs are waiting and limits.max-queued-jobs is %s: submit it again when some are"
                  + " done, or stop some")
              .formatted(queued, options.maxQueuedJobs()));
    }
    JobRow row = newRun(job);
    new StoredPlans(home).keep(row, submission);
    if (membership.isDeployed()) { // in a simulation, every time is firm
      new StoredPlans(home)
          .keepStatedTimes(row, sent.stated().map(StatedJob::statedTimes).orElse(List.of()));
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

  /**
   * Gives the files of a run that 0.5.0 has replaced its new name, unless its successor has begun.
   */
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
        "this state directory already has a job %s, %s: give the new one another name"
            .formatted(job.name(), described.apply(ledger.jobNamed(job.name()).orElseThrow())));
  }

  /** Refuses unless a stored job is this one, and can go on. */
  void requireSame(JobRow row, Submission given) {
    Submission begun = new StoredPlans(home).of(row);
    JobSpec fitted =
        given.maskedAs(row.spec()).settledAs(row.spec().round()).sizedAs(row.spec()).job();
    if (!given.goesOnWith(begun)
        && !AnalysisProgram.inNewestFormat(fitted)
            .equals(AnalysisProgram.inNewestFormat(row.spec()))) {
      throw refused(
          ("this state directory already has a job %s that is not the same as this one, %s: give the new one"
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

  /** Returns the comparison that a completed job still lacks. A simulation runs that by itself. */
  Optional<Submission> comparisonAfter(JobRow row, JobViews views) {
    if (row.spec().compareAfter() == null
        || row.state() != JobState.COMPLETED
        || !membership.isDeployed()
        || ledger.jobNamed(ComparisonJob.nameAfter(row.spec())).isPresent()) {
      return Optional.empty();
    }
    return Optional.of(views.of(row))
        .filter(trained -> trained.modelDirectory() != null)
        .map(trained -> new Comparisons(ledger, home).after(row, trained, _ -> Optional.empty()))
        .map(keys -> Submission.of(keys, keys.resolve(row.spec().round()::cohort).job()));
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
