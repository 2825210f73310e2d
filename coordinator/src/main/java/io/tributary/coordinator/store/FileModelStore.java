package io.tributary.coordinator.store;

import io.tributary.common.algorithm.Aggregator;
import io.tributary.common.algorithm.Algorithm;
import io.tributary.common.algorithm.FixedPoint;
import io.tributary.common.algorithm.FoldCounts;
import io.tributary.common.algorithm.FoldHook;
import io.tributary.common.algorithm.FoldInput;
import io.tributary.common.algorithm.ModelAggregator;
import io.tributary.common.algorithm.ServerStep;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.history.Histories;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Stage;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.receipts.Pseudonyms;
import io.tributary.common.receipts.ReceiptSigner;
import io.tributary.common.receipts.StatementBodies;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.tensor.Layout;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.coordinator.job.JobMasks;
import io.tributary.coordinator.job.ModelReference;
import io.tributary.coordinator.job.ModelStore;
import io.tributary.coordinator.job.ModelStore.Draft;
import io.tributary.coordinator.job.RemoteSum;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes, publishes and keeps one job's models in a {@link ModelDirectory}.
 *
 * <pre>
 * fold ─┬► unsealed file ──► sealed under its digest ─┬─► entry signed ─► ledger ─► model.json
 *       └► unsealed state ─► sealed under its digest ─┘                  (head)    (derived)
 *                            (durable, not the head)
 * </pre>
 *
 * <p>The state is what the server's optimizer remembers; there is none for plain averaging. It
 * belongs to the head as the weights do: the next round starts from both.
 *
 * <p>Only the ledger says what the head is. Up to its transaction everything can be done again with
 * the same result; from then on nothing can fail the publication any more: {@code model.json} is
 * written again by the next publication or the next start.
 */
public final class FileModelStore implements ModelStore {
  private static final Logger LOG = LoggerFactory.getLogger(FileModelStore.class);

  private static final String NEXT = "next";

  /** The head, and the one before it. */
  private static final int KEPT_MODELS = 2;

  /** Of the head only: just the next round needs it. */
  private static final int KEPT_STATES = 1;

  private final ModelDirectory models;
  private final JobRow job;
  private final JobSpec spec;
  private final RoundProgram program;
  private final Layout layout;
  private final WireLimits limits;
  private final Ledger ledger;
  private final ReceiptSigner signer;
  private final Pseudonyms pseudonyms;
  private final Clock clock;
  private final SerialExecutor lane;
  private final Aggregator aggregator;
  private FixedPoint format; // of the fold
  private ModelAggregator fold;
  private final long stateValues;
  private final CrashPoint crash;
  private final boolean
      keepAll; // else the head, and the one before it, which sites may still fetch
  private Optional<ModelRow> examined = Optional.empty(); // confined to the lane
  private volatile Set<String> retained = Set.of();
  private volatile RemoteSum remote; // null unless uploads are tickets

  private volatile FoldHook hook = (base, updates, step, own) -> own.write(Optional.empty(), step);
  private FoldCounts counts; // of what was folded last; owned by the lane
  private RoundProgram.Written checksums; // likewise

  /**
   * Makes a store.
   *
   * @param models an existing directory
   * @param pool where disk work is done, one call at a time
   */
  public FileModelStore(
      ModelDirectory models,
      JobRow job,
      WireLimits limits,
      Aggregator aggregator,
      Ledger ledger,
      ReceiptSigner signer,
      Clock clock,
      Executor pool,
      CrashPoint crash,
      boolean keepAll) {
    this.models = models;
    this.job = job;
    this.spec = job.spec();
    this.layout = spec.updateLayout();
    this.limits = limits;
    this.ledger = ledger;
    this.signer = signer;
    this.pseudonyms = new Pseudonyms(job.pseudonymKey());
    this.clock = clock;
    this.lane = new SerialExecutor(pool);
    this.aggregator = aggregator;
    this.format = spec.fixedPoint();
    this.fold = new ModelAggregator(layout, format, aggregator, spec.update().encoding());
    this.program = RoundProgram.of(spec);
    this.stateValues = program.stateValues();
    this.crash = crash;
    this.keepAll = keepAll;
  }

  @Override
  public CompletableFuture<ModelReference> initialise() {
    return lane.submit(() -> {
      ImportedModels.besideJob(models).writeFirst(spec, models.unsealedFile(NEXT));
      ImportedModels.besideJob(models).equip(spec, models);
      String digest = models.seal(models.unsealedFile(NEXT), layout.parameterCount());
      crash.reached(CrashMoment.INITIAL_MODEL_SEALED);
      ModelReference initial = reference(0, digest, Optional.empty());
      ledger.publishInitial(
          job.runId(),
          new ModelRow(0, digest, Optional.empty()),
          firstEntry(Digest.fromHex(digest)));
      crash.reached(CrashMoment.INITIAL_MODEL_PUBLISHED);
      describeHead(initial);
      return initial;
    });
  }

  /**
   * Fails as {@link #reopen} would, and changes nothing; the files are not read a second time then.
   */
  public CompletableFuture<Void> examine() {
    return lane.perform(() -> {
      ledger.head(job.runId()).ifPresent(this::requireSound);
    });
  }

  private void requireSound(ModelRow head) {
    if (examined.equals(Optional.of(head))) {
      return;
    }
    try {
      models.check(head.digest(), layout.parameterCount());
    } catch (IOException e) {
      throw refused("model", head, models.weightsFile(head.digest()), e);
    }
    if (head.optimizerState().isPresent()) {
      String state = head.optimizerState().get();
      try {
        models.checkState(state, stateValues);
      } catch (IOException e) {
        throw refused("optimizer's state", head, models.stateFile(state), e);
      }
    }
    examined = Optional.of(head);
  }

  @Override
  public CompletableFuture<ModelReference> reopen(ModelRow head) {
    return lane.submit(() -> {
      requireSound(head);
      ModelReference model = reference(head.round(), head.digest(), head.optimizerState());
      if (!models.describes(head.digest())
          || !models.description().equals(description(model.next().roundsDone(), head.digest()))) {
        describeHead(model);
      }
      return model;
    });
  }

  /** Uploads are tickets of updates that are added elsewhere. */
  public void sumBy(RemoteSum elsewhere) {
    remote = elsewhere;
  }

  /** Every fold goes through this hook. */
  public void foldThrough(FoldHook other) {
    hook = other;
  }

  @Override
  public Optional<Double> firstThreshold() {
    return ImportedModels.besideJob(models)
        .kept(spec)
        .flatMap(first -> Histories.of(first).threshold());
  }

  @Override
  public void retain(Set<String> digests) {
    retained = digests;
  }

  @Override
  public boolean guardsTraining() {
    return !hook.isExperiment();
  }

  @Override
  public CompletableFuture<ModelReference> finish(int round, String digest) {
    return lane.submit(() -> {
      requireSound(new ModelRow(round, digest, Optional.empty()));
      models.describe(description(round, digest));
      return Kinds.with(
          reference(round, digest, Optional.empty()),
          "next",
          program.step(round + 1, Stage.training(round + 1)));
    });
  }

  private ModelDescription description(int round, String digest) {
    return ModelDescription.of(spec.name(), round, digest, spec.modelConfig())
        .naming(spec.data().classes());
  }

  private UserErrorException refused(String what, ModelRow head, Path file, IOException cause) {
    return new UserErrorException(
        Kind.REFUSED,
        "job "
            + job.name()
            + " cannot go on: its "
            + what
            + " of round "
            + head.round()
            + " is missing or damaged ("
            + cause.getMessage()
            + "). Nothing was deleted. Put "
            + file
            + " back from a backup and start again: sha256sum must print what the file's name"
            + " says",
        cause);
  }

  @Override
  public CompletableFuture<Void> fold(
      ModelReference base, List<FoldInput> updates, Optional<RoundRecord.TakenBack> back) {
    return lane.perform(() -> {
      try {
        StepUploads uploads = new LiveUploads(base, updates);
        checksums =
            program.advance(
                base.next(),
                new RoundProgram.Checkpoint(base.weights(), stateOf(base)),
                uploads,
                models.unsealedFile(NEXT),
                models.unsealedStateFile(NEXT));
        counts = uploads.counts;
        if (back.isPresent()) {
          String digest = back.get().toDigest();
          checksums =
              TakeBack.to(
                  models.weightsFile(digest),
                  spec,
                  models.unsealedFile(NEXT),
                  models.unsealedStateFile(NEXT),
                  checksums);
        }
        if (TakeBack.isPartial(spec, base.next())) {
          String initial = spec.model().initialWeights();
          requireSound(new ModelRow(0, initial, Optional.empty()));
          checksums =
              TakeBack.partly(
                  models.weightsFile(initial),
                  spec,
                  models.unsealedFile(NEXT),
                  models.unsealedStateFile(NEXT),
                  checksums);
        }
        crash.reached(CrashMoment.UPDATES_FOLDED);
      } finally {
        // After the head was read, so that no damage is too late to be seen.
        examined = Optional.empty();
        back.ifPresent(
            to -> requireSound(new ModelRow(to.toRound(), to.toDigest(), Optional.empty())));
        ledger.head(job.runId()).ifPresent(this::requireSound);
      }
    });
  }

  /** In a simulation, a user's function or a cluster may aggregate the updates. */
  private final class LiveUploads extends StepUploads {
    private final ModelReference base;
    private final List<FoldInput> updates;

    LiveUploads(ModelReference base, List<FoldInput> updates) {
      super(ledger, job, base.next(), Digest.fromHex(base.digest()), updates);
      this.base = base;
      this.updates = updates;
    }

    @Override
    public RoundProgram.Written aggregate(ServerStep server) throws IOException {
      counts = hook.around(base.weights(), updates, server, this::write);
      return new RoundProgram.Written(fold.modelChecksum(), fold.stateChecksum());
    }

    private FoldCounts write(Optional<ModelAggregator.Aggregate> given, ServerStep server)
        throws IOException {
      if (given.isEmpty() && remote == null) {
        FixedPoint fitted = RoundFormat.of(spec, updates.stream().mapToLong(FoldInput::weight));
        if (!fitted.equals(format)) {
          format = fitted;
          fold = new ModelAggregator(layout, format, aggregator, spec.update().encoding());
        }
        return fold(fold, base.weights(), models.unsealedFile(NEXT), server);
      }
      RemoteSum.Sum sum =
          given.isPresent()
              ? new RemoteSum.Sum(given.get(), new FoldCounts(1, Map.of())) // it need not be a mean
              : remote.of(base, updates);
      fold.apply(base.weights(), sum.aggregate(), models.unsealedFile(NEXT), server);
      return sum.counts();
    }
  }

  /** From the state that the ledger names, so that a round folded again gives the same bits. */
  private Optional<Path> stateOf(ModelReference base) {
    return ledger
        .head(job.runId())
        .filter(head -> head.round() == base.round())
        .orElseThrow(() -> new IllegalStateException(base.digest() + " is not the head"))
        .optimizerState()
        .map(models::stateFile);
  }

  @Override
  public CompletableFuture<ModelReference> publish(Draft draft) {
    return lane.submit(() -> {
      Optional<String> state =
          stateValues == 0
              ? Optional.empty()
              : Optional.of(
                  models.seal(
                      models.unsealedStateFile(NEXT),
                      stateValues,
                      OptionalLong.of(checksums.state())));
      String digest =
          models.seal(
              models.unsealedFile(NEXT),
              layout.parameterCount(),
              OptionalLong.of(checksums.model()));
      crash.reached(CrashMoment.MODEL_SEALED);
      ModelReference next = reference(draft.round(), digest, state);
      ledger.publish(
          job.runId(),
          draft.attempt(),
          new ModelRow(draft.round(), digest, state),
          nextEntry(draft, counts, Digest.fromHex(digest), state.map(Digest::fromHex)));
      crash.reached(CrashMoment.ROUND_PUBLISHED);
      describeHead(next);
      crash.reached(CrashMoment.HEAD_DESCRIBED);
      return next;
    });
  }

  /** Everything a reference needs, before the ledger makes it the head. */
  private ModelReference reference(int round, String digest, Optional<String> state)
      throws IOException {
    Path weights = models.weightsFile(digest);
    Path offered = state.filter(any -> sendsState()).map(models::stateFile).orElse(weights);
    RoundProgram.Position position =
        program.after(round, new RoundProgram.Checkpoint(weights, state.map(models::stateFile)));
    return new ModelReference(
        round,
        digest,
        weights,
        Manifest.of(offered, limits.chunkBytesFor(Files.size(offered))),
        offered,
        position.ending(),
        position.next(),
        position.solve(),
        position.untrained(),
        position.scores());
  }

  private boolean sendsState() {
    return spec.needs(Algorithm.Need.SENT_VECTOR);
  }

  /** Follows the ledger; a full disk here does not undo a publication. */
  private void describeHead(ModelReference head) {
    int round = head.round();
    try {
      models.describe(description(head.next().roundsDone(), head.digest()));
      List<ModelRow> published = ledger.models(job.runId(), keepAll ? 0 : round + 1 - KEPT_MODELS);
      Set<String> kept = new HashSet<>(retained);
      published.forEach(model -> kept.add(model.digest()));
      if (spec.keepsPartOfItsChange()) {
        kept.add(spec.model().initialWeights());
      }
      newest(published, sendsState() ? KEPT_MODELS : KEPT_STATES)
          .forEach(model -> model.optimizerState().ifPresent(kept::add));
      models.keepOnly(kept);
    } catch (IOException e) {
      LOG.error(
          "job={} round={} is published, but {} is not described yet: {}",
          spec.name(),
          round,
          models.path(),
          e.toString());
    }
  }

  private List<ModelRow> newest(List<ModelRow> published, int count) {
    int first = keepAll ? 0 : Math.max(0, published.size() - count);
    return published.subList(first, published.size());
  }

  // ---- the transparency log: the ledger appends what is signed here ----

  /** Entry 0: the job and its initial weights. */
  private SignedStatement firstEntry(Digest initialWeights) {
    return signer.sign(
        new LogEntry(
            job.runId(),
            0,
            LogEntry.NOTHING,
            job.jobDigest(),
            0,
            LogEntry.NOTHING,
            List.of(),
            List.of(),
            initialWeights,
            Optional.empty(),
            clock.instant()));
  }

  /** The entry of a round, whose updates counted so. */
  private SignedStatement nextEntry(
      Draft draft, FoldCounts counts, Digest result, Optional<Digest> optimizerState) {
    List<SignedStatement> before = ledger.log(job.runId(), draft.round() - 1, 1);
    if (before.isEmpty()) {
      throw new IllegalStateException(
          "round " + draft.round() + " has no entry before it in the log of " + job.runId());
    }
    return signer.sign(
        new LogEntry(
            job.runId(),
            draft.round(),
            StatementBodies.hash(before.get(0)),
            job.jobDigest(),
            draft.attempt(),
            Digest.fromHex(draft.base().digest()),
            folded(draft, counts),
            dropped(draft),
            result,
            optimizerState,
            clock.instant(),
            JobMasks.opened(ledger, job, draft.round())));
  }

  private List<LogEntry.Folded> folded(Draft draft, FoldCounts counts) {
    return draft.folded().entrySet().stream()
        .map(part -> {
          Digest digest = Digest.fromHex(part.getValue().updateDigest());
          long weight = part.getValue().weight();
          return new LogEntry.Folded(
              pseudonyms.of(part.getKey()), digest, weight, counts.of(digest, weight));
        })
        .sorted(Comparator.comparing(LogEntry.Folded::pseudonym))
        .toList();
  }

  private List<LogEntry.Dropped> dropped(Draft draft) {
    return draft.dropped().entrySet().stream()
        .map(site ->
            LogEntry.Dropped.saying(
                pseudonyms.of(site.getKey()), site.getValue().state(), site.getValue().reason()))
        .sorted(Comparator.comparing(LogEntry.Dropped::pseudonym))
        .toList();
  }
}
