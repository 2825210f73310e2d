package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.client.config.SiteBudget;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.home.SpendFile;
import io.tributary.client.privacy.NoisePlan;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TrainingTask;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.Kinds;
import io.tributary.common.history.DpSgd;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.Origin;
import io.tributary.common.job.JobSpec;
import io.tributary.common.privacy.NoisySum;
import io.tributary.common.program.JobNoise;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.receipts.StatementBodies;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.FloatFile;
import io.tributary.common.store.Sha256;
import io.tributary.common.tensor.Layout;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.UploadOffer;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.views.JobHistories;
import io.tributary.training.ParameterUpdate;
import io.tributary.training.PrivateSteps;
import io.tributary.training.RecordModel;
import io.tributary.training.TrainingEngine;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The claims of docs/design/joint-steps.md. Expected epsilons and noises are those of dp-accounting
 * 0.7.0. Every record's gradient points along the first value, so that one counts the sample, and
 * the others are pure noise.
 */
@Tag("slow")
@Timeout(300)
class JointStepsJobTest extends VirtualFederation {
  private static final String SHARED = "masked: true, shared-noise: true";
  private static final String SIX_STEPS =
      "rounds: 6, round: {cohort: 4, quorum: 3}, local: {sample-rate: 0.5, learning-rate: 0.01}";
  private static final double SIGMA_OF_SIX = 1.1;

  /** A budget is charged the greater cost of the steps and the evaluations, at each order. */
  private static final double SPENT_BY_SIX = 8.22592;

  private static final Map<String, Integer> SIZES =
      Map.of("a", 1_000, "b", 300, "c", 80, "d", 40, "e", 40);
  private final TrainingEngine engine = new TrainingEngine();

  @AfterEach
  void closeEngine() {
    engine.close();
  }

  private static final class Counting implements RecordModel {
    private final Layout layout;
    private final float[] parameters;

    Counting(Layout layout, float[] parameters) {
      this.layout = layout;
      this.parameters = parameters;
    }

    @Override
    public Layout layout() {
      return layout;
    }

    @Override
    public float[] parameters() {
      return parameters;
    }

    @Override
    public void addGradient(int row, RandomGenerator random, NoisySum sum) {
      float[] gradient = new float[parameters.length];
      gradient[(int) layout.trainableTensors().get(0).offset()] = 1e6f;
      sum.addRecord(layout, gradient);
    }

    @Override
    public double loss(int row, RandomGenerator random) {
      return 1;
    }
  }

  @Override
  LocalTrainer trainer(String site) {
    ModelTrainer real =
        new ModelTrainer(engine, UnequalReviews.texts(directory, site, SIZES.get(site)));
    return new LocalTrainer() {
      @Override
      public LocalPlan plan(JobSpec job) {
        return real.plan(job);
      }

      @Override
      public LocalUpdate train(TrainingTask task, TaskControl control) {
        throw new AssertionError("a private job trains record by record");
      }

      @Override
      public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
        throw new AssertionError("a private job evaluates record by record");
      }

      @Override
      public PrivateData records(JobSpec job) {
        PrivateData own = real.records(job);
        return new PrivateData(
            own.records(),
            List.of(),
            List::of,
            (weights, work) ->
                work.accept(new Counting(job.modelConfig().layout(), weights.clone())));
      }
    };
  }

  private JobSpec job(double epsilon, String privacy, String keys) throws IOException {
    UnequalReviews.writeDecoder(directory);
    return JobFiles.read(
        Files.writeString(
            directory.resolve("job.yaml"),
            "{name: job, model: {from: writer, tuning: {rank: 16}}, privacy: {protect: record, epsilon: %s, delta: 1.0e-5, %s}, %s}"
                .formatted(epsilon, privacy, keys)),
        () -> 4);
  }

  private void trustAll() throws IOException {
    Path list =
        Files.write(
            directory.resolve("trusted"),
            SITES.stream()
                .map(site ->
                    site
                        + " "
                        + Sha256.hex(material(site).chain().get(0).getPublicKey().getEncoded()))
                .toList());
    policy = SitePolicy.builder().sharedNoise(true).trustedSites(list.toString()).build();
  }

  private float[] stored(Digest digest, String suffix) throws IOException {
    return FloatFile.values(
        ByteBuffer.wrap(
            Files.readAllBytes(
                CoordinatorHome.job(directory, "job").models().resolve(digest.hex() + suffix))));
  }

  private LogEntry entry(int round) throws StatementException {
    assertThat(time.runUntil(() -> !ledger.log(row().runId(), round, 1).isEmpty())).isTrue();
    return StatementBodies.entry(ledger.log(row().runId(), round, 1).get(0).getBody());
  }

  private float[] means = new float[0];

  /** Plays a round, and reads its opened totals from the change of AdamW's means, in records. */
  private double[] totalsOf(int round) throws Exception {
    int count = row().spec().updateLayout().trainableCount();
    float[] before = Arrays.copyOf(means, count);
    means = stored(entry(round).optimizerState().orElseThrow(), ".state");
    return IntStream.range(0, count)
        .mapToDouble(i -> (means[i] - 0.9 * before[i]) / 0.1 / NoisySum.scale(count))
        .toArray();
  }

  /** Allows five standard errors, and the hundredth that covers the rounding. */
  private static void assertNoise(double[] totals, double expected) {
    double found =
        Math.sqrt(
            Arrays.stream(totals).skip(1).map(value -> value * value).average().orElseThrow());
    assertThat(totals.length).isGreaterThan(2_000);
    assertThat(found / expected)
        .isCloseTo(1.005, within(0.005 + 5 / Math.sqrt(2.0 * totals.length)));
  }

  @ParameterizedTest
  @CsvSource({
    "8, 0.26, 40, 6, 1.38, 35.08",
    "3, 0.26, 40, 6, 2.75, 9.28",
    "1, 0.05, 200, 3, 3.08, 1.54",
    "8, 1, 40, 10, 4.04, 32.19"
  })
  void theNoiseIsTheLeastThatKeepsTheEpsilon(
      double epsilon, double rate, int rounds, int quorum, double sigma, double withoutTrust)
      throws IOException {
    JobSpec job =
        job(
            epsilon,
            SHARED,
            "rounds: %d, local: {sample-rate: %s}, round: {cohort: 10, quorum: %d}"
                .formatted(rounds, rate, quorum));
    SpendFile.Plan plan = NoisePlan.of(job, "", rate, null);
    assertThat(plan.sigma()).isEqualTo(sigma);
    assertThat(plan.ownSigma()).isCloseTo(sigma / Math.sqrt(quorum - 1), within(1e-12));
    assertThat(new JobNoise(job).epsilonWithoutTrust()).isEqualTo(withoutTrust);
  }

  @Test
  void aSiteWithAStricterBudgetAddsTheDifferenceItself() throws IOException {
    SpendFile.Plan plan =
        NoisePlan.of(job(8, SHARED, SIX_STEPS), "", 0.5, new SiteBudget(8.0, 1e-8, false));
    assertThat(plan.sigma()).isGreaterThan(SIGMA_OF_SIX);
    assertThat(Math.hypot(plan.ownSigma(), SIGMA_OF_SIX / Math.sqrt(2)))
        .isCloseTo(plan.sigma(), within(1e-12));
  }

  @Test
  void theTotalsHaveTheSharedNoiseAlsoWhileASiteIsLostAndAfterIt() throws Exception {
    trustAll();
    submit(job(8, SHARED, SIX_STEPS), 4);
    double share = SIGMA_OF_SIX / Math.sqrt(2);
    for (int round = 1; round <= 6; round++) {
      assertNoise(totalsOf(round), share * Math.sqrt(entry(round).folded().size()));
      if (round == 1) {
        clients.remove("d").stop();
      } else if (round == 4) {
        start("d");
      }
    }
    assertThat(play()).startsWith("COMPLETED");
    assertThat(List.of(entry(1), entry(3), entry(6)))
        .extracting(each -> each.folded().size())
        .containsExactly(4, 3, 4);
    assertThat(account("a").statement().spent()).isCloseTo(SPENT_BY_SIX, within(1e-5));
    assertThat(account("a").statement().spentWithoutTrust()).isCloseTo(13.82748, within(1e-5));
    assertThat(
            new ModelHistory(
                    Origin.SCRATCH,
                    new JobHistories(ledger, directory)
                        .current(row())
                        .orElseThrow()
                        .history()
                        .jobs())
                .privacy()
                .statement())
        .startsWith("private: epsilon 13.83")
        .contains("epsilon is 8.0");
    assertThat(DpSgd.of(row().spec()).epsilonLeftAfter(1)).as("after a restore").isZero();
  }

  @Test
  void everySiteSamplesAtTheJobsRateAndTellsOnlyItsNumberOfRecords() throws Exception {
    submit(job(8, "", SIX_STEPS), 4);
    double drawn = 0;
    for (int round = 1; round <= 6; round++) {
      double[] totals = totalsOf(round);
      assertNoise(totals, SIGMA_OF_SIX * 2);
      drawn += totals[0];
    }
    List<UploadOffer> offers =
        said.stream().filter(Envelope::hasUploadOffer).map(Envelope::getUploadOffer).toList();
    double chances = offers.stream().mapToDouble(offer -> (double) offer.getWeight()).sum();
    assertThat(drawn)
        .isCloseTo(
            chances / 2, within(5 * Math.sqrt(chances / 4 + 24 * SIGMA_OF_SIX * SIGMA_OF_SIX)));
    assertThat(offers).hasSize(24).allMatch(offer -> offer.getMetricsCount() == 0);
    assertThat(offers.stream().map(UploadOffer::getWeight).distinct()).hasSizeLessThanOrEqualTo(4);
  }

  @Test
  void progressDoesNotDependOnTheSample() throws IOException {
    JobSpec job = job(8, "", SIX_STEPS);
    Layout layout = job.modelConfig().layout();
    List<Long> reported = new ArrayList<>();
    int[][] records =
        IntStream.range(0, 200).mapToObj(row -> new int[] {row}).toArray(int[][]::new);
    long[] unused =
        new PrivateSteps(
                job,
                new Counting(layout, new float[layout.parameterCount()]),
                records,
                (row, failure) -> {})
            .gradientSum(0.5, 1, reported::add);
    assertThat(reported).containsExactly(64L, 128L, 192L, 200L);
  }

  @Test
  void theCoordinatorStepsAsASitesAdamWWouldOnTheSameGradients() throws Exception {
    submit(job(8, "", SIX_STEPS), 4);
    JobSpec job = row().spec();
    Layout layout = job.modelConfig().layout();
    float[] weights = stored(entry(0).resultDigest(), ".f32");
    ParameterUpdate adamW =
        new ParameterUpdate(
            layout,
            Kinds.with(job.local(), "gradient-clipping-norm", Double.MAX_VALUE),
            0.01,
            weights.clone());
    for (int round = 1; round <= 6; round++) {
      double[] totals = totalsOf(round);
      float[] gradient = new float[totals.length];
      for (int i = 0; i < gradient.length; i++) {
        gradient[i] = (float) totals[i];
      }
      adamW.apply(weights, layout.withTrainableValues(new float[weights.length], gradient));
      assertThat(stored(entry(round).resultDigest(), ".f32"))
          .containsExactly(weights, within(1e-5f));
    }
  }

  @Test
  void throughKillsEachStepWithSharedNoiseHasOneAnswerAndOneCharge() throws IOException {
    trustAll();
    Set<Object> scored = new HashSet<>();
    passes =
        (site, message) -> {
          if (site.equals("d") && message.hasEvaluationReport()) {
            scored.add(message.getEvaluationReport().getKey().getRound());
          }
          return true;
        };
    Set<List<Object>> killed = new HashSet<>();
    kills =
        (who, moment) ->
            Set.of(COORDINATOR, "d").contains(who)
                && moment != CrashMoment.JOB_SUBMITTED
                && killed.add(List.of(who, moment));
    assertThat(play(job(8, SHARED, SIX_STEPS.replace("quorum: 3", "quorum: 4")), 4))
        .startsWith("COMPLETED");
    assertThat(killed).hasSizeGreaterThan(10);
    assertThat(
            said.stream()
                .filter(Envelope::hasUploadOffer)
                .map(message -> message.getUploadOffer().getUpdate())
                .distinct())
        .hasSize(24);
    SpendAccount.Entry charged = account("d").statement().runs().get(0);
    assertThat(charged.updates()).isEqualTo(6);
    assertThat(charged.evaluations()).isEqualTo(scored.size());
    // A small site's secret draw may leave it no validation record, and so no score to pay for.
    assertThat(account("d").statement().spent())
        .isCloseTo(scored.isEmpty() ? 7.94219 : SPENT_BY_SIX, within(1e-5));
  }

  @Test
  void aSiteWithANewHomePaysForTheStepsThatItHadSent() throws Exception {
    submit(job(8, "", SIX_STEPS), 4);
    LogEntry unused = entry(2);
    clients.remove("d").stop();
    Files.move(directory.resolve("d"), directory.resolve("lost"));
    start("d");
    assertThat(play()).startsWith("COMPLETED");
    assertThat(account("d").statement().runs().get(0).missingRounds()).isEqualTo(2);
  }

  @Test
  void noSumOfSharedNoiseOpensBelowTheQuorum() throws IOException {
    trustAll();
    passes =
        (site, message) -> {
          if (message.hasOpenRequest()) {
            message.getOpenRequestBuilder().removeContributions(0).removeContributions(0);
          }
          return true;
        };
    assertThat(play(job(8, SHARED, SIX_STEPS), 4)).doesNotStartWith("COMPLETED");
    assertThat(logged()).contains("the set has 2 updates");
  }

  @Test
  void aSiteSharesNoNoiseWithoutItsPolicy() throws IOException {
    submit(job(8, SHARED, SIX_STEPS), 4);
    time.advance(60_000);
    assertThat(logged()).contains("only with policy.shared-noise");
    assertThat(account("a").statement().spent()).isZero();
  }
}
