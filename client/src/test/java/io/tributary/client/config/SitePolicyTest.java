package io.tributary.client.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.tributary.client.SiteConfig;
import io.tributary.client.agent.FakeCoordinator;
import io.tributary.client.agent.FakeTrainer;
import io.tributary.client.agent.SiteUnderTest;
import io.tributary.client.agent.TestJobs;
import io.tributary.client.analysis.ReleaseGate;
import io.tributary.client.analysis.ReleasePolicy;
import io.tributary.client.consent.Approvals;
import io.tributary.client.consent.JobMeter;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.task.DataChecks;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.terms.UpdateTerms;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.TaskControl;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.Stage;
import io.tributary.common.stated.FileDigests;
import io.tributary.common.store.Sha256;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.SiteCheck;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.v1.CheckRequest;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Obstacle;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The policy holds against a coordinator that never asks. */
@Timeout(60)
class SitePolicyTest {
  @TempDir Path directory;
  private final JobSpec job = TestJobs.job();
  private final byte[] model = TestJobs.bytes(TestJobs.weights(1));
  private final FakeTrainer trainer = new FakeTrainer();
  private SiteConfig config;

  private static SitePolicy policy(String yaml) {
    return ConfigReader.readYamlText(yaml.getBytes(UTF_8), SitePolicy.class, "the policy");
  }

  private SiteUnderTest site(String policy) {
    return new SiteUnderTest(
        directory,
        trainer,
        options -> options,
        stated -> config = Kinds.with(stated, "policy", policy(policy)));
  }

  private String refusal(FakeCoordinator.Peer peer, String json) throws Exception {
    peer.offer(
        FakeCoordinator.offerOf(FakeCoordinator.train(1, 1), job, model).toBuilder()
            .setJobJson(ByteString.copyFromUtf8(json))
            .build());
    return peer.expectRefused();
  }

  @Test
  void onlyTheApprovedBytesAreTrainedOnAndNoJobBringsACommand() throws Exception {
    try (SiteUnderTest site = site("approval: steward")) {
      FakeCoordinator.Peer peer = site.coordinator().awaitSite();
      Approvals approvals = config.approvals();
      approvals.shown(job, Sha256.hex(job.toJson()));
      approvals.decide(approvals.find(job.name()), true, null);
      String json = new String(job.toJson(), UTF_8);
      for (String other : List.of(json + " ", json.replace("\"rounds\":3", "\"rounds\":2"))) {
        assertThat(refusal(peer, other)).contains("has not decided");
      }
      for (String key : List.of("on-event", "command", "trainers", "policy", "@class")) {
        assertThat(refusal(peer, "{\"" + key + "\":\"id\"," + json.substring(1)))
            .contains("unknown key " + key);
      }
      assertThat(trainer.trained()).isEmpty();
      peer.give(FakeCoordinator.train(1, 1), job, model);
      peer.expect(Envelope.MessageCase.UPLOAD_OFFER);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "approval: steward, OBSTACLE_PASSING",
    "jobs: [other], OBSTACLE_LIMIT",
    "max-bytes: 1, OBSTACLE_LIMIT",
    "max-steps-per-task: 1, OBSTACLE_LIMIT",
    "least-cohort: 9, OBSTACLE_OTHER"
  })
  void theAnswerToACheckHasItsObstacle(String policy, Obstacle obstacle) throws Exception {
    try (SiteUnderTest site = site(policy)) {
      FakeCoordinator.Peer peer = site.coordinator().awaitSite();
      peer.send(
          Envelope.newBuilder()
              .setCheckRequest(
                  CheckRequest.newBuilder().setJobJson(ByteString.copyFrom(job.toJson()))));
      assertThat(peer.expect(Envelope.MessageCase.CHECK_ANSWER).getCheckAnswer().getObstacle())
          .isEqualTo(obstacle);
    }
  }

  @Test
  void oneRoundAskedAgainAndAgainIsCounted() throws Exception {
    try (SiteUnderTest site = site("max-rounds: 3")) {
      FakeCoordinator.Peer peer = site.coordinator().awaitSite();
      for (int attempt = 1; attempt <= 3; attempt++) {
        peer.give(FakeCoordinator.train(1, attempt), job, model);
        peer.expect(Envelope.MessageCase.UPLOAD_OFFER);
      }
      peer.give(FakeCoordinator.train(1, 4), job, model);
      assertThat(peer.expectRefused()).contains("4 updates", "max-rounds is 3");
    }
  }

  @Test
  void hoursAddUpOverRestartsAndEndATaskInItsMiddle() throws Exception {
    AtomicLong minutes = new AtomicLong();
    InstantSource time = () -> Instant.ofEpochSecond(60 * minutes.get());
    TaskOrder order =
        new TaskOrder(
            FakeCoordinator.train(1, 1),
            Digest.sha256(job.toJson()),
            null,
            new UpdateTerms(job, null, WireLimits.DEFAULT),
            null,
            null,
            Stage.training(FakeCoordinator.train(1, 1).round()));
    Callable<String> fortyMinutes =
        () ->
            new JobMeter(
                    SiteDatasets.single(policy("max-hours: 1")),
                    directory,
                    time.withZone(ZoneOffset.UTC))
                .metered(
                    order,
                    control -> {
                      IntStream.range(0, 40)
                          .forEach(step -> control.progress(minutes.incrementAndGet(), 0));
                      return "done";
                    })
                .run(
                    new TaskControl() {
                      @Override
                      public void progress(long done, long total) {}

                      @Override
                      public void checkNotCancelled() {}
                    });
    assertThat(fortyMinutes.call()).isEqualTo("done");
    assertThatThrownBy(fortyMinutes::call).hasMessageContaining("max-hours");
    assertThat(minutes).hasValue(61);
  }

  @ParameterizedTest
  @CsvSource({
    "jobs, [t*y], [t.ny]",
    "jobs, [JOB], [MODEL]",
    "models, [MODEL], [gpt-*]",
    "max-rounds, 3, 2",
    "max-bytes, 32736, 32735",
    "least-cohort, 1, 9"
  })
  void eachBoundTakesAndRefuses(String key, String takes, String refuses) {
    Function<String, Optional<String>> with =
        value ->
            PolicyChecks.objectionToModel(
                policy(
                    key
                        + ": "
                        + value
                            .replace("JOB", Sha256.hex(job.toJson()))
                            .replace("MODEL", FileDigests.ofModel(job))),
                job);
    assertThat(with.apply(takes)).isEmpty();
    assertThat(with.apply(refuses).orElseThrow()).contains("policy." + key);
  }

  /** The 25th is a Friday. */
  @ParameterizedTest
  @CsvSource({
    "22:00-06:00 UTC, 25T22:00, 25T06:00",
    "fri 22:00-06:00 UTC, 26T05:59, 25T05:59",
    "sat-mon 00:00-24:00 UTC, 28T23:59, 29T00:00",
    "mon-fri 07:00-18:00 Europe/Berlin, 25T06:00, 25T17:00"
  })
  void quietHoursBeginAndEndWhereTheySay(String hours, String within, String outside) {
    SitePolicy policy = policy("quiet-hours: " + hours);
    assertThat(QuietHours.quietAt(policy.quietHours(), Instant.parse("2026-12-" + within + ":00Z")))
        .isPresent();
    assertThat(
            QuietHours.quietAt(policy.quietHours(), Instant.parse("2026-12-" + outside + ":00Z")))
        .isEmpty();
    assertThatThrownBy(() -> policy("quiet-hours: x" + hours)).hasMessageContaining("write it as");
  }

  @Test
  void aSiteThatRefusesStatisticsAnswersACheckWithoutCounts() {
    LocalTrainer counting =
        new FakeTrainer() {
          @Override
          public SiteCheck check(JobSpec job, Consumer<LocalPlan> policy) {
            return new SiteCheck(
                139L, List.of("age"), Map.of("disease", 161L), List.of(), "no", Map.of(), Map.of());
          }
        };
    Function<String, SiteCheck> answer =
        yaml ->
            DataChecks.check(
                job, policy(yaml), SiteTraining.AS_THE_JOB_SAYS, counting, ReleaseGate.NONE);

    assertThat(answer.apply("least-cell: 10")).isEqualTo(counting.check(job, any -> {}));
    for (String bound : List.of("statistics: false", "metrics: []")) {
      assertThat(answer.apply(bound))
          .isEqualTo(
              new SiteCheck(null, List.of("age"), Map.of(), List.of(), "no", Map.of(), Map.of()));
    }
  }

  @Test
  void statisticsPassNoRestrictionUnlessTheSiteSaysSo() {
    JobSpec asks =
        JobSpec.fromYaml(
            "{name: s, objective: statistics, round: {cohort: 1}, data: {columns: [x]}}");
    for (String bound :
        List.of(
            "require: differential-privacy",
            "require: secure-aggregation",
            "metrics: []",
            "models: [mlp]")) {
      assertThat(PolicyChecks.objectionToModel(policy(bound), asks))
          .contains(ReleasePolicy.NO_STATISTICS);
      assertThat(PolicyChecks.objectionToModel(policy(bound + "\nstatistics: true"), asks))
          .isEmpty();
    }
    for (String bound : List.of("least-cohort: 2", "columns: [y]", "jobs: [t]")) {
      assertThat(PolicyChecks.objectionToModel(policy(bound + "\nstatistics: true"), asks))
          .isPresent();
    }
  }
}
