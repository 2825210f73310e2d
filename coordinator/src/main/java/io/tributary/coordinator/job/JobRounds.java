package io.tributary.coordinator.job;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.tributary.common.program.Trait;
import io.tributary.common.store.Json;
import io.tributary.common.wire.v1.FinishedModel;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.LedgerException;
import io.tributary.coordinator.ledger.ModelRow;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Translates between a job's own rounds and the ledger's, which count exchanges too. */
@NullMarked
public final class JobRounds {
  private JobRounds() {}

  /** Returns how many of its rounds a job has completed. */
  public static int done(Ledger ledger, JobRow job) {
    return done(ledger, job, ledger.head(job.runId()));
  }

  /** The same for a caller that has read the job's newest model. */
  public static int done(Ledger ledger, JobRow job, Optional<ModelRow> newest) {
    if (!Trait.EXTRA_STEPS.holdsFor(job.spec())) {
      return newest.map(ModelRow::round).orElse(0);
    }
    List<String> records = ledger.records(job.runId());
    try {
      RoundRecord last =
          records.isEmpty()
              ? null
              : Json.MAPPER.readValue(records.get(records.size() - 1), RoundRecord.class);
      return last == null ? 0 : last.round() - (last.modelDigest() == null ? 1 : 0);
    } catch (JsonProcessingException e) {
      throw new LedgerException(
          "a record of job " + job.name() + " in the ledger is not readable", e);
    }
  }

  /** Whether a record may speak for the newest model. None does for a head that is half solved. */
  public static boolean describes(RoundRecord record, JobRow job, Optional<ModelRow> newest) {
    return !Trait.EXTRA_STEPS.holdsFor(job.spec())
        || newest.filter(model -> model.digest().equals(record.modelDigest())).isPresent();
  }

  /** Names a record's model to sites, which look it up in the log. */
  public static FinishedModel.Builder finished(Ledger ledger, JobRow job, RoundRecord kept) {
    FinishedModel.Builder named =
        FinishedModel.newBuilder().setRunId(job.runId()).setRound(kept.round());
    if (Trait.EXTRA_STEPS.holdsFor(job.spec())) {
      ledger.models(job.runId()).stream()
          .filter(model -> model.digest().equals(kept.modelDigest()))
          .findFirst()
          .ifPresent(model -> named.setRound(model.round()).setJobRound(kept.round()));
    }
    return named;
  }
}
