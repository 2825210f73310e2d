package io.tributary.coordinator.store;

import io.tributary.common.algorithm.AggregationRefusedException;
import io.tributary.common.algorithm.CheckedMean;
import io.tributary.common.algorithm.Counted;
import io.tributary.common.algorithm.FixedPoint;
import io.tributary.common.algorithm.FoldCounts;
import io.tributary.common.algorithm.FoldInput;
import io.tributary.common.algorithm.ModelAggregator;
import io.tributary.common.algorithm.ServerStep;
import io.tributary.common.algorithm.UpdateSource;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.program.AnalysisProgram;
import io.tributary.common.program.Retreat;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.RoundStep;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.receipts.Pseudonyms;
import io.tributary.common.receipts.StatementBodies;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.SpoolCipher;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.coordinator.job.JobMasks;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.UploadRow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Folds every round of a job again, from the updates that were kept, with the weights and the
 * digests that the transparency log names, and compares the results with the log's.
 *
 * <p>Round 0 is made from specification and seed; every other starts from what the replay of the
 * round before gave, or, where that is missing or different, from the published model of that
 * digest. The same holds for the state of the server's optimizer, if the job has one that keeps
 * any: a round before which that state cannot be had is not folded, because it would give another
 * model and prove nothing. Each update is hashed before it is folded. Whether the log is the
 * coordinator's, whole and in order, is not asked here: verify it first.
 */
public final class LogReplay {
  /**
   * What came of folding one round of a log again.
   *
   * @param round from 0, which is made from specification and seed
   * @param expected SHA-256 of the weights that the log says the round gave, in hex
   * @param actual SHA-256 of what the replay gave; none when it could not be made
   * @param outcome of the comparison
   * @param detail why it could not be made, or what differs beside an equal model, for people;
   *     empty otherwise
   */
  public record Round(
      int round, String expected, Optional<String> actual, Outcome outcome, String detail) {
    /** How the replay compares with the log. */
    public enum Outcome {
      /** The same digest, bit for bit. */
      REPRODUCED,
      /** Another model or optimizer state: log, updates or base are not what they were. */
      DIFFERENT,
      /** An update or the base is not there, or not what the log names. */
      NOT_REPLAYABLE
    }

    static Round compared(int round, String expected, String actual) {
      return new Round(
          round,
          expected,
          Optional.of(actual),
          actual.equals(expected) ? Outcome.REPRODUCED : Outcome.DIFFERENT,
          "");
    }

    /** The model is the log's, but something else is not. */
    static Round different(int round, String model, String what) {
      return new Round(
          round,
          model,
          Optional.of(model),
          Outcome.DIFFERENT,
          "the model is the log's, but " + what);
    }

    static Round impossible(int round, String expected, String why) {
      return new Round(round, expected, Optional.empty(), Outcome.NOT_REPLAYABLE, why);
    }
  }

  private static final int PAGE = 64;
  private static final String NEXT = "next";

  private final JobDirectory directory;
  private final Ledger ledger;
  private final JobRow job;
  private final SpoolEncryption encryption;
  private final ModelDirectory scratch;
  private final Layout layout;
  private final ModelAggregator current;

  /** Releases up to b3dad301 checked no large claims, and stepped buffers like parameters. */
  private final ModelAggregator released;

  private final long stateValues;
  private final List<RoundRecord> takenBack = new ArrayList<>();
  private Optional<Digest> stateBefore = Optional.empty(); // as the log names it

  private LogReplay(
      JobDirectory directory, Ledger ledger, JobRow job, SpoolEncryption encryption, Path scratch) {
    this.directory = directory;
    this.ledger = ledger;
    this.job = job;
    this.encryption = encryption;
    this.scratch = new ModelDirectory(scratch);
    this.layout = job.spec().updateLayout();
    this.stateValues = RoundProgram.of(job.spec()).stateValues();
    this.current = foldIn(job.spec().fixedPoint());
    this.released =
        new ModelAggregator(
            layout.withRoles(tensor -> TensorSpec.Role.PARAMETER),
            job.spec().fixedPoint(),
            job.spec().aggregator(),
            job.spec().update().encoding());
  }

  /**
   * Replays a job; changes nothing of it.
   *
   * @param encryption to read kept updates that are enciphered
   * @param scratch a directory, made if it is missing; two models and two optimizer states are held
   *     in it meanwhile
   * @return one result a round, from 0
   * @throws UserErrorException when the log cannot be read, or the disk fails
   */
  public static List<Round> replay(
      JobDirectory directory, Ledger ledger, JobRow job, SpoolEncryption encryption, Path scratch) {
    try {
      DurableFiles.createOwnerOnlyDirectories(scratch);
      Path own = Files.createTempDirectory(scratch, "replay");
      LogReplay replay = new LogReplay(directory, ledger, job, encryption, own);
      try {
        return replay.all();
      } finally {
        replay.scratch.keepOnly(Set.of());
        Files.delete(own);
      }
    } catch (IOException e) {
      throw new UserErrorException(
          Kind.FAILED,
          "job " + job.name() + " cannot be replayed in " + scratch + ": " + OneLine.of(e),
          e);
    }
  }

  private List<Round> all() throws IOException {
    List<Round> results = new ArrayList<>();
    for (String json : ledger.records(job.runId())) {
      RoundRecord record = Json.MAPPER.readValue(json, RoundRecord.class);
      if (record.takenBack() != null) {
        takenBack.add(record);
      }
    }
    while (true) {
      List<SignedStatement> page = ledger.log(job.runId(), results.size(), PAGE);
      if (page.isEmpty()) {
        return results;
      }
      for (SignedStatement statement : page) {
        LogEntry entry = entry(statement, results.size());
        Round result = one(entry);
        results.add(result);
        stateBefore = entry.optimizerState();
        Set<String> kept = new HashSet<>(); // what the next round starts from
        result.actual().ifPresent(kept::add);
        stateBefore.ifPresent(state -> kept.add(state.hex()));
        takenBack.forEach(record -> kept.add(record.takenBack().toDigest()));
        scratch.keepOnly(kept);
      }
    }
  }

  private static LogEntry entry(SignedStatement statement, int sequence) {
    try {
      return StatementBodies.entry(statement.getBody());
    } catch (StatementException e) {
      throw new UserErrorException(
          Kind.FAILED, "entry " + sequence + " of the log: " + e.getMessage(), e);
    }
  }

  private ModelAggregator foldIn(FixedPoint format) {
    return new ModelAggregator(
        layout,
        format,
        CheckedMean.of(job.spec().aggregator(), job.spec().local()),
        job.spec().update().encoding());
  }

  /** A job may have been upgraded between any two rounds. */
  private Round one(LogEntry entry) throws IOException {
    Round round = one(entry, current);
    if (round.outcome() != Round.Outcome.DIFFERENT) {
      return round;
    }
    FixedPoint fitted =
        RoundFormat.of(job.spec(), entry.folded().stream().mapToLong(LogEntry.Folded::weight));
    if (!fitted.equals(job.spec().fixedPoint())) { // releases up to e71cf6d4 never fitted it
      round = one(entry, foldIn(fitted));
      if (round.outcome() == Round.Outcome.REPRODUCED) {
        return round;
      }
    }
    Round older = one(entry, released);
    return older.outcome() == Round.Outcome.REPRODUCED ? older : round;
  }

  private Round one(LogEntry entry, ModelAggregator fold) throws IOException {
    String expected = entry.resultDigest().hex();
    Optional<String> counted = Optional.empty();
    try {
      if (!entry.opened().equals(JobMasks.opened(ledger, job, entry.sequence()))) {
        throw new NotReplayable("the ledger's committee or opened key is not the log's");
      }
      if (entry.sequence() == 0) {
        ImportedModels.besideJob(directory.modelDirectory())
            .writeFirst(job.spec(), scratch.unsealedFile(NEXT));
      } else {
        counted = countedOtherwise(entry, advance(entry, fold));
      }
      String actual = scratch.seal(scratch.unsealedFile(NEXT), layout.parameterCount());
      String state = sealedState(entry.sequence());
      if (counted.isPresent() && actual.equals(expected)) {
        return Round.different(entry.sequence(), expected, counted.get());
      }
      String expectedState = entry.optimizerState().map(Digest::hex).orElse("");
      return state.equals(expectedState) || !actual.equals(expected)
          ? Round.compared(entry.sequence(), expected, actual)
          : Round.different(
              entry.sequence(),
              expected,
              "the optimizer's state has digest "
                  + state
                  + " and the log names "
                  + (expectedState.isEmpty() ? "none" : expectedState));
    } catch (NotReplayable | AggregationRefusedException e) {
      return Round.impossible(entry.sequence(), expected, e.getMessage());
    }
  }

  /** What the entry says of an update's part in the model, and the fold does not. */
  private static Optional<String> countedOtherwise(LogEntry entry, FoldCounts counts) {
    for (LogEntry.Folded folded : entry.folded()) {
      Optional<Counted> actual = counts.of(folded.updateDigest(), folded.weight());
      if (folded.counted().isPresent() && !folded.counted().equals(actual)) {
        return Optional.of(
            "the update of "
                + folded.pseudonym()
                + " counted with "
                + actual.map(Counted::toString).orElse("no weight")
                + " and the log says "
                + folded.counted().get());
      }
    }
    return Optional.empty();
  }

  private Path model(String digest) throws NotReplayable {
    if (Files.exists(scratch.weightsFile(digest))) {
      return scratch.weightsFile(digest);
    }
    ModelDirectory published = directory.modelDirectory();
    try {
      published.check(digest, layout.parameterCount());
      return published.weightsFile(digest);
    } catch (IOException e) {
      throw new NotReplayable("its base cannot be used (" + e.getMessage() + ")");
    }
  }

  private FoldCounts advance(LogEntry entry, ModelAggregator aggregator)
      throws IOException, NotReplayable {
    // Releases up to 0.5.0 withheld less of an analysis.
    RoundProgram program =
        aggregator.equals(released) && job.spec().method().isAnalysis()
            ? new AnalysisProgram(job.spec(), false)
            : RoundProgram.of(job.spec());
    List<FoldInput> inputs = inputs(entry);
    var from = new RoundProgram.Checkpoint(model(entry.baseDigest().hex()), stateBefore(entry));
    RoundStep next = program.after(entry.sequence() - 1, from).next();
    List<RoundRecord> earlier =
        takenBack.stream().filter(record -> record.round() < next.round()).toList();
    RoundStep step =
        earlier.isEmpty()
            ? next
            : next.after(new Retreat(earlier.size(), earlier.getLast().round()));
    StepUploads uploads =
        new StepUploads(ledger, job, step, entry.baseDigest(), inputs) {
          @Override
          public RoundProgram.Written aggregate(ServerStep server) throws IOException {
            counts = fold(aggregator, from.model(), scratch.unsealedFile(NEXT), server);
            return new RoundProgram.Written(aggregator.modelChecksum(), aggregator.stateChecksum());
          }
        };
    Path model = scratch.unsealedFile(NEXT);
    Path state = scratch.unsealedStateFile(NEXT);
    RoundProgram.Written written = program.advance(step, from, uploads, model, state);
    for (RoundRecord record : takenBack) {
      if (record.round() == step.round() && !step.isExchange()) {
        written =
            TakeBack.to(model(record.takenBack().toDigest()), job.spec(), model, state, written);
      }
    }
    if (TakeBack.isPartial(job.spec(), step)) {
      var unused =
          TakeBack.partly(
              model(job.spec().model().initialWeights()), job.spec(), model, state, written);
    }
    return uploads.counts;
  }

  private Optional<Path> stateBefore(LogEntry entry) throws NotReplayable {
    if (stateValues == 0 || entry.sequence() == 1) {
      return Optional.empty();
    }
    if (stateBefore.isEmpty()) {
      throw new NotReplayable("the log names no optimizer state of the round before");
    }
    return Optional.of(state(stateBefore.get().hex()));
  }

  private Path state(String digest) throws NotReplayable {
    if (Files.exists(scratch.stateFile(digest))) {
      return scratch.stateFile(digest);
    }
    ModelDirectory published = directory.modelDirectory();
    try {
      published.checkState(digest, stateValues);
      return published.stateFile(digest);
    } catch (IOException e) {
      throw new NotReplayable(
          "the optimizer's state that it starts from was not replayed and cannot be used ("
              + e.getMessage()
              + ")");
    }
  }

  /** The digest of the state that was just made; empty if the job keeps none. */
  private String sealedState(int round) throws IOException {
    return stateValues == 0 || round == 0
        ? ""
        : scratch.seal(scratch.unsealedStateFile(NEXT), stateValues);
  }

  private List<FoldInput> inputs(LogEntry entry) throws IOException, NotReplayable {
    Map<String, UploadRow> rows = new HashMap<>();
    Pseudonyms pseudonyms = new Pseudonyms(job.pseudonymKey());
    for (UploadRow row : ledger.uploads(job.runId(), entry.sequence())) {
      if (row.state() == UploadRow.State.FOLDED) {
        rows.put(pseudonyms.of(row.site()), row);
      }
    }
    List<FoldInput> inputs = new ArrayList<>();
    for (LogEntry.Folded folded : entry.folded()) {
      UploadRow row = rows.get(folded.pseudonym());
      if (row == null) {
        throw new NotReplayable("the ledger has no aggregated update of " + folded.pseudonym());
      }
      inputs.add(new FoldInput(kept(row, folded), folded.weight(), folded.updateDigest()));
    }
    return inputs;
  }

  private UpdateSource kept(UploadRow row, LogEntry.Folded folded)
      throws IOException, NotReplayable {
    Path file = SpoolDirectory.keptFile(directory.kept(), row.round(), row.site());
    if (!Files.exists(file)) {
      throw new NotReplayable(file + " is missing: was the job started with --keep-spools?");
    }
    if (Files.size(file) != row.totalBytes()) {
      throw new NotReplayable(
          file + " has " + Files.size(file) + " bytes but had " + row.totalBytes());
    }
    SpoolCipher cipher =
        RoundKeys.ofKept(
            encryption,
            SpoolDirectory.keptRound(directory.kept(), row.round()),
            job.runId(),
            row.round(),
            row.attempt(),
            row.site(),
            folded.updateDigest());
    Digest actual = Manifest.of(file, row.chunkBytes(), cipher).digest();
    if (!actual.equals(folded.updateDigest())) {
      throw new NotReplayable(
          file + " has digest " + actual + " but the log says " + folded.updateDigest());
    }
    return () -> SpoolDirectory.reader(file, cipher);
  }

  /** Says why a round cannot be folded again. */
  private static final class NotReplayable extends Exception {
    private static final long serialVersionUID = 1L;

    NotReplayable(String why) {
      super(why);
    }
  }
}
