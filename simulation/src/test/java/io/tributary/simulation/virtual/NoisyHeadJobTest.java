package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import com.google.protobuf.ByteString;
import io.tributary.client.config.Budgets;
import io.tributary.client.config.SiteBudget;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.home.SpendFile;
import io.tributary.client.privacy.NoisePlan;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.Kinds;
import io.tributary.common.head.NoisyUpload;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.ModelPrivacy;
import io.tributary.common.history.Origin;
import io.tributary.common.job.JobSpec;
import io.tributary.common.privacy.Accountant;
import io.tributary.common.program.JobNoise;
import io.tributary.common.program.NoisyHeadProgram;
import io.tributary.common.program.Stage;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.Sha256;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.EvaluationReport;
import io.tributary.common.wire.v1.JobStage;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.LogReplay;
import io.tributary.coordinator.store.SpoolEncryption;
import io.tributary.coordinator.views.JobHistories;
import io.tributary.training.TrainingEngine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The claims of docs/design/private-head.md. Expected epsilons and noises are those of
 * dp-accounting 0.7.0.
 */
@Tag("slow")
@Timeout(300)
class NoisyHeadJobTest extends VirtualFederation {
  private static final String SHARED = "masked: true, shared-noise: true";
  private final TrainingEngine engine = new TrainingEngine();
  private JobStage.Kind offered = JobStage.Kind.KIND_UNSPECIFIED;

  @AfterEach
  void closeEngine() {
    engine.close();
  }

  @Override
  LocalTrainer trainer(String site) {
    return new ModelTrainer(engine, UnequalReviews.data(directory, site, "xyz".repeat(50)));
  }

  private JobSpec job(String tuning, double epsilon, String more) throws IOException {
    return UnequalReviews.job(
        directory,
        tuning,
        "privacy: {protect: record, epsilon: %s, delta: 1.0e-5, %s}".formatted(epsilon, more));
  }

  private ModelPrivacy privacy() {
    // The tiny base is an export without a history.
    return new ModelHistory(
            Origin.SCRATCH,
            new JobHistories(ledger, directory).current(row()).orElseThrow().history().jobs())
        .privacy();
  }

  private void trust(String... sites) throws IOException {
    Path list =
        Files.write(
            directory.resolve("trusted"),
            Stream.of(sites)
                .map(site ->
                    site
                        + " "
                        + Sha256.hex(material(site).chain().get(0).getPublicKey().getEncoded()))
                .toList());
    policy = SitePolicy.builder().sharedNoise(true).trustedSites(list.toString()).build();
  }

  @ParameterizedTest
  @CsvSource({"8, 3.78, 12.16", "3, 8.86, 4.44", "1, 23.94, 1.46"})
  void theNoiseIsTheLeastThatKeepsTheEpsilon(double epsilon, double sigma, double withoutTrust)
      throws IOException {
    assertThat(NoisePlan.of(job("", epsilon, ""), "", 0.1, null).sums().ownSigma())
        .isEqualTo(sigma);
    assertThat(new JobNoise(job("", epsilon, SHARED)).epsilonWithoutTrust())
        .isEqualTo(withoutTrust);
  }

  @Test
  void throughKillsEachTaskOfHeadAndAdaptersHasOneAnswerAndOneCharge() throws IOException {
    policy = SitePolicy.builder().maxHours(1.0).build(); // so that exchanges are counted
    Set<List<Object>> killed = new HashSet<>();
    kills =
        (who, moment) ->
            Set.of(COORDINATOR, "d").contains(who)
                && moment != CrashMoment.JOB_SUBMITTED
                && killed.add(List.of(who, moment, offered == JobStage.Kind.KIND_GRADIENT));
    Map<String, Set<ByteString>> uploads = new HashMap<>();
    passes =
        (site, message) -> {
          if (message.hasTaskOffer()) {
            offered = message.getTaskOffer().getStage().getKind();
          } else if (message.hasUploadOffer()) {
            var offer = message.getUploadOffer();
            uploads
                .computeIfAbsent(site + offer.getKey().getRound(), any -> new HashSet<>())
                .add(offer.getUpdate().toByteString());
            assertThat(account(site).statement().runs().get(0).updates())
                .as("charged before it leaves")
                .isEqualTo(offer.getKey().getRound());
          }
          return true;
        };
    assertThat(play(job("tuning: {kind: lora}", 3, "masked: true"), 4)).startsWith("COMPLETED");
    assertThat(killed).hasSizeGreaterThan(20);
    assertThat(uploads.values()).hasSize(4 * 34).allMatch(sent -> sent.size() == 1);
    assertThat(account("d").statement().spent()).isBetween(2.98, 3.0);
    assertThat(
            LogReplay.replay(
                CoordinatorHome.job(directory, "job"),
                ledger,
                row(),
                SpoolEncryption.NONE,
                directory.resolve("scratch")))
        .hasSizeGreaterThan(32)
        .allMatch(round -> round.outcome() == LogReplay.Round.Outcome.REPRODUCED);
  }

  @Test
  void aLostSiteIsAwaitedOnceAndWithANewHomePaysForWhatItHadSent() throws IOException {
    submit(job("", 3, ""), 4);
    assertThat(time.runUntil(() -> ledger.models(row().runId()).size() > 8)).isTrue();
    clients.remove("d").stop();
    long lostAt = time.nowMillis();
    assertThat(time.runUntil(() -> ledger.models(row().runId()).size() > 20)).isTrue();
    assertThat(time.nowMillis() - lostAt).isLessThan(3 * row().spec().round().rejoinGraceMillis());
    Files.move(directory.resolve("d"), directory.resolve("lost"));
    start("d");
    assertThat(play()).startsWith("COMPLETED");
    SpendAccount.Entry run = account("d").statement().runs().get(0);
    assertThat(run.missingRounds()).isGreaterThanOrEqualTo(8);
    assertThat(run.updates()).isPositive();
    assertThat(run.epsilon()).isCloseTo(2.99756, within(1e-5));
  }

  @Test
  void anAcceptedRestoreChargesEveryLostExchange() throws IOException {
    SpendAccount account =
        SpendAccount.inMemory(new byte[32], new SiteBudget(100.0, 1e-5, false), clock);
    account.shown(
        new SpendFile.Lost("job.00000001", 32, 3, 32, NoisePlan.of(job("", 3, ""), "", 1, null)));
    assertThat(account.lostRuns()).hasSize(1);
    account.chargeLost();
    assertThat(account.lostRuns()).isEmpty();
    assertThat(account.statement().spent()).isCloseTo(2.99756, within(1e-5));
  }

  @Test
  void sharedNoiseHasBothEpsilonsInTheBudgetAndTheHistory() throws IOException {
    trust("a", "b", "c", "d");
    assertThat(play(job("", 3, SHARED), 4)).startsWith("COMPLETED");
    assertThat(account("a").statement().spent()).isCloseTo(2.99756, within(1e-5));
    assertThat(account("a").statement().spentWithoutTrust()).isCloseTo(4.43708, within(1e-5));
    assertThat(privacy().statement())
        .startsWith("private: epsilon 4.44")
        .contains("epsilon is 3.0", "a record is one row");
    assertThat(new NoisyHeadProgram(row().spec()).upload().form())
        .isEqualTo(NoisyUpload.Form.WHOLE);
  }

  @Test
  void noSumOfSharedNoiseOpensBelowTheQuorum() throws IOException {
    trust("a", "b", "c", "d");
    passes =
        (site, message) -> {
          if (message.hasOpenRequest()) {
            message.getOpenRequestBuilder().removeContributions(0).removeContributions(0);
          }
          return true;
        };
    assertThat(play(job("", 3, SHARED), 4)).doesNotStartWith("COMPLETED");
    assertThat(logged()).contains("the set has 2 updates");
    assertThat(said).allMatch(message -> message.getOpenAnswer().getPads().isEmpty());
  }

  @ParameterizedTest
  @CsvSource({
    "no policy, only with policy.shared-noise",
    "no list, needs this site's policy.trusted-sites",
    "a stranger, but 4 must be"
  })
  void aSiteSharesNoiseOnlyAmongThoseItTrusts(String fault, String refusal) throws IOException {
    if (fault.equals("a stranger")) {
      trust("a", "b", "c");
    } else {
      policy = SitePolicy.builder().sharedNoise(fault.equals("no list")).build();
    }
    submit(job("", 3, SHARED), 4);
    time.advance(60_000);
    assertThat(logged()).contains(refusal);
    assertThat(account("a").statement().runs()).allMatch(run -> run.updates() == 0);
  }

  @Test
  void aCoordinatorCannotTurnAnExchangeIntoTraining() throws IOException {
    passes =
        (site, message) -> {
          if (message.hasTaskOffer()) {
            message.getTaskOfferBuilder().setStage(new Stage(Stage.Kind.TUNING, 1, 0).toProto());
          }
          return true;
        };
    submit(job("tuning: {kind: lora}", 3, ""), 4);
    time.advance(60_000);
    assertThat(logged()).contains("the task is not step 1");
    assertThat(said).noneMatch(Envelope::hasUploadOffer);
  }

  @Test
  void aTrustedListThatIsTooShortSpendsNothing() throws IOException {
    trust("b");
    submit(job("", 3, SHARED), 4);
    time.advance(60_000);
    assertThat(logged()).contains("shared noise relies on 2 others");
    assertThat(account("a").statement().spent()).isZero();
  }

  private static JobSpec inFirstVersion(JobSpec job) {
    return job.withLocal(Kinds.with(job.local(), "head-version", 1));
  }

  @Test
  void aRunThatSharedNoiseInDigitsGoesOnWithWholeNoiseAndOnlyThoseSumsCostMore()
      throws IOException {
    trust("a", "b", "c", "d");
    submit(inFirstVersion(job("", 3, SHARED)), 4);
    assertThat(time.runUntil(() -> ledger.models(row().runId()).size() > 3)).isTrue();
    clients.remove("d").stop();
    SpendFile file = new SpendFile(directory.resolve("d"));
    Map<String, SpendFile.Plan> plans = new HashMap<>();
    List<SpendFile.Line> sent = new ArrayList<>();
    byte[] unusedSecret = file.read(sent::add, plans::put, lost -> {});
    SpendFile.Plan plan = plans.get(row().runId());
    assertThat(plan.sums().ownSigma()).isEqualTo(8.86);
    file.keep(
        row().runId(),
        Kinds.with(plan, "sums", Kinds.with(plan.sums(), "own-sigma", 8.86 / Math.sqrt(2))));
    // A Gaussian of sigma s costs a / 2s² at order a, and the sums in digits had half the variance.
    int inDigits =
        sent.stream().filter(line -> line.steps() != null).mapToInt(SpendFile.Line::steps).sum();
    int units = plan.sums().schedule().unitsIn(plan.length());
    double epsilon =
        Accountant.epsilon(order -> order * (units + inDigits) / (2 * 8.86 * 8.86), 1e-5);
    assertThat(epsilon).isBetween(3.05, 4.0);
    SpendAccount tooSmall =
        SpendAccount.open(
            directory.resolve("d"),
            Budgets.single(new SiteBudget(epsilon - 0.02, 1e-5, false)),
            clock);
    assertThatThrownBy(() -> tooSmall.check(row().runId(), 3, null))
        .hasMessageStartingWith("the rest of the job does not fit");
    SpendAccount.open(
            directory.resolve("d"), Budgets.single(new SiteBudget(4.0, 1e-5, false)), clock)
        .check(row().runId(), 3, null);
    start("d");

    assertThat(play()).startsWith("COMPLETED");
    assertThat(account("a").statement().spent()).isCloseTo(2.99756, within(1e-5));
    assertThat(account("d").statement().spent()).isCloseTo(epsilon, within(1e-6));
    assertThat(account("d").statement().spentWithoutTrust()).isNull();
    assertThat(privacy().statement()).startsWith("private: epsilon 4.44").doesNotContain("trust");
  }

  @Test
  void aHeadThatCanOnlyGuessLeavesItsWholeCostToTheLastScore() throws IOException {
    JobSpec job = job("", 3, "");
    assertThat(play(job, 4)).startsWith("COMPLETED");
    List<EvaluationReport> reports =
        said.stream()
            .filter(Envelope::hasEvaluationReport)
            .map(Envelope::getEvaluationReport)
            .toList();
    EvaluationReport first = reports.get(0);
    assertThat(first.getLossTotal() / first.getExampleCount())
        .isCloseTo(Math.log(job.data().classes().size()), within(1e-12));
    // Each of the three evaluations has two halves, of which two losses take one each.
    assertThat(reports.get(reports.size() - 1).getPrivacy().getScoreNoise())
        .isCloseTo(NoisePlan.of(job, "", 1, null).judgeSigma() * Math.sqrt(2.0 / 4), within(1e-9));
    assertThat(account("a").statement().spent()).isBetween(2.98, 3.0);
  }
}
