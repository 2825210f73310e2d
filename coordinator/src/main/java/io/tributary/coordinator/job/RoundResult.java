package io.tributary.coordinator.job;

import io.tributary.common.program.HeadState;
import io.tributary.common.program.Trait;
import io.tributary.coordinator.ledger.AttemptRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.coordinator.round.RoundEffect;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * What the record of a published model says beside its evaluation.
 *
 * @param round of the job
 * @param sequence the ledger's round in which the attempt was
 */
@NullMarked
record RoundResult(
    int round,
    int sequence,
    String baseDigest,
    RoundEffect.RecordAttempt attempt,
    Optional<HeadState.Solve> solve) {
  /** Reads it from the ledger. A round that ends with a solve is recorded with its training. */
  static RoundResult of(JobContext context, ModelReference model) {
    int round = model.next().roundsDone();
    Optional<HeadState.Solve> solve = model.solve();
    int before = model.round() - solve.map(HeadState.Solve::exchanges).orElse(0);
    boolean trained = round > 0 && !context.program().has(Trait.SINGLE_PASS);
    int sequence = trained ? before : model.round();
    Ledger ledger = context.ledger();
    AttemptRow row = ledger.attempt(context.runId(), sequence).orElseThrow();
    AttemptRow first = trained ? row : ledger.attempt(context.runId(), before + 1).orElseThrow();
    return new RoundResult(
        round,
        sequence,
        first.baseDigest(),
        new RoundEffect.RecordAttempt(
            trained ? row.attempt() : round == 0 ? RoundHistory.INITIAL_ATTEMPT + 1 : 1,
            Optional.of(model.digest()),
            solve
                .map(ended ->
                    (trained ? row.reason() + "; " : "")
                        + ended.sentence()
                        + shortOfSites(context, model))
                .orElse(row.reason()),
            AttemptRows.ended(row, ledger.uploads(context.runId(), sequence))),
        solve);
  }

  private static String shortOfSites(JobContext context, ModelReference model) {
    long sites =
        context.ledger().uploads(context.runId(), model.round()).stream()
            .filter(row -> row.state() == UploadRow.State.FOLDED)
            .count();
    int cohort = context.spec().round().cohort();
    return sites < cohort ? " (only %d of %d sites took part)".formatted(sites, cohort) : "";
  }
}
