package io.tributary.coordinator.job;

import com.google.protobuf.ByteString;
import io.tributary.common.algorithm.FoldInput;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.masks.MaskedRound;
import io.tributary.common.masks.MaskedSum;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.v1.OpenAnswer;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.LedgerException;
import io.tributary.coordinator.ledger.MaskRow;
import io.tributary.coordinator.round.RoundEffect;
import io.tributary.coordinator.round.RoundEvent;
import io.tributary.coordinator.round.RoundPlan;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the next model from the updates of a closed attempt: has the members open their sum if it
 * is masked, folds them, and publishes the result. Confined to the owner's thread.
 */
@NullMarked
final class RoundAggregation {
  // The log shows a logger's name, and operators know a round's lines by this one.
  private static final Logger LOG = LoggerFactory.getLogger(RoundDriver.class);

  private final JobContext context;
  private final Ledger ledger;
  private final PendingWork pending;
  private final RoundPlan plan;
  private final ModelReference model;
  private final OpenRound round;
  private Optional<Opening> opening = Optional.empty(); // while members are asked
  private Optional<ModelReference> published = Optional.empty();

  RoundAggregation(JobContext context, RoundPlan plan, ModelReference model, OpenRound round) {
    this.context = context;
    this.ledger = context.ledger();
    this.pending = context.pending();
    this.plan = plan;
    this.model = model;
    this.round = round;
  }

  void open(List<RoundEffect.Contribution> updates) {
    context.activity().stopAll(context.now());
    if (RoundPlans.lacksASite(ledger, context.job(), model.next(), updates.size())) {
      whenVerified(() -> round.handle(new RoundEvent.Opened(context.now())));
      return;
    }
    JobMasks masks = context.masks().orElseThrow();
    MaskedRound masked = masks.after(model);
    int attempt = round.state().attempt();
    MaskedSum sum = model.next().summed().orElseThrow().sum(masked, inputs(updates));
    pending.whenDone(
        CompletableFuture.supplyAsync(
            () -> {
              try {
                return sum.prepare();
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            },
            masks.disk),
        // Members record the nonces for good, and open no second set: none may be damaged.
        nonces -> whenVerified(() -> askMembers(attempt, masked, updates, sum, nonces)),
        failure -> whenVerified(() -> aggregationFailed(attempt, "opening failed: ", failure)));
  }

  private void askMembers(
      int attempt,
      MaskedRound masked,
      List<RoundEffect.Contribution> updates,
      MaskedSum sum,
      List<ByteString> nonces) {
    if (ledger.attempt(context.runId(), plan.round()).orElseThrow().tasks().stream()
            .filter(row -> row.state().equals(AttemptRows.DURABLE))
            .count()
        != updates.size()) {
      round.handle(
          new RoundEvent.AggregationFailed(
              context.now(),
              attempt,
              "damaged updates were discarded after it had closed, and members open only one"
                  + " set of a round. Go on with `tributary job clone --from-head`"));
    } else if (JobMasks.row(ledger, context.job(), plan.round(), MaskRow.Kind.OPENED).isPresent()) {
      round.handle(new RoundEvent.Opened(context.now()));
    } else {
      opening =
          Optional.of(new Opening(context, round.task(attempt), masked, updates, sum, nonces));
      opening.get().remind();
      context.gateway().needChanged();
      context.crash().reached(CrashMoment.MEMBERS_ASKED);
    }
  }

  Optional<Opening> opening() {
    return opening;
  }

  void memberAnswered(SiteName site, OpenAnswer answer) {
    Optional<RoundEvent> end = opening.flatMap(asked -> asked.received(site, answer));
    if (end.isPresent()) {
      stopAsking();
      round.handle(end.get()); // it rests on what was verified before the members were asked
    }
  }

  void stopAsking() {
    opening = Optional.empty();
  }

  void fold(RoundEffect.Fold fold, RoundHistory history) {
    Optional<RoundRecord.TakenBack> back =
        model.next().isExchange()
            ? Optional.empty()
            : history.takeBack(plan.round(), round.state().tasks());
    context.activity().stopAll(context.now());
    pending.whenDone(
        context.models().fold(model, inputs(fold.contributions()), back),
        nothing ->
            whenVerified(() -> round.handle(new RoundEvent.Folded(context.now(), fold.attempt()))),
        failure ->
            whenVerified(() -> aggregationFailed(fold.attempt(), "folding failed: ", failure)));
  }

  private List<FoldInput> inputs(List<RoundEffect.Contribution> updates) {
    return updates.stream()
        .map(part ->
            new FoldInput(
                context.uploads().source(part.site(), round.task(part.attempt())),
                part.receipt().weight(),
                Digest.fromHex(part.receipt().updateDigest())))
        .toList();
  }

  /**
   * Verifies the round's updates again, after they were read: a check before would miss a bit that
   * flips in between. That bit would go into the model, or pass for a site's lie.
   */
  private void whenVerified(Runnable next) {
    pending.whenDone(
        context.uploads().verify(),
        nothing -> {
          if (!round.isOver()) {
            next.run();
          }
        },
        failure -> {
          if (!round.isOver()) {
            throw failure instanceof RuntimeException damage
                ? damage
                : new IllegalStateException(failure);
          }
        });
  }

  void publish(int attempt) {
    pending.whenDone(
        context
            .models()
            .publish(ModelStore.Draft.of(plan.round(), attempt, model, round.state().tasks())),
        next -> onPublished(attempt, next),
        failure -> publishingFailed(attempt, failure));
  }

  /** Returns the round's model, once the round has ended with one. */
  ModelReference published() {
    return published.orElseThrow();
  }

  private void onPublished(int attempt, ModelReference next) {
    published = Optional.of(next);
    round.handle(new RoundEvent.Published(context.now(), attempt, next.digest()));
  }

  /** What failed may be a step after the one that counts: then the model is the head already. */
  private void publishingFailed(int attempt, Throwable failure) {
    if (round.isDetached() || !isPublished()) {
      aggregationFailed(attempt, "publishing failed: ", failure);
      return;
    }
    LOG.error(
        "job={} round={} is published but not described: {}",
        context.runId(),
        plan.round(),
        PendingWork.reason(failure));
    pending.whenDone(
        context.models().reopen(ledger.head(context.runId()).orElseThrow()),
        next -> onPublished(attempt, next),
        again -> {
          throw new IllegalStateException(
              "the published model cannot be described: " + PendingWork.reason(again), again);
        });
  }

  /** Whether the ledger already names the round's model as the head. */
  private boolean isPublished() {
    return ledger.head(context.runId()).filter(head -> head.round() == plan.round()).isPresent();
  }

  /**
   * A disk that fails is not the attempt's fault: giving the attempt up would use up the round's
   * attempts, and with the last of them the accepted updates. So the process ends as it stands, and
   * the next one folds them.
   */
  private void aggregationFailed(int attempt, String what, Throwable failure) {
    String reason = what + PendingWork.reason(failure);
    if (failure instanceof IOException disk && !round.isDetached()) {
      throw new UncheckedIOException(
          "job " + context.runId() + " round " + plan.round() + ": " + reason, disk);
    }
    if (failure instanceof UserErrorException damage
        && damage.kind() == UserErrorException.Kind.REFUSED
        && !round.isDetached()) {
      throw damage; // every further attempt would start from the same damaged model
    }
    if (failure instanceof LedgerException broken
        && plan.masks().isPresent()
        && !round.isDetached()) {
      throw broken; // a masked round has no further attempt
    }
    LOG.error("job={} round={} attempt={} {}", context.runId(), plan.round(), attempt, reason);
    round.handle(new RoundEvent.AggregationFailed(context.now(), attempt, reason));
  }
}
