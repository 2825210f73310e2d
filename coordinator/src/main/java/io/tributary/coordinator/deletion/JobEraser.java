package io.tributary.coordinator.deletion;

import io.tributary.common.audit.Audit;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseModel;
import io.tributary.common.store.AtomicRename;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.LedgerException;
import io.tributary.coordinator.ledger.SqliteLedger;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.DeletedJobs;
import io.tributary.coordinator.store.HomeBases;
import io.tributary.coordinator.store.ImportedModels;
import io.tributary.coordinator.store.StoredPlans;
import io.tributary.coordinator.views.HomeJobs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the files of an ended job. Its rows in the ledger stay, and with them its signed log.
 *
 * <pre>
 * audit ─► marked as deleted ─► files moved to its trash ─► trash erased
 * </pre>
 *
 * <p>A start that finds a trash repeats the last two steps.
 */
public final class JobEraser {
  private static final Logger LOG = LoggerFactory.getLogger(JobEraser.class);

  private final Path home;
  private final Ledger ledger;
  private final Audit audit;
  private final DeletedJobs deleted;

  public JobEraser(Path home, Ledger ledger, Audit audit) {
    this.home = home;
    this.ledger = ledger;
    this.audit = audit;
    this.deleted = new DeletedJobs(home);
  }

  /** Deletes a job while no coordinator runs, as when its disk is full. */
  public static JobDeletion inStoppedHome(Path directory, String name, Supplier<Audit> openAudit) {
    String runId = new HomeJobs(directory).job(name).job().runId();
    try (CoordinatorHome home = CoordinatorHome.open(directory);
        SqliteLedger ledger = SqliteLedger.examine(home.ledger(), home.path());
        Audit audit = openAudit.get()) {
      JobRow job = ledger.job(runId).orElseThrow();
      requireEnded(job);
      if (job.isStranded()) {
        audit.require(Audit.user(), "job-stopped", "run", runId);
        ledger.beginWriting();
        ledger.setJobState(runId, JobState.STOPPED, "stopped by its operator");
      }
      JobEraser eraser = new JobEraser(home.path(), ledger, audit);
      JobDeletion done = eraser.remove(job, Audit.user(), Set.of());
      eraser.erase(job);
      return done;
    } catch (LedgerException e) {
      throw unfinished(name, e);
    }
  }

  /** Refuses a job that is queued, runs or is paused. */
  public static void requireEnded(JobRow job) {
    if (!job.shownState().isEnded()) {
      throw UserErrorException.refused(
          "job %s has not ended, so nothing was deleted: wait for its end, or end it by `tributary job stop %1$s`"
              .formatted(job.name()));
    }
  }

  /**
   * Takes the files out of use, which is quick. No job may be submitted meanwhile.
   *
   * @param awaited digests of the uploads whose jobs are about to be submitted
   */
  public JobDeletion remove(JobRow job, String who, Set<String> awaited) {
    return remove(job, who, awaited, any -> true);
  }

  /** The same for somebody whose answer may name only some of the other jobs. */
  public JobDeletion remove(
      JobRow job, String who, Set<String> awaited, Predicate<JobRow> mayName) {
    audit.require(who, "job-deleted", "run", job.runId(), "job", job.jobDigest().hex());
    try {
      deleted.add(job);
      List<String> kept = moveToTrash(job, awaited, mayName);
      return new JobDeletion(job.name(), unsharedBytes(deleted.trash(job)), kept);
    } catch (IOException | UncheckedIOException e) {
      throw unfinished(job.name(), e);
    }
  }

  /** Frees the disk after {@link #remove}, on any thread. */
  public synchronized void erase(JobRow job) {
    try {
      ScratchDirectory.deleteTree(deleted.trash(job));
    } catch (IOException | UncheckedIOException e) {
      throw unfinished(job.name(), e);
    }
  }

  /** Completes the deletions that a crash has cut short. */
  public void finishInterrupted() {
    for (JobRow job : ledger.jobs(JobState.ENDED, Integer.MAX_VALUE)) {
      try {
        if (deleted.contains(job) && Files.exists(deleted.trash(job))) {
          var unusedKept = moveToTrash(job, Set.of(), any -> true);
          erase(job);
        }
      } catch (IOException | UserErrorException e) {
        LOG.warn("job={} its deletion is not complete: {}", job.name(), OneLine.of(e));
      }
    }
  }

  /** Returns what stays, and why. */
  private List<String> moveToTrash(JobRow job, Set<String> awaited, Predicate<JobRow> mayName)
      throws IOException {
    move(CoordinatorHome.job(home, job.name()).root(), job);
    StoredPlans plans = new StoredPlans(home);
    Map<Path, String> shared =
        new TreeMap<>(ImportedModels.of(home).madeFor(plans.asSubmitted(job)));
    for (String digest : plans.baseDigests(job)) {
      Path base =
          new HomeBases(home).file(Kinds.with(job.spec().files().getFirst(), "digest", digest));
      if (Files.exists(base)) {
        shared.put(base, digest);
      }
    }
    List<JobRow> others = ledger.jobs().stream().filter(other -> !deleted.contains(other)).toList();
    List<String> kept = new ArrayList<>();
    for (Map.Entry<Path, String> file : shared.entrySet()) {
      List<String> users =
          others.stream()
              .filter(other -> startingPoints(other.spec()).contains(file.getValue()))
              .map(other -> mayName.test(other) ? other.name() : "jobs outside your studies")
              .distinct()
              .toList();
      String what =
          Files.isDirectory(file.getKey())
              ? "The checkpoint " + home.relativize(file.getKey())
              : "The base model";
      if (!users.isEmpty()) {
        kept.add(what + " stays, because these jobs use it: " + String.join(", ", users) + ".");
      } else if (awaited.contains(file.getValue())) {
        kept.add(what + " stays, because a job that uses it is being submitted.");
      } else {
        move(file.getKey(), job);
      }
    }
    return kept;
  }

  /** The digests of a job's base model and initial weights, where it has them. */
  public static List<String> startingPoints(JobSpec job) {
    return Stream.concat(
            job.files().stream().map(BaseModel::digest),
            Stream.ofNullable(job.model().initialWeights()))
        .toList();
  }

  private void move(Path file, JobRow job) throws IOException {
    if (Files.exists(file)) {
      try {
        AtomicRename.move(file, deleted.trash(job).resolve(UUID.randomUUID().toString()));
      } catch (AtomicMoveNotSupportedException e) {
        ScratchDirectory.deleteTree(file); // this part of the home is on another disk
      }
      DurableFiles.syncDirectory(file.getParent());
    }
  }

  /** A file counts once, and only if all of its hard links are here. */
  private static long unsharedBytes(Path trash) throws IOException {
    boolean countsLinks = trash.getFileSystem().supportedFileAttributeViews().contains("unix");
    Map<Object, Integer> seen = new HashMap<>();
    long bytes = 0;
    try (Stream<Path> files = Files.walk(trash)) {
      for (Path file :
          files.filter(each -> Files.isRegularFile(each, LinkOption.NOFOLLOW_LINKS)).toList()) {
        if (!countsLinks
            || seen.merge(Files.getAttribute(file, "unix:ino"), 1, Integer::sum)
                .equals(Files.getAttribute(file, "unix:nlink"))) {
          bytes += Files.size(file);
        }
      }
    }
    return bytes;
  }

  private static UserErrorException unfinished(String job, Exception cause) {
    return UserErrorException.failed(
        "the files of job %s could not all be deleted (%s): check the coordinator's disk, and run this again"
            .formatted(job, OneLine.of(cause)),
        cause);
  }
}
