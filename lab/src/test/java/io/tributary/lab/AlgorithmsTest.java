package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.certs.CertificateAuthority;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.training.ParameterUpdate;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Every algorithm on numbers that were worked out by hand from its paper, from deployed clients to
 * the model, over mutual TLS. North's loss is (w − 4)², south's (w + 4)² / 2; their mean is least
 * at 4/3. Each does two steps at rate 1/4. From 0 north goes to 2 and 3, south to −1 and −1.75; in
 * general north goes 3/4 of the way to its optimum, and south 7/16.
 */
@Timeout(120)
@Tag("slow")
class AlgorithmsTest {
  @SuppressWarnings("InlineFormatString")
  private static final String JOB =
      """
      name: job-%d
      rounds: %d
      model: {preset: linear-regression}
      data: {features: [{name: x, range: [0, 1]}], label: {name: y, range: [0, 1]}}
      local: {optimizer: sgd, learning-rate: 0.25, steps: 2, weight-decay: 0, gradient-clipping-norm: none}
      round: {cohort: 2}
      """;

  private static final Valley NORTH = new Valley(2, 4, 1, 2);
  private static final Valley SOUTH = new Valley(1, -4, 3, 1);
  private static final List<ClientAgent> CLIENTS = new ArrayList<>();

  @TempDir static Path home;
  private static CoordinatorServer coordinator;
  private static int jobs;

  /** The loss is slope/2 · (w − optimum)² of the weight; of the bias too where a test says so. */
  private static final class Valley implements LocalTrainer {
    private final float slope;
    private final float optimum;
    private final LocalPlan ofEpochs;
    private final List<float[]> evaluated = new CopyOnWriteArrayList<>();
    private volatile float ofBias;
    private volatile BiConsumer<TrainingTask, TaskControl> before;

    Valley(float slope, float optimum, int examples, int stepsOfAnEpoch) {
      this.slope = slope;
      this.optimum = optimum;
      this.ofEpochs = new LocalPlan(examples, stepsOfAnEpoch, 1);
    }

    @Override
    public LocalPlan plan(JobSpec job) {
      return job.local().epochs() == null ? new LocalPlan(1, job.local().steps(), 1) : ofEpochs;
    }

    @Override
    public LocalUpdate train(TrainingTask task, TaskControl control) {
      before.accept(task, control);
      Layout layout = task.job().modelConfig().layout();
      float[] w = task.weights().clone();
      ParameterUpdate update =
          new ParameterUpdate(layout, task.job().local(), task.learningRate(), task.weights())
              .correctedBy(task.correction());
      long steps = plan(task.job()).steps();
      double loss = 0;
      for (long step = 0; step < steps; step++) {
        loss += slope / 2 * (w[0] - optimum) * (w[0] - optimum) / steps;
        update.apply(w, new float[] {slope * (w[0] - optimum), ofBias * slope * (w[1] - optimum)});
      }
      return new LocalUpdate(
          layout.trainableDelta(task.weights(), w), 1, Map.of("training-loss", loss));
    }

    @Override
    public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
      evaluated.add(task.weights());
      return new LocalEvaluation(1, 1);
    }

    float[] lastEvaluated() {
      return evaluated.get(evaluated.size() - 1);
    }
  }

  @BeforeAll
  static void start() throws Exception {
    CertificateAuthority authority = CertificateAuthority.local(home.resolve("certs"));
    coordinator =
        CoordinatorServer.start(
            CoordinatorConfig.local(home.resolve("certs"), home.resolve("coordinator")));
    for (Valley valley : List.of(NORTH, SOUTH)) {
      SiteName site = new SiteName(valley == NORTH ? "north" : "south");
      var unused = authority.issueSite(site, false);
      ClientAgent client =
          ClientAgent.open(
              SiteConfig.local(
                  coordinator.port(), authority.siteDirectory(site), home.resolve(site.value())),
              AgentOptions.with(any -> valley));
      CLIENTS.add(client);
      client.start();
    }
  }

  @AfterAll
  static void stop() {
    CLIENTS.forEach(ClientAgent::close);
    coordinator.close();
  }

  @BeforeEach
  void reset() {
    for (Valley valley : List.of(NORTH, SOUTH)) {
      valley.ofBias = 0;
      valley.before = (task, control) -> {};
    }
  }

  /** The final model of the job with one more line, and with each of some texts replaced. */
  private static float[] model(int rounds, String line, String... oldAndNew) {
    String job = JOB.formatted(++jobs, rounds) + line;
    for (int i = 0; i < oldAndNew.length; i += 2) {
      job = job.replace(oldAndNew[i], oldAndNew[i + 1]);
    }
    JobSummary end = coordinator.run(JobSpec.fromYaml(job)).orTimeout(100, TimeUnit.SECONDS).join();
    assertThat(end.outcome()).as(end.reason()).isEqualTo("completed");
    ModelDirectory model = new ModelDirectory(Path.of(end.modelDirectory()));
    return model.weights(model.description());
  }

  @Test
  void fedAvgDriftsToAnotherPointThanTheOptimum() {
    assertThat(model(2, "")[0]).isEqualTo(0.87890625f);
    assertThat(model(14, "")[0]).isCloseTo(20 / 19f, within(1e-4f));
  }

  /**
   * After round 1, w = 0.625 and the variates are −6 and 3.5; their sum is shared by four sites.
   */
  @Test
  void scaffoldMovesItsVariatesAsOptionTwoSays() {
    assertThat(model(3, "algorithm: {name: scaffold, sites: 4}")[0]).isEqualTo(1891 / 2048f);
  }

  @Test
  void scaffoldFindsTheOptimum() {
    assertThat(model(14, "algorithm: {name: scaffold, sites: 2}")[0])
        .isCloseTo(4 / 3f, within(1e-4f));
  }

  /** Updates of 2 and −1.25 give v = 0.375 and w = 0.75; then 0.625 and −0.703125. */
  @Test
  void fedDynAddsWhatItRemembersAtBothEnds() {
    assertThat(model(2, "algorithm: {name: feddyn, alpha: 2, sites: 2}")[0]).isEqualTo(1.046875f);
  }

  /** One example goes 3 in two steps, three go −1 in one: 1.25 · (1.5 − 3) / 4. FedAvg gives 0. */
  @Test
  void fedNovaDividesEachUpdateByItsSteps() {
    assertThat(model(1, "algorithm: {name: fednova}", "steps: 2", "epochs: 1")[0])
        .isEqualTo(-0.46875f);
  }

  /** With μ = 2 north goes 2, and its two steps count for 1.5: 1.25 · (2 / 1.5 − 3) / 4. */
  @Test
  void fedNovaCountsStepsUnderAProximalTermForLess() {
    assertThat(model(1, "algorithm: {name: fednova}", "steps: 2", "epochs: 1, proximal-mu: 2")[0])
        .isCloseTo(-25 / 48f, within(1e-6f));
  }

  /** Losses 16 and 8, L = 4: (16 · 3 − 8 · 1.75) / (16 + 4 · 3² + 8 + 4 · 1.75²). */
  @Test
  void qFedAvgHearsTheSiteWithTheHigherLossMore() {
    assertThat(model(1, "algorithm: {name: q-fedavg, q: 1}")[0])
        .isCloseTo(34 / 72.25f, within(1e-6f));
  }

  /** The own models go to 2 and −1.25, and then, drawn towards 0.625, on. */
  @Test
  void dittoLeavesTheCommonModelToFedAvgAndEvaluatesEachSitesOwn() {
    assertThat(model(2, "algorithm: {name: ditto, lambda: 2}")[0]).isEqualTo(0.87890625f);
    assertThat(NORTH.lastEvaluated()[0]).isEqualTo(2.3125f);
    assertThat(SOUTH.lastEvaluated()[0]).isEqualTo(-0.9375f);
  }

  @Test
  void aPersonalTensorGoesOnAtItsSiteAndNeverReachesTheCommonModel() {
    NORTH.ofBias = 1;
    SOUTH.ofBias = 1;

    assertThat(model(2, "", "linear-regression", "linear-regression, personal: ['*bias']"))
        .containsExactly(0.87890625f, 0);
    assertThat(NORTH.lastEvaluated()).containsExactly(0.87890625f, 3.75f);
    assertThat(SOUTH.lastEvaluated()).containsExactly(0.87890625f, -2.734375f);
  }

  /**
   * Both values move alike, so round 1 sends the first. Round 2 sends the second: what was left of
   * it, and as much again.
   */
  @Test
  void whatTopKLeavesOverIsSentLater() {
    NORTH.ofBias = 1;
    SOUTH.ofBias = 1;

    assertThat(model(2, "update: {encoding: top-k, kept-share: 0.5}"))
        .containsExactly(0.625f, 1.25f);
  }

  /** North alone makes rounds 1 and 2, to 3 and 3.75. South's −1.75 from round 1 makes round 3. */
  @Test
  void fedBuffCountsALateUpdateLaterAndForLess() {
    CountDownLatch southBegun = new CountDownLatch(1);
    CountDownLatch thirdRound = new CountDownLatch(1);
    List<Integer> southTrained = new CopyOnWriteArrayList<>();
    NORTH.before =
        (task, control) -> {
          await(southBegun, control);
          if (task.round() == 3) {
            thirdRound.countDown();
            await(new CountDownLatch(1), control);
          }
        };
    SOUTH.before =
        (task, control) -> {
          southTrained.add(task.round());
          southBegun.countDown();
          await(thirdRound, control);
        };

    assertThat(
            model(3, "algorithm: {name: fedbuff}", "cohort: 2", "cohort: 1, over-selection: 2")[0])
        .isCloseTo((float) (3.75 - 1.75 / Math.sqrt(3)), within(1e-6f));
    assertThat(southTrained).containsExactly(1);
  }

  private static void await(CountDownLatch latch, TaskControl control) {
    try {
      while (!latch.await(10, TimeUnit.MILLISECONDS)) {
        control.checkNotCancelled();
      }
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
