package io.tributary.client.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.Unpooled;
import io.tributary.client.analysis.ReleaseGate;
import io.tributary.client.config.Budgets;
import io.tributary.client.config.SiteBudget;
import io.tributary.client.config.SiteDatasets;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.config.SiteSetup;
import io.tributary.client.config.SiteTraining;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Records;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.home.ModelDownload;
import io.tributary.client.home.SiteHome;
import io.tributary.client.home.SpendFile;
import io.tributary.client.privacy.NoisePlan;
import io.tributary.client.storage.HomeStorage;
import io.tributary.client.storage.MemoryStorage;
import io.tributary.client.task.ClientTraining;
import io.tributary.client.task.SiteClasses;
import io.tributary.client.task.TaskAdmission;
import io.tributary.client.terms.ReadyUpdate;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireLimits;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A client's admission, training, outbox and spend file, asked as a lying coordinator could. */
class PrivacyAccountTest {
  private static final SiteName SITE = new SiteName("north");
  private static final String RUN = "patients.00000001";
  private static final String OTHER = "patients.00000002";
  @TempDir Path home;
  private final LocalTrainer trainer =
      new ModelTrainer(SiteData.read(DataSource.of("../examples/patients/north.csv"), null));
  private SiteBudget budget = new SiteBudget(4.0, 1e-6, false);
  private Clock clock = Clock.systemUTC();
  private CrashPoint crash = CrashPoint.NONE;
  private JobSpec job;
  private HomeStorage storage;

  @BeforeEach
  void prepare() throws IOException {
    job =
        JobSpec.fromYaml(
            Files.readString(Path.of("../examples/patients/job.yaml"))
                    .replace("rounds: 15", "rounds: 4")
                + "privacy: {protect: record, epsilon: 3, delta: 1.0e-5}");
    start();
  }

  private Optional<ReadyUpdate> start() {
    storage =
        new HomeStorage(
            SiteHome.open(home), SITE, WireLimits.DEFAULT, null, clock, Budgets.single(budget));
    return storage.restore();
  }

  private Object ask(TaskId task, int model, long held) throws IOException {
    byte[] bytes = TestJobs.bytes(InitialWeights.create(job.modelConfig().layout(), 1));
    bytes[0] = (byte) model;
    Manifest manifest = Manifest.of(ByteBuffer.wrap(bytes), 1 << 16);
    SiteSetup setup =
        new SiteSetup(
            SITE,
            SitePolicy.DEFAULT,
            SiteTraining.AS_THE_JOB_SAYS,
            null,
            WireLimits.DEFAULT,
            null,
            false,
            0,
            budget);
    TaskOrder order =
        new TaskAdmission(
                setup,
                SiteDatasets.single(setup.policy()),
                trainer,
                config -> SiteTrainers.need(trainer, config),
                any -> Optional.empty(),
                storage,
                ReleaseGate.NONE,
                Clock.systemUTC())
            .admit(task, job.toJson(), manifest, held);
    ModelDownload download = new MemoryStorage(null).receive(manifest, false, () -> {});
    download.accept(0, Unpooled.wrappedBuffer(bytes));
    TaskControl control =
        new TaskControl() {
          @Override
          public void progress(long done, long total) {}

          @Override
          public void checkNotCancelled() {}
        };
    ClientTraining training =
        new ClientTraining(
            SITE,
            trainer,
            storage,
            crash,
            SiteDatasets.single(SitePolicy.DEFAULT),
            ReleaseGate.NONE,
            new SiteClasses(any -> Optional.empty()));
    return task.kind() == TaskId.Kind.TRAIN
        ? training.train(order, download, control)
        : training.evaluate(order, download, control);
  }

  private ReadyUpdate train(String run, int round, int attempt) throws IOException {
    return (ReadyUpdate) ask(new TaskId(run, round, attempt, TaskId.Kind.TRAIN), round, 0);
  }

  private Object judge(int model) throws IOException {
    return ask(new TaskId(RUN, 0, 1, TaskId.Kind.EVALUATE), model, 0);
  }

  private List<String> lines() throws IOException {
    return Files.readAllLines(home.resolve("privacy/spend"));
  }

  @Test
  void aRoundIsTrainedAndChargedOnceWhateverIsAsked() throws IOException {
    ReadyUpdate first = train(RUN, 1, 1);
    assertThat(lines().get(0))
        .matches(
            "\\{\"at\":\"[^\"]+\",\"kind\":\"train\",\"previous\":\"0{64}\",\"rate\":0[.\\d]+,\"round\":1,\"run\":\""
                + RUN
                + "\",\"sigma\":[.\\d]+,\"steps\":20,\"update\":\""
                + first.manifest().digest().hex()
                + "\"}");
    assertThat(first.metrics()).isEmpty();
    storage.erase(first); // withdrawn
    storage.tidy(SITE, false, null);
    assertThat(train(RUN, 1, 2).manifest()).isEqualTo(first.manifest());
    assertThat(start().orElseThrow().task().attempt()).isEqualTo(2);
    assertThatThrownBy(() -> ask(first.task(), 77, 0))
        .hasMessageContaining("never trains a private round twice");
    job = Kinds.with(job, "seed", 9L);
    assertThatThrownBy(() -> train(RUN, 2, 1)).hasMessageContaining("another job");
    assertThat(lines()).hasSize(1);
  }

  @Test
  void aWholeRunSpendsItsEpsilonAndNoMore() throws IOException {
    budget = new SiteBudget(50.0, 1e-5, false);
    start();
    job =
        job.withUpdate(
            new UpdateRules(
                0.001, null, null)); // a refusal for a long update would be a free answer
    for (int round = 1; round <= 4; round++) {
      train(RUN, round, 1);
    }
    assertThat(storage.account(SITE).statement().spent()).isBetween(2.98, 3.0);
    Object first = judge(0);
    for (int model = 1; model <= 4; model++) {
      judge(model);
    }
    start();
    assertThat(judge(0)).isEqualTo(first);
    assertThatThrownBy(() -> judge(5)).hasMessageContaining("rounds + 1");
    assertThat(lines()).hasSize(9);
    assertThat(storage.account(SITE).statement().spent()).isBetween(2.98, 3.0);
  }

  @Test
  void aRunUnderWayCountsWholeAndPartialTakesWhatIsLeft() throws IOException {
    train(RUN, 1, 1);
    start();
    assertThatThrownBy(() -> train(OTHER, 1, 1))
        .hasMessageMatching(".*would be spent in round [12] of 4.*");
    budget = new SiteBudget(4.5, 1e-6, true);
    start();
    train(OTHER, 1, 1);
    assertThatThrownBy(
            () -> {
              for (int round = 2; round <= 4; round++) {
                train(OTHER, round, 1);
              }
            })
        .hasMessageContaining("budget is spent");
    assertThat(storage.account(SITE).statement().withRunsUnderWay()).isBetween(4.0, 4.5);
    storage.account(SITE).ended(RUN);
    storage.tidy(SITE, false, null);
    assertThat(home.resolve("outbox/" + RUN)).doesNotExist();
    train(OTHER, 4, 1);
    job = Kinds.with(job, "privacy", null);
    assertThatThrownBy(() -> judge(0)).hasMessageContaining("requires differential privacy");
  }

  @Test
  void aPreparedUpdateCountsExactlyIfItsLineIsWhole() throws IOException {
    byte[] head = Files.readAllBytes(home.resolve("privacy/head"));
    crash =
        moment -> {
          if (moment == CrashMoment.SPEND_RECORDED) {
            throw new IllegalStateException("killed");
          }
        };
    assertThatThrownBy(() -> train(RUN, 1, 1)).hasMessage("killed");
    Files.write(home.resolve("privacy/head"), head);
    Files.writeString(home.resolve("privacy/spend"), lines().get(0).substring(0, 90));
    assertThat(start()).isEmpty();
    assertThat(home.resolve("outbox/" + RUN)).isEmptyDirectory();
    assertThatThrownBy(() -> train(RUN, 1, 1)).hasMessage("killed");
    assertThat(home.resolve("outbox/" + RUN + "/entry")).doesNotExist();
    assertThat(lines())
        .singleElement()
        .asString()
        .contains(start().orElseThrow().manifest().digest().hex());
  }

  @Test
  @Tag("slow")
  void anyFlippedBitOrLostFileStopsTheStartAndNothingIsDeleted() throws IOException {
    judge(0);
    train(RUN, 1, 1);
    for (String name : List.of("spend", "split", "head", "runs/" + RUN + ".json")) {
      Path file = home.resolve("privacy/" + name);
      byte[] sound = Files.readAllBytes(file);
      for (int i = sound.length - 1; i >= 0; i -= 3) {
        byte[] damaged = sound.clone();
        damaged[i] ^= (byte) (1 << (i % 8));
        Files.write(file, damaged);
        assertThatThrownBy(this::start, "%s byte %d", name, i)
            .isInstanceOfSatisfying(
                UserErrorException.class, e -> assertThat(e.kind().exitCode()).isEqualTo(3));
        assertThat(file).hasBinaryContent(damaged);
      }
      Files.delete(file);
      assertThatThrownBy(this::start).hasMessageContaining(name + " is missing");
      Files.write(file, sound);
    }
    assertThat(start()).isPresent();
  }

  @Test
  void aRestoredHomeIsChargedAtMostOnceForEachEarlierRound() throws IOException {
    train(RUN, 1, 1);
    ask(new TaskId(RUN, 4, 1, TaskId.Kind.TRAIN), 4, 1_000);
    assertThat(lines())
        .hasSize(3)
        .element(1)
        .asString()
        .contains("\"judge-sigma\":", "\"kind\":\"missing\"", "\"rounds\":2");
  }

  @Test
  void aClockThatJumpsReleasesAndDeletesNothingButSilenceEndsARun() throws IOException {
    AtomicLong days = new AtomicLong();
    clock =
        ((InstantSource) () -> Instant.now().plus(Duration.ofDays(days.get())))
            .withZone(ZoneOffset.UTC);
    start();
    train(RUN, 1, 1);
    days.set(40);
    assertThatThrownBy(() -> train(RUN, 2, 1)).hasMessageContaining("clock has jumped");
    storage.tidy(SITE, false, null);
    days.set(-2);
    assertThatThrownBy(() -> train(RUN, 2, 1)).hasMessageContaining("clock has jumped");
    assertThat(start()).isPresent();
    days.set(40);
    start();
    storage.tidy(SITE, false, null);
    assertThat(home.resolve("outbox")).isEmptyDirectory();
  }

  @Test
  void aRunThatIsStillWantedKeepsItsUpdateAndItsReservationForMonths() throws IOException {
    start();
    train(RUN, 1, 1);
    for (int days = 20; days < 100; days += 20) {
      clock = Clock.offset(Clock.systemUTC(), Duration.ofDays(days));
      assertThat(start()).isPresent();
      storage.account(SITE).stillWanted(RUN);
      storage.tidy(SITE, false, null);
    }
    assertThat(storage.account(SITE).statement().runs().get(0).underWay()).isTrue();
  }

  @Test
  void onlyAnOlderHomeGetsASpendFile() throws IOException {
    ScratchDirectory.deleteTree(home.resolve("privacy"));
    assertThatThrownBy(this::start).hasMessageContaining("spend is missing");
    Files.delete(home.resolve("layout"));
    assertThatThrownBy(this::start).hasMessageContaining("spend is missing");
    Files.writeString(home.resolve("layout"), "tributary-site-2\n");
    start();
    assertThat(home.resolve("layout")).hasContent("tributary-site-8");
  }

  @Test
  void deltaMustBeBelowOneRecordsShare() {
    JobSpec lax =
        Kinds.with(job, "privacy", new PrivacyRules(PrivacyRules.Protect.RECORD, 1.0, 1e-3));
    assertThatThrownBy(() ->
            storage
                .account(SITE)
                .terms(
                    lax,
                    () ->
                        new PrivateData(
                            new Records(new long[1_000], false), List.of(), null, null)))
        .hasMessageContaining("below 1 / 1000");
  }

  @ParameterizedTest
  @CsvSource({"3, 1e-5", "3, 1e-6", "0.5, 1e-5", "8, 1e-5"})
  void aBudgetAdmitsAWholeJobOfItsOwnEpsilonAndNoSecond(double epsilon, double delta)
      throws IOException {
    budget = new SiteBudget(epsilon, delta, false);
    job = Kinds.with(job, "privacy", Kinds.with(job.privacy(), "epsilon", epsilon));
    start();
    judge(0);
    for (int round = 1; round <= 4; round++) {
      train(RUN, round, 1);
      judge(round);
    }
    assertThat(storage.account(SITE).statement().spent()).isBetween(0.95 * epsilon, epsilon);
    assertThatThrownBy(() -> train(OTHER, 1, 1)).hasMessageContaining("would be spent");
  }

  @Test
  void aSiteRestoredWithinARunIsChargedAndFinishesWithinTheJobsEpsilon() throws IOException {
    budget = new SiteBudget(3.0, 1e-5, false);
    start();
    judge(0);
    train(RUN, 1, 1);
    judge(1);
    storage.account(SITE).shown(new SpendFile.Lost(RUN, 3, 4, 3, NoisePlan.of(job, "", 1, budget)));
    start();
    assertThatThrownBy(() -> train(RUN, 4, 1)).hasMessageContaining("accept-restore");
    storage.account(SITE).chargeLost();
    train(RUN, 4, 1);
    judge(4);
    assertThat(storage.account(SITE).statement().spent()).isBetween(2.95, 3.0);
  }
}
