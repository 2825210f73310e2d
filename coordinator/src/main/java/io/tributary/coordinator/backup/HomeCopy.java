package io.tributary.coordinator.backup;

import io.tributary.common.history.HistoryFile;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.DurableFiles;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.job.JobRounds;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.LedgerSnapshot;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.ledger.SqliteLedger;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.coordinator.scheduling.UnconfirmedJobs;
import io.tributary.coordinator.sites.KeptBySite;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.DeletedJobs;
import io.tributary.coordinator.store.HomeLedger;
import io.tributary.coordinator.store.JobDirectory;
import io.tributary.coordinator.store.LedgerRoundJournal;
import io.tributary.coordinator.store.SpoolEncryption;
import io.tributary.coordinator.store.StoredHistories;
import io.tributary.coordinator.store.StoredUpdates;
import io.tributary.coordinator.views.JobViews;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * One attempt to copy a home. The ledger's snapshot decides what belongs to the copy.
 *
 * <pre>
 * hold files ─► snapshot ─► hold files ─► copy and check what unfinished jobs rest on ─► the rest
 * </pre>
 *
 * <p>A file that the snapshot names existed at its instant. It is missed only if it was both made
 * and erased between the two holds. The check finds that, and the caller tries again.
 */
final class HomeCopy {
  /** Not tokens, ports and the page's key: sign-ins that were ended since must not come back. */
  private static final List<String> LASTING =
      List.of(
          "home.json",
          "bases",
          "imported",
          "ejected",
          "restore",
          "page-people",
          "fallbacks",
          StoredHistories.DIRECTORY,
          KeptBySite.LIMITS,
          KeptBySite.VERSIONS);

  /** The copy lacks something: the coordinator was faster, or its home is damaged. */
  static final class IncompleteException extends IOException {
    private static final long serialVersionUID = 1;

    IncompleteException(String message) {
      super(message);
    }
  }

  private final Path home;
  private final Path copy;
  private final BackupFiles files;
  private final HeldFiles held;
  private final CoordinatorConfig.Spool spool;
  private final SpoolEncryption encryption;

  HomeCopy(CoordinatorConfig config, Path copy, BackupFiles files, HeldFiles held) {
    this.home = Path.of(config.home());
    this.copy = copy;
    this.files = files;
    this.held = held;
    this.spool = config.spool();
    this.encryption =
        spool.encrypt()
            ? SpoolEncryption.withWrappingKey(Path.of(spool.wrappingKey()), new SecureRandom())
            : SpoolEncryption.NONE;
  }

  /** Copies all but the audit, and returns the jobs as the copy has them. */
  List<CoordinatorBackup.Job> write() throws IOException {
    DeletedJobs deleted = new DeletedJobs(home);
    Set<Path> deletions = deleted.marks();
    DurableFiles.createOwnerOnlyDirectories(copy);
    try (Ledger ledger = snapshot()) {
      for (JobRow job : ledger.jobs(JobState.LIVE, Integer.MAX_VALUE)) {
        copyJob(ledger, job);
      }
      for (JobRow job : ledger.jobs(JobState.ENDED, Integer.MAX_VALUE)) {
        if (!deleted.contains(job)) {
          copyJob(ledger, job);
        }
      }
      for (String name : LASTING) {
        files.copyTree(
            home.resolve(name),
            copy.resolve(name),
            file ->
                List.of("ejected", KeptBySite.VERSIONS, KeptBySite.LIMITS).contains(name)
                    || !file.toString().endsWith(".part"));
      }
      new UnconfirmedJobs(copy, ledger).markAll();
      for (Path mark : deletions) {
        files.copyTree(mark, inCopy(mark), trash -> false);
      }
      if (!deleted.marks().equals(deletions)) {
        throw new IncompleteException("jobs were deleted meanwhile");
      }
      return ledger.jobs().stream()
          .map(job ->
              new CoordinatorBackup.Job(
                  job.name(), job.state().isEnded(), JobRounds.done(ledger, job)))
          .toList();
    }
  }

  private Ledger snapshot() {
    List<JobDirectory> live =
        HomeLedger.read(home, ledger -> ledger.jobs(JobState.LIVE, Integer.MAX_VALUE)).stream()
            .map(job -> CoordinatorHome.job(home, job.name()))
            .toList();
    return HomeLedger.withFile(
        home,
        ledger -> {
          try {
            LedgerSnapshot.write(
                ledger, CoordinatorHome.ledger(copy), () -> live.forEach(held::hold));
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
          return SqliteLedger.examine(CoordinatorHome.ledger(copy), copy);
        });
  }

  private static int published(Ledger ledger, JobRow job) {
    return ledger.head(job.runId()).map(ModelRow::round).orElse(0);
  }

  private void copyJob(Ledger ledger, JobRow job) throws IOException {
    JobDirectory from = CoordinatorHome.job(home, job.name());
    JobDirectory to = CoordinatorHome.job(copy, job.name());
    Optional<ModelRow> head = ledger.head(job.runId());
    if (head.isEmpty()) {
      return;
    }
    to.create();
    copyUpdates(ledger, job, from, to);
    if (job.state().isEnded()) {
      files.copyTree(from.models(), to.models(), any -> true);
    } else {
      copyCheckpoints(ledger, job, head.get(), from.modelDirectory());
    }
    for (int round = 1; round <= head.get().round(); round++) {
      Path kept = from.kept().resolve(Integer.toString(round));
      files.copyTree(kept, inCopy(kept), any -> true);
    }
    var unused = LedgerRoundJournal.open(job.runId(), ledger, to.rounds(), Runnable::run);
  }

  /** The accepted updates of the open round, and those that are on their way to {@code kept/}. */
  private void copyUpdates(Ledger ledger, JobRow job, JobDirectory from, JobDirectory to)
      throws IOException {
    StoredUpdates originals = new StoredUpdates(from, job, ledger, encryption);
    StoredUpdates copies = new StoredUpdates(to, job, ledger, encryption);
    int open = published(ledger, job) + 1;
    for (int round = spool.keep() || Files.exists(from.kept()) ? 1 : open; round <= open; round++) {
      for (UploadRow update : ledger.uploads(job.runId(), round)) {
        boolean needed = update.state() == UploadRow.State.COMMITTED;
        if (needed || update.state() == UploadRow.State.FOLDED) {
          copyHeld(originals.key(round));
          copyHeld(originals.file(update));
        }
        if (needed && !copies.isSound(update)) {
          throw lacks(job, originals.file(update));
        }
      }
    }
  }

  private void copyCheckpoints(Ledger ledger, JobRow job, ModelRow head, ModelDirectory models)
      throws IOException {
    for (ModelRow model : ledger.models(job.runId())) {
      copyHeld(models.weightsFile(model.digest()));
      if (model.optimizerState().isPresent()) {
        copyHeld(models.stateFile(model.optimizerState().get()));
      }
    }
    List<Path> needed = new ArrayList<>(List.of(models.weightsFile(head.digest())));
    head.optimizerState().map(models::stateFile).ifPresent(needed::add);
    if (job.spec().keep() == JobSpec.Keep.BEST) {
      new BestRound(job.spec(), JobViews.records(ledger, job))
          .kept(true)
          .ifPresent(best -> needed.add(models.weightsFile(best.modelDigest())));
    }
    for (Path file : needed) {
      if (!files.isSound(inCopy(file))) {
        throw lacks(job, file);
      }
    }
    ModelDirectory copied = new ModelDirectory(inCopy(models.path()));
    models.copyTokenizerTo(copied);
    Path history = models.path().resolve(HistoryFile.NAME);
    files.copyTree(history, inCopy(history), any -> true);
    if (job.spec().model().base() != null) {
      copyHeld(job.spec().model().base().in(models.path()));
    }
    // The original's model.json may name a later round by now.
    copied.describe(
        ModelDescription.of(
                job.name(), JobRounds.done(ledger, job), head.digest(), job.spec().modelConfig())
            .naming(job.spec().data().classes()));
  }

  private void copyHeld(Path file) throws IOException {
    Optional<InputStream> content = held.take(file);
    if (content.isPresent()) {
      files.copy(file, content.get(), inCopy(file));
    }
  }

  private Path inCopy(Path file) {
    return copy.resolve(home.relativize(file));
  }

  private static IncompleteException lacks(JobRow job, Path file) {
    return new IncompleteException(
        "job %s needs %s, which is missing or damaged".formatted(job.name(), file));
  }
}
