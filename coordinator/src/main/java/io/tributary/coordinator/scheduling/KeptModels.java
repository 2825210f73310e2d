package io.tributary.coordinator.scheduling;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.LedgerException;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.StoredRemarks;
import io.tributary.coordinator.views.JobHistories;
import io.tributary.coordinator.views.JobViews;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a job's model directory level with the ledger: it gets its history, and a stopped {@code
 * keep: best} job its best checkpoint. Called on the owner's thread, while no round writes there. A
 * failure stops no job, and the next start tries again.
 */
final class KeptModels {
  private static final Logger LOG = LoggerFactory.getLogger(KeptModels.class);

  private final Path home;
  private final Ledger ledger;

  KeptModels(Path home, Ledger ledger) {
    this.home = home;
    this.ledger = ledger;
  }

  /** Repairs an ended job after a crash or an upgrade, and otherwise reads none of its records. */
  void updateIfBehind(JobRow job) {
    if (keepsBestAfterStop(job) || !hasCurrentHistory(directory(job))) {
      update(job);
    }
  }

  private boolean hasCurrentHistory(ModelDirectory models) {
    try {
      return HistoryFile.read(models.path().resolve(HistoryFile.NAME))
          .filter(file ->
              file.history().jobs().stream()
                  .allMatch(job -> new StoredRemarks(home).of(job.run()).isEmpty()))
          .map(HistoryFile::weights)
          .filter(models::describes)
          .isPresent();
    } catch (UserErrorException damaged) {
      return false;
    }
  }

  void update(JobRow job) {
    ModelDirectory models = directory(job);
    if (!Files.isDirectory(models.path())) {
      return;
    }
    try {
      if (keepsBestAfterStop(job)) {
        describeBest(job, models);
      }
      Optional<HistoryFile> history = new JobHistories(ledger, home).current(job);
      if (history.isPresent()) {
        history.get().writeInto(models.path());
      }
    } catch (IOException | UserErrorException | LedgerException e) {
      LOG.warn("job={} {} is not up to date: {}", job.name(), models.path(), OneLine.of(e));
    }
  }

  private static boolean keepsBestAfterStop(JobRow job) {
    return job.state() == JobState.STOPPED && job.spec().keep() == JobSpec.Keep.BEST;
  }

  private void describeBest(JobRow job, ModelDirectory models) throws IOException {
    RoundRecord best =
        new BestRound(job.spec(), JobViews.records(ledger, job)).afterStop().orElse(null);
    if (best != null
        && !models.describes(best.modelDigest())
        && Files.exists(models.weightsFile(best.modelDigest()))) {
      models.describe(
          ModelDescription.of(
                  job.name(), best.round(), best.modelDigest(), job.spec().modelConfig())
              .naming(job.spec().data().classes()));
    }
  }

  private ModelDirectory directory(JobRow job) {
    return CoordinatorHome.job(home, job.name()).modelDirectory();
  }
}
