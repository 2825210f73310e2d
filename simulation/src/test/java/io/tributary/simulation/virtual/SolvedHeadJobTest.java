package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.algorithm.MaskFormat;
import io.tributary.common.analysis.SumFormat;
import io.tributary.common.config.Kinds;
import io.tributary.common.head.LastLayer;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.program.Exchanges;
import io.tributary.common.program.Payload;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Stage;
import io.tributary.common.stated.ReadJobs;
import io.tributary.common.stated.Submission;
import io.tributary.common.store.FloatFile;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.TaskOffer;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.page.LiveSheet;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.LogReplay;
import io.tributary.coordinator.store.SpoolEncryption;
import io.tributary.coordinator.views.JobViews;
import io.tributary.training.TrainingEngine;
import io.tributary.training.jobs.JobChanges;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The claims of docs/design/solved-head.md on restarts, lost sites and what leaves a site. */
@Tag("slow")
@Timeout(300)
class SolvedHeadJobTest extends VirtualFederation {
  private static final String HEAD_ONLY = "tuning: {kind: head-only}";
  private static final String LORA = "tuning: {kind: lora}";

  private final TrainingEngine engine = new TrainingEngine();
  private final NavigableMap<Integer, Stage> offered = new TreeMap<>(); // by sequence
  private String labelsOfC = "xy".repeat(5);

  @BeforeEach
  void watchOffers() {
    passes =
        (site, message) -> {
          TaskOffer offer = message.getTaskOffer();
          if (message.hasTaskOffer()
              && TaskId.fromProto(offer.getKey()).kind() == TaskId.Kind.TRAIN) {
            offered.put(offer.getKey().getRound(), Stage.of(offer));
          }
          return true;
        };
  }

  @AfterEach
  void closeEngine() {
    engine.close();
  }

  @Override
  LocalTrainer trainer(String site) {
    return new ModelTrainer(
        engine,
        site.equals("c")
            ? UnequalReviews.data(directory, site, labelsOfC)
            : UnequalReviews.data(directory, site));
  }

  private JobSpec job(String tuning, boolean masked) throws IOException {
    return UnequalReviews.job(directory, tuning, masked ? "privacy: {masked: true}" : "");
  }

  /** Plays until a stage is offered, and returns its sequence. */
  private int reach(int round, int exchange) {
    assertThat(
            time.runUntil(() ->
                row().state() != JobState.RUNNING
                    || offered.values().stream()
                        .anyMatch(stage -> stage.round() == round && stage.exchange() == exchange)))
        .isTrue();
    assertThat(row().state())
        .as("%s after %s", row().reason(), offered)
        .isEqualTo(JobState.RUNNING);
    return offered.lastKey();
  }

  private int lose(String site, int round, int exchange) {
    int sequence = reach(round, exchange);
    clients.remove(site).stop();
    return sequence;
  }

  /** Without a validation loss a solve only refines, which takes few exchanges. */
  private void withholdLosses() {
    policy = Kinds.with(policy, "metrics", List.of());
  }

  private List<RoundRecord> records() {
    return JobViews.records(ledger, row());
  }

  private List<String> models() {
    return ledger.models(row().runId()).stream().map(ModelRow::digest).toList();
  }

  private void assertCompletesAndReplays() throws IOException {
    assertThat(play()).startsWith("COMPLETED");
    assertThat(
            LogReplay.replay(
                CoordinatorHome.job(directory, row().name()),
                ledger,
                row(),
                SpoolEncryption.NONE,
                directory.resolve("scratch")))
        .hasSize(offered.size() + 1)
        .allMatch(round -> round.outcome() == LogReplay.Round.Outcome.REPRODUCED);
  }

  private void assertNeverOpened(int sequence) {
    assertThat(requests)
        .extracting(request -> request.getKey().getRound())
        .contains(1)
        .doesNotContain(sequence);
  }

  @Test
  @Tag("heavy")
  void restartsWithinASolveAndAtItsEndsChangeNoBit() throws IOException {
    JobSpec job = job(LORA, false);
    assertThat(play(Kinds.with(job, "name", "calm"), 4)).startsWith("COMPLETED");
    List<String> calm = models();
    Map<Integer, Stage> stages = new TreeMap<>(offered);
    offered.clear();
    submit(job, 4);
    stages.forEach((sequence, stage) -> {
      if (stage.exchange() <= 1
          || stage.exchange() == 5
          || !stages.getOrDefault(sequence + 1, Stage.training(0)).isExchange()) {
        reach(stage.round(), stage.exchange());
        start("d");
        assertThat(time.runUntil(() -> !ledger.uploads(row().runId(), sequence).isEmpty()))
            .isTrue();
        startCoordinator();
        assertThat(time.runUntil(() -> models().size() > sequence)).isTrue();
        startCoordinator();
      }
    });
    assertCompletesAndReplays();
    assertThat(models()).isEqualTo(calm);
    assertThat(records())
        .extracting(record -> record.round() + " " + record.outcome())
        .containsExactly("0 initial", "0 solved", "1 committed", "2 committed");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aHeadThatIsBeingRefinedOutlivesASiteAndTheNextSolve(boolean masked) throws IOException {
    withholdLosses();
    submit(job(LORA, masked), 4);
    int incomplete = lose("d", 0, 4);
    assertCompletesAndReplays();
    assertThat(offered.get(incomplete + 1).kind()).isEqualTo(Stage.Kind.TUNING);
    assertThat(records().get(1).reason()).contains("fitted in 4 exchanges, with a ridge of 100");
    assertThat(records().get(3).reason())
        .contains(masked ? "a site was lost" : "much of a class was away");
    assertThat(models().get(offered.lastKey())).isEqualTo(models().get(offered.lastKey() - 1));
    if (masked) {
      assertNeverOpened(incomplete);
      assertNeverOpened(offered.lastKey());
    }
  }

  @Test
  void aLaterSolveThatLosesAClassLeavesTheHeadAsItWas() throws IOException {
    withholdLosses();
    submit(job(LORA, false), 4);
    int incomplete = lose("d", 2, 2);
    assertThat(play()).startsWith("COMPLETED");
    assertThat(models()).last().isEqualTo(models().get(incomplete - 2));
  }

  @Test
  void anEarlyLossBeginsTheSolveAnewAfterTwiceTheGrace() throws IOException {
    JobSpec job = job(HEAD_ONLY, false);
    submit(job, 4);
    int incomplete = lose("c", 1, 3);
    long lostAt = time.nowMillis();
    assertThat(time.runUntil(() -> models().size() > incomplete)).isTrue();
    assertThat(time.nowMillis() - lostAt)
        .isCloseTo(2 * job.round().rejoinGraceMillis(), within(10_000L));
    assertCompletesAndReplays();
    assertThat(offered.get(incomplete + 1).isCensus()).isTrue();
    assertThat(records().get(1).reason()).contains("the head was fitted");
    assertThat(offered.lastEntry().getValue()).isEqualTo(new Stage(Stage.Kind.CENSUS, 2, 1));
  }

  @Test
  void afterAnEarlyLossAMaskedJobTrainsItsHead() throws IOException {
    submit(job(LORA, true), 4);
    int incomplete = lose("c", 0, 2);
    assertCompletesAndReplays();
    assertNeverOpened(incomplete);
    assertThat(offered.get(incomplete + 1)).isEqualTo(Stage.training(1));
    assertThat(new JobViews(ledger, directory, JobRow::shownState).notes(row(), List::of))
        .anyMatch(note -> note.text().matches("The rounds trained the head.*a site was lost.*"));
    ModelDirectory kept = CoordinatorHome.job(directory, "job").modelDirectory();
    LastLayer last = Exchanges.layer(row().spec());
    try (FloatFile before = FloatFile.open(kept.weightsFile(models().get(incomplete)))) {
      assertThat(last.read(kept.weights(kept.description())))
          .isNotEqualTo(last.read(before).toArray());
    }
  }

  @Test
  void aMaskedHeadOnlyJobWaitsForItsSiteAndGivesThePlainHead() throws IOException {
    withholdLosses();
    assertThat(play(Kinds.with(job(HEAD_ONLY, false), "name", "plain"), 4)).startsWith("COMPLETED");
    List<String> plain = models();
    offered.clear();
    submit(job(HEAD_ONLY, true), 4);
    int incomplete = lose("d", 1, 2);
    time.advance(300_000);
    assertNeverOpened(incomplete);
    startCoordinator();
    start("d");
    assertThat(play()).startsWith("COMPLETED");
    assertThat(models()).isEqualTo(plain);
  }

  @Test
  void underMasksASiteWithOneClassTrainsAndAChangedLabelEndsItsSums() throws IOException {
    policy = Kinds.with(policy, "metrics", JobSpec.TRAINING_METRICS);
    labelsOfC = "x".repeat(10);
    submit(job(LORA, true), 4);
    int second = reach(2, 0);
    assertThat(
            ledger
                .upload(row().runId(), second - 1, new SiteName("c"))
                .orElseThrow()
                .metrics()
                .get(JobSpec.TRAINING_METRICS.get(0)))
        .isPositive();
    labelsOfC = "xy" + "x".repeat(8);
    start("c");
    assertThat(play()).startsWith("COMPLETED");
    assertThat(logged()).contains("another sum would show the change");
    assertNeverOpened(second + 1);
  }

  @Test
  void theBestModelKnowsTheClassOfALateSite() throws IOException {
    submit(UnequalReviews.job(directory, HEAD_ONLY, "round: {cohort: 3}"), 3);
    reach(1, 2);
    start("d");
    assertThat(play()).startsWith("COMPLETED");
    assertThat(records().get(2).modelDigest()).isNotEqualTo(records().get(1).modelDigest());
    // As if the late site had missed the first evaluation, and the others preferred that head.
    RoundRecord first = records().get(1);
    RoundRecord.HeldOut early =
        Kinds.with(
            first.heldOut(),
            "sites",
            first.heldOut().sites().stream()
                .filter(site -> !site.site().equals("d"))
                .map(site -> Kinds.with(site, "loss", 0.0))
                .toList());
    assertThat(
            new BestRound(
                    row().spec(), List.of(Kinds.with(first, "held-out", early), records().get(2)))
                .kept(true)
                .orElseThrow()
                .round())
        .isEqualTo(2);
  }

  @Test
  void aPolicyCountsTheJobsRoundsAndTheBytesOfAllExchanges() throws IOException {
    JobSpec job = job(LORA, false);
    withholdLosses();
    policy =
        Kinds.with(Kinds.with(policy, "max-rounds", 2), "max-bytes", 2 * job.sizes().updateBytes());
    assertThat(play(Kinds.with(job, "name", "large"), 4)).startsWith("FAILED");
    assertThat(logged()).contains("with the sums that fit its head");
    assertThat(said).noneMatch(Envelope::hasUploadOffer);
    policy =
        Kinds.with(
            policy,
            "max-bytes",
            policy.maxBytes()
                + 200
                    * RoundProgram.of(job).releases().stream()
                        .filter(each -> each.payload() == Payload.HEAD_SUMS)
                        .findFirst()
                        .orElseThrow()
                        .maxBytes());
    startCoordinator();
    assertThat(play(job, 4)).startsWith("COMPLETED");
    // The words of both losses follow the three counts.
    int word = new SumFormat(RoundProgram.of(job).maxSites()).values(1) * MaskFormat.VALUE_BYTES;
    try (Stream<Path> files =
        Files.list(CoordinatorHome.job(directory, "job").kept().resolve("2"))) {
      assertThat(files)
          .hasSize(4)
          .allSatisfy(file -> {
            byte[] sent = Files.readAllBytes(file);
            assertThat(sent).hasSize((int) RoundProgram.of(job).step(2, offered.get(2)).bytes());
            assertThat(Arrays.copyOfRange(sent, 3 * word, 15 * word)).containsOnly(0);
          });
    }
  }

  @Test
  void aCloneWithDpSgdSendsNoSumsEvenIfACensusIsOffered() throws IOException {
    JobSpec job =
        JobChanges.clone(
                ReadJobs.submissionOf(job(LORA, false)),
                List.of(),
                Map.of(
                    "data.held-out-share",
                    "0.5",
                    "local.steps",
                    "1",
                    "local.batch-size",
                    "4",
                    "privacy",
                    "{protect: record, epsilon: 8, delta: 1.0e-5}"),
                edited -> Submission.of(edited.resolve(() -> 4).job()),
                any -> {})
            .job();
    assertThat(job.method().solvesHead()).isFalse();
    passes =
        (site, message) -> {
          if (message.hasTaskOffer()) {
            message.getTaskOfferBuilder().setStage(new Stage(Stage.Kind.CENSUS, 0, 1).toProto());
          }
          return true;
        };
    assertThat(play(job, 4)).startsWith("COMPLETED");
    assertThat(said)
        .filteredOn(Envelope::hasUploadOffer)
        .isNotEmpty()
        .allMatch(message ->
            message.getUploadOffer().getUpdate().getTotalBytes() == job.sizes().updateBytes());
  }

  @Test
  void aJobThatIsStoppedInASolveClaimsNoRoundAndNoLoss() throws IOException {
    submit(job(LORA, false), 4);
    reach(0, 4);
    var status = core.jobs().status();
    var ended = core.jobs().ended("job");
    var unused = core.jobs().stop("job");
    assertThat(play()).startsWith("STOPPED");
    assertThat(status.join().headExchange()).isEqualTo(4);
    assertThat(status.join().round()).isZero();
    assertThat(ended.join().rounds()).isZero();
    assertThat(ended.join().heldOutLossFinal()).isNull();
  }

  @Test
  void theLivePageFollowsTheExchanges() throws IOException {
    submit(job(LORA, false), 4);
    LiveSheet page = new LiveSheet(ledger, "job", material("a").root());
    for (int exchange = 2; exchange <= 3; exchange++) {
      reach(0, exchange);
      var views = core.jobs().list();
      var status = core.jobs().status();
      time.advance(0);
      assertThat(
              page.live(views.join().get(0), status.join(), views.join(), new TreeMap<>())
                  .toString())
          .contains("verified up to log entry " + (exchange - 1), "exchange " + exchange);
    }
  }

  @Test
  void simulatedDropoutsDoNotChangeTheHead() throws IOException {
    JobSpec job = job(HEAD_ONLY, false);
    assertThat(
            UnequalReviews.simulate(job, 0.1, directory.resolve("rough"), Optional.empty())
                .modelDigest())
        .isEqualTo(
            UnequalReviews.simulate(job, 0, directory.resolve("calm"), Optional.empty())
                .modelDigest());
  }

  @Test
  void aMaskedSolveHasAllSitesThoughTheCohortIsSmaller() throws IOException {
    withholdLosses();
    submit(
        UnequalReviews.job(directory, HEAD_ONLY, "privacy: {masked: true}, round: {cohort: 3}"), 4);
    assertCompletesAndReplays();
    assertThat(records().get(1).sites())
        .extracting(RoundRecord.Site::state)
        .containsOnly("folded")
        .hasSize(4);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "update: {encoding: int8}",
        "update: {encoding: top-k}",
        "server: {optimizer: adam, learning-rate: 0.01}"
      })
  void anEncodingOrAServerOptimizerMovesOnlyTheAdapters(String keys) throws IOException {
    withholdLosses();
    submit(UnequalReviews.job(directory, LORA, keys), 4);
    int first = reach(1, 0);
    float[] solved = headAfter(first - 1);
    reach(2, 0);
    startCoordinator();
    int last = reach(2, 1) - 1;

    assertThat(headAfter(last)).isEqualTo(solved);
    assertThat(models().subList(first - 1, last + 1)).hasSize(3).doesNotHaveDuplicates();
    assertCompletesAndReplays();
  }

  private float[] headAfter(int sequence) throws IOException {
    try (FloatFile weights =
        FloatFile.open(
            CoordinatorHome.job(directory, "job")
                .modelDirectory()
                .weightsFile(models().get(sequence)))) {
      return Exchanges.layer(row().spec()).read(weights).toArray();
    }
  }

  @Test
  @Tag("heavy")
  void theExchangesOfALargeHeadAreTheSameUnderMasksAndAfterARestart() throws IOException {
    withholdLosses();
    UnequalReviews.writeEncoder(directory, 256);
    List<List<String>> runs = new ArrayList<>();
    for (boolean masked : List.of(false, true)) {
      JobSpec job =
          JobFiles.read(
              Files.writeString(
                  directory.resolve("job.yaml"),
                  "{name: job-%s, rounds: 1, data: {classes: [x, y, z, %s]}, model: {from: tiny, %s}, %s}"
                      .formatted(
                          masked,
                          IntStream.range(0, 1200)
                              .mapToObj(n -> "c" + n)
                              .collect(Collectors.joining(", ")),
                          HEAD_ONLY,
                          masked ? "privacy: {masked: true}" : "")),
              () -> 4);
      assertThat(Exchanges.layer(job).shape().isLarge()).isTrue();
      offered.clear();
      submit(job, 4);
      if (masked) {
        reach(1, 3);
        startCoordinator();
      }
      reach(1, 5);
      runs.add(models());
      var unused = core.jobs().stop(job.name());
      assertThat(play()).startsWith("STOPPED");
    }

    assertThat(runs.get(1)).hasSize(5).doesNotHaveDuplicates().isEqualTo(runs.get(0));
    assertThat(
            LogReplay.replay(
                CoordinatorHome.job(directory, row().name()),
                ledger,
                row(),
                SpoolEncryption.NONE,
                directory.resolve("scratch")))
        .filteredOn(round -> round.outcome() == LogReplay.Round.Outcome.REPRODUCED)
        .hasSize(5);
  }
}
