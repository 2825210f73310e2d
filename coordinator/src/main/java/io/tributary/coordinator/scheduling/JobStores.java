package io.tributary.coordinator.scheduling;

import io.tributary.common.algorithm.CheckedMean;
import io.tributary.common.wire.WireLimits;
import io.tributary.coordinator.job.JobRunner;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.LedgerException;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.FileModelStore;
import io.tributary.coordinator.store.JobDirectory;
import io.tributary.coordinator.store.LedgerRoundJournal;
import io.tributary.coordinator.store.SpoolUploadStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of jobs: examines and opens them, and clears up after a job's end. Confined to the
 * owner's thread.
 */
final class JobStores {
  private static final Logger LOG = LoggerFactory.getLogger(JobStores.class);

  record Stores(SpoolUploadStore uploads, FileModelStore models) {}

  private final Path home;
  private final Ledger ledger;
  private final WireLimits limits;
  private final CoordinatorCore.Options options;
  private final CoordinatorCore.Ports ports;
  private final Function<String, Optional<JobRunner>> runners;
  private final Map<String, Stores> examined = new HashMap<>();

  JobStores(
      Path home,
      Ledger ledger,
      WireLimits limits,
      CoordinatorCore.Options options,
      CoordinatorCore.Ports ports,
      Function<String, Optional<JobRunner>> runners) {
    this.home = home;
    this.ledger = ledger;
    this.limits = limits;
    this.options = options;
    this.ports = ports;
    this.runners = runners;
  }

  /**
   * Fails when what a job rests on is damaged, and changes nothing; what was read is not read a
   * second time when the job is taken up now.
   */
  CompletableFuture<Void> examine(JobRow row) {
    Stores stores = stores(row);
    CompletableFuture<Void> sound =
        CompletableFuture.allOf(
            stores.models().examine(), stores.uploads().examine(options.discardDamaged()));
    if (row.state() == JobState.RUNNING) {
      examined.put(row.runId(), stores);
      return sound;
    }
    return sound.thenCompose(nothing -> stores.uploads().close()); // it is taken up later
  }

  /** Makes a job's directories, and gives its stores. */
  Stores open(JobRow row) throws IOException {
    CoordinatorHome.job(home, row.name()).create();
    return Optional.ofNullable(examined.remove(row.runId())).orElseGet(() -> stores(row));
  }

  Consumer<RoundRecord> journal(JobRow row) throws IOException {
    return LedgerRoundJournal.open(
        row.runId(), ledger, CoordinatorHome.job(home, row.name()).rounds(), ports.disk());
  }

  private Stores stores(JobRow row) {
    FileModelStore models =
        new FileModelStore(
            CoordinatorHome.job(home, row.name()).modelDirectory(),
            row,
            limits,
            CheckedMean.of(row.spec().aggregator(), row.spec().local()),
            ledger,
            ports.signer(),
            ports.clock(),
            ports.disk(),
            ports.crash(),
            options.keepSpools());
    ports.remote().ifPresent(models::sumBy);
    ports.foldHook().ifPresent(models::foldThrough);
    return new Stores(uploads(row), models);
  }

  private SpoolUploadStore uploads(JobRow row) {
    JobDirectory directory = CoordinatorHome.job(home, row.name());
    return new SpoolUploadStore(
        directory.spool(),
        directory.keys(),
        options.keepSpools() ? Optional.of(directory.kept()) : Optional.empty(),
        row,
        ledger,
        ports.signer(),
        ports.clock(),
        options.encryption(),
        ports.disk(),
        ports.crash(),
        (site, task, done, total) ->
            ports
                .owner()
                .execute(() ->
                    runners
                        .apply(row.runId())
                        .ifPresent(
                            runner -> runner.inbox().uploadAdvanced(site, task, done, total))));
  }

  /** Brings {@code rounds.jsonl} of a job that ended before this start level with the ledger. */
  void completeRecords(JobRow row) {
    Path file = CoordinatorHome.job(home, row.name()).rounds();
    try {
      LedgerRoundJournal.complete(row.runId(), ledger, file);
    } catch (IOException | LedgerException e) {
      LOG.warn("job={} {} may lack records: {}", row.name(), file, e.toString());
    }
  }

  /** Erases what an ended job still has on disk, but for its models and what is to be kept. */
  CompletableFuture<Void> eraseSpools(JobRow row) {
    return Files.isDirectory(CoordinatorHome.job(home, row.name()).spool())
        ? uploads(row).jobEnded()
        : CompletableFuture.completedFuture(null);
  }
}
