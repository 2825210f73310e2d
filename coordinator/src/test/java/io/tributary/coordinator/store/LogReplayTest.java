package io.tributary.coordinator.store;

import static io.tributary.coordinator.job.UploadStore.Content.VALUES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.netty.buffer.Unpooled;
import io.tributary.common.algorithm.Adam;
import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.Algorithm;
import io.tributary.common.algorithm.AlgorithmRules;
import io.tributary.common.algorithm.BlockEncoding;
import io.tributary.common.algorithm.Float16Encoding;
import io.tributary.common.algorithm.FoldInput;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.Momentum;
import io.tributary.common.algorithm.ServerOptimizer;
import io.tributary.common.algorithm.UpdateEncoding;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.algorithm.Yogi;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.tensor.Float16;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.v1.LogEntryBody;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.coordinator.job.ModelReference;
import io.tributary.coordinator.job.ModelStore;
import io.tributary.coordinator.job.UploadStore.Commit;
import io.tributary.coordinator.ledger.ForwardingLedger;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.MemoryLedger;
import io.tributary.coordinator.round.UpdateReceipt;
import io.tributary.coordinator.store.LogReplay.Round.Outcome;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogReplayTest {
  @TempDir Path home;
  private final Ledger ledger = new MemoryLedger();
  private JobRow run = Samples.RUN;
  private SpoolEncryption encryption = SpoolEncryption.NONE;
  private boolean keepAll;
  private JobDirectory directory;
  private Path scratch;

  /** Three rounds as a coordinator makes them, with every spool kept. */
  private void train() throws IOException {
    directory = new JobDirectory(home.resolve("run"));
    directory.create();
    scratch = home.resolve("scratch");
    boolean unusedAdded = ledger.addJob(run);
    SpoolUploadStore uploads =
        new SpoolUploadStore(
            directory.spool(),
            directory.keys(),
            Optional.of(directory.kept()),
            run,
            ledger,
            new Samples.CountingReceiptSigner(),
            Samples.CLOCK,
            encryption,
            Runnable::run,
            CrashPoint.NONE,
            (site, task, done, total) -> {});
    FileModelStore models =
        new FileModelStore(
            directory.modelDirectory(),
            run,
            WireLimits.DEFAULT,
            AggregationRules.UNBOUNDED.rule(),
            ledger,
            new Samples.CountingReceiptSigner(),
            Samples.CLOCK,
            Runnable::run,
            CrashPoint.NONE,
            keepAll);
    ModelReference head = models.initialise().join();
    for (int round = 1; round <= 3; round++) {
      TaskId task = Samples.task(round, 1);
      Samples.openAttempt(ledger, round, 1);
      SortedMap<SiteName, UpdateReceipt> folded = new TreeMap<>();
      folded.put(Samples.NORTH, upload(uploads, Samples.NORTH, task, 0.1f * round, 7));
      folded.put(Samples.SOUTH, upload(uploads, Samples.SOUTH, task, -0.7f / round, 900));
      Samples.close(ledger, round, 1);
      models
          .fold(
              head,
              List.of(
                  input(uploads, folded, Samples.SOUTH, task),
                  input(uploads, folded, Samples.NORTH, task)),
              Optional.empty())
          .join();
      head = models.publish(new ModelStore.Draft(round, 1, head, folded, new TreeMap<>())).join();
      uploads.roundEnded(round);
    }
  }

  private static FoldInput input(
      SpoolUploadStore store,
      SortedMap<SiteName, UpdateReceipt> folded,
      SiteName site,
      TaskId task) {
    UpdateReceipt receipt = folded.get(site);
    return new FoldInput(
        store.source(site, task), receipt.weight(), Digest.fromHex(receipt.updateDigest()));
  }

  private UpdateReceipt upload(
      SpoolUploadStore store, SiteName site, TaskId task, float value, long weight) {
    UpdateEncoding encoding = run.spec().update().encoding();
    float[] values = new float[Samples.values()];
    Arrays.fill(values, value);
    ByteBuffer update =
        ByteBuffer.allocate((int) run.spec().sizes().updateBytes()).order(ByteOrder.LITTLE_ENDIAN);
    ((BlockEncoding) encoding).put(values, 0, values.length, update);
    if (update.hasRemaining()) {
      update.putDouble(1);
    } // the note
    update.rewind();
    Manifest manifest = Samples.manifest(update);
    ChunkSet lacking = store.open(site, task, manifest, VALUES).join();
    for (int i = lacking.next(0); i >= 0; i = lacking.next(i + 1)) {
      store
          .chunk(
              site,
              task,
              i,
              Unpooled.wrappedBuffer(
                  update.slice((int) manifest.chunkOffset(i), manifest.chunkLength(i))))
          .join();
    }
    return ((Commit.Durable) store.commit(site, task, Samples.facts(update, weight)).join())
        .receipt();
  }

  private List<LogReplay.Round> replay() {
    return LogReplay.replay(directory, ledger, run, encryption, scratch);
  }

  @Test
  void reproducesEveryDigestFromSpecificationSeedAndKeptUpdates() throws IOException {
    train();
    for (Path model : list(directory.models())) {
      Files.delete(model); // nothing but seed and updates is needed
    }
    assertThat(replay())
        .hasSize(4)
        .allSatisfy(round -> {
          assertThat(round.outcome()).as(round.detail()).isEqualTo(Outcome.REPRODUCED);
          assertThat(round.actual()).hasValue(round.expected());
        });
    assertThat(scratch).isEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(strings = {"momentum", "adagrad", "adam", "yogi"})
  void carriesTheOptimizersStateFromRoundToRound(String optimizer) throws IOException {
    run = Samples.runWith(Kinds.make(ServerOptimizer.class, optimizer, Map.of()));
    train();
    for (Path blob : list(directory.models())) {
      Files.delete(blob); // weights and state alike
    }
    assertThat(replay())
        .hasSize(4)
        .allSatisfy(
            round -> assertThat(round.outcome()).as(round.detail()).isEqualTo(Outcome.REPRODUCED));
    assertThat(scratch).isEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(strings = {"scaffold", "feddyn", "fednova", "q-fedavg"})
  void weighsUpdatesAsTheAlgorithmOfTheirJobDoes(String name) throws IOException {
    JobSpec sgd =
        Samples.JOB.withLocal(
            Kinds.with(Samples.JOB.local(), "optimizer", LocalTraining.Optimizer.SGD));
    run =
        Samples.runOf(
            Kinds.with(
                sgd,
                "algorithm",
                new AlgorithmRules(Kinds.make(Algorithm.class, name, Map.of("sites", 5)))));
    train();
    for (Path blob : list(directory.models())) {
      Files.delete(blob);
    }

    assertThat(replay())
        .hasSize(4)
        .allSatisfy(
            round -> assertThat(round.outcome()).as(round.detail()).isEqualTo(Outcome.REPRODUCED));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ", buffer: false"})
  void reproducesAveragedStatisticsAndThoseThatAnOlderReleaseHasStepped(String trainedAs)
      throws IOException {
    run = withStatistics(trainedAs);
    train();
    run = withStatistics("");
    assertThat(replay()).hasSize(4).allMatch(round -> round.outcome() == Outcome.REPRODUCED);
  }

  private static JobRow withStatistics(String keys) {
    return Samples.runOf(
        JobSpec.fromYaml(
            """
            name: sample
            rounds: 3
            model: {external: {program: %s, tensors: [{name: running_mean, shape: [%s]%s}]}}
            local: {learning-rate: 0.1, steps: 1}
            round: {cohort: 2}
            server: {optimizer: momentum}
            """
                .formatted("a".repeat(64), Samples.values(), keys)));
  }

  @Test
  void readsUpdatesInTheEncodingOfTheirJob() throws IOException {
    JobSpec job = Samples.JOB.withUpdate(new UpdateRules(2.0, null, null, new Float16Encoding()));
    run = Samples.runOf(job);
    train();
    ModelDirectory models = directory.modelDirectory();
    float[] after = models.weights(models.description());
    assertThat(replay())
        .hasSize(4)
        .allSatisfy(
            round -> assertThat(round.outcome()).as(round.detail()).isEqualTo(Outcome.REPRODUCED));
    float[] initial = InitialWeights.create(job.model().config().layout(), job.seed());
    double moved = 0;
    for (int round = 1; round <= 3; round++) {
      moved += (7 * Float16.rounded(0.1f * round) + 900 * Float16.rounded(-0.7f / round)) / 907;
    }
    assertThat((double) after[5] - initial[5]).isCloseTo(moved, within(1e-6));
  }

  @Test
  void withoutTheStateBeforeItARoundIsNotFoldedAtAll() throws IOException {
    run = Samples.runWith(new Adam(null, null, null));
    train();
    Files.delete(directory.kept().resolve("2/north.part"));
    List<LogReplay.Round> rounds = replay();
    // The model of round 2 is still published, but of states only the head's, which is round 3's.
    assertThat(rounds)
        .extracting(LogReplay.Round::outcome)
        .containsExactly(
            Outcome.REPRODUCED, Outcome.REPRODUCED, Outcome.NOT_REPLAYABLE, Outcome.NOT_REPLAYABLE);
    assertThat(rounds.get(3).actual()).isEmpty();
    assertThat(rounds.get(3).detail())
        .contains("the optimizer's state that it starts from was not replayed")
        .contains(".state is missing");
  }

  @Test
  void goesOnFromAKeptStateThatTheLogNames() throws IOException {
    run = Samples.runWith(new Yogi(null, null, null));
    keepAll = true;
    train();
    Files.delete(directory.kept().resolve("2/north.part"));
    assertThat(replay())
        .extracting(LogReplay.Round::outcome)
        .containsExactly(
            Outcome.REPRODUCED, Outcome.REPRODUCED, Outcome.NOT_REPLAYABLE, Outcome.REPRODUCED);

    String state = ledger.models(run.runId()).get(2).optimizerState().orElseThrow();
    Path file = directory.modelDirectory().stateFile(state);
    byte[] changed = Files.readAllBytes(file);
    changed[0] ^= 1;
    Files.write(file, changed);
    assertThat(replay().get(3).detail()).contains("has SHA-256");
  }

  @Test
  void anotherWeightThanTheLogSaysIsADifferenceEvenUnderTheSameModel() throws IOException {
    train();
    Ledger other =
        changing(
            3, body -> body.getFoldedBuilderList().forEach(update -> update.setCountedWeight(7)));
    List<LogReplay.Round> rounds = LogReplay.replay(directory, other, run, encryption, scratch);
    assertThat(rounds.get(2).outcome()).isEqualTo(Outcome.REPRODUCED);
    assertThat(rounds.get(3).outcome()).isEqualTo(Outcome.DIFFERENT);
    assertThat(rounds.get(3).detail())
        .contains("the model is the log's, but the update of")
        .contains("counted with weight 900 and the log says weight 7");
    // An older entry does not say for how much its updates counted.
    Ledger older =
        changing(
            3,
            body ->
                body.getFoldedBuilderList()
                    .forEach(update -> update.clearCountedWeight().clearCountedFactor()));
    assertThat(LogReplay.replay(directory, older, run, encryption, scratch))
        .extracting(LogReplay.Round::outcome)
        .containsOnly(Outcome.REPRODUCED);
  }

  @Test
  void anotherStateThanTheLogNamesIsADifferenceEvenUnderTheSameModel() throws IOException {
    run = Samples.runWith(new Momentum(null));
    train();
    Ledger other =
        changing(
            3,
            body ->
                body.setOptimizerStateDigest(
                    ByteString.copyFrom(Digest.sha256(new byte[9]).bytes())));
    List<LogReplay.Round> rounds = LogReplay.replay(directory, other, run, encryption, scratch);
    assertThat(rounds)
        .extracting(LogReplay.Round::outcome)
        .containsExactly(
            Outcome.REPRODUCED, Outcome.REPRODUCED, Outcome.REPRODUCED, Outcome.DIFFERENT);
    assertThat(rounds.get(3).actual()).hasValue(rounds.get(3).expected());
    assertThat(rounds.get(3).detail())
        .contains("the model is the log's, but the optimizer's state has digest")
        .contains(Digest.sha256(new byte[9]).hex());
  }

  /** The ledger with another entry of one round. */
  private Ledger changing(int round, Consumer<LogEntryBody.Builder> change) {
    return new ForwardingLedger(ledger) {
      @Override
      public List<SignedStatement> log(String runId, int from, int most) {
        return super.log(runId, from, most).stream().map(this::changed).toList();
      }

      private SignedStatement changed(SignedStatement statement) {
        try {
          LogEntryBody.Builder body = LogEntryBody.parseFrom(statement.getBody()).toBuilder();
          if (body.getSequence() == round) {
            change.accept(body);
          }
          return statement.toBuilder().setBody(body.build().toByteString()).build();
        } catch (InvalidProtocolBufferException e) {
          throw new IllegalArgumentException(e);
        }
      }
    };
  }

  private static List<Path> list(Path directory) throws IOException {
    try (var files = Files.list(directory)) {
      return files.toList();
    }
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "a wrapping key needs POSIX permissions")
  void replaysEncipheredUpdatesWithTheWrappingKeyOnly() throws IOException {
    Path key = home.resolve("wrapping.key");
    SpoolEncryption.createWrappingKey(key, new SecureRandom());
    encryption = SpoolEncryption.withWrappingKey(key, new SecureRandom());
    train();
    assertThat(replay()).extracting(LogReplay.Round::outcome).containsOnly(Outcome.REPRODUCED);
    encryption = SpoolEncryption.NONE;
    assertThatThrownBy(this::replay)
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("name the wrapping key");
  }

  @Test
  void saysWhichUpdateIsMissingOrChangedAndGoesOnFromThePublishedModel() throws IOException {
    train();
    Path gone = directory.kept().resolve("1/north.part");
    Files.delete(gone);
    List<LogReplay.Round> rounds = replay();
    assertThat(rounds)
        .extracting(LogReplay.Round::outcome)
        // Round 2 starts from model 1, which is not kept any more; round 3 from model 2, which is.
        .containsExactly(
            Outcome.REPRODUCED, Outcome.NOT_REPLAYABLE, Outcome.NOT_REPLAYABLE, Outcome.REPRODUCED);
    assertThat(rounds.get(1).detail()).contains(gone + " is missing");
    assertThat(rounds.get(2).detail()).contains("its base cannot be used");

    Files.write(directory.kept().resolve("3/south.part"), Samples.content(Samples.update(0)));
    assertThat(replay().get(3).detail()).contains("has digest").contains("but the log says");
  }
}
