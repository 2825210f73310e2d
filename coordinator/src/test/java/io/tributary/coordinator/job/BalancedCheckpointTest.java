package io.tributary.coordinator.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.scores.RightAnswers;
import io.tributary.common.stated.UnresolvedJob;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which round a language model's default job keeps, with a large site and a small one. */
class BalancedCheckpointTest {
  private static final String BEST = "keep: best";
  private static final int EXACT = 20;
  private static final int PROSE = 200;

  private static RoundRecord round(
      int round, int tokens, double largeLoss, int rightOf200, double smallLoss, int rightOf10) {
    List<RoundRecord.SiteLoss> sites =
        List.of(
            new RoundRecord.SiteLoss(
                "large",
                "reported",
                null,
                largeLoss,
                200L * tokens,
                null,
                new RightAnswers(rightOf200, 200, null)),
            new RoundRecord.SiteLoss(
                "small",
                "reported",
                null,
                smallLoss,
                10L * tokens,
                null,
                new RightAnswers(rightOf10, 10, null)));
    return new RoundRecord(
        "a",
        round,
        1,
        "committed",
        "",
        "",
        List.of(),
        List.of(),
        "",
        "model " + round,
        new RoundRecord.HeldOut(largeLoss, 0, 0, "", sites),
        0,
        0,
        0,
        0,
        null,
        null,
        null,
        null,
        null,
        null);
  }

  private static JobSpec job(String keys) {
    return UnresolvedJob.of(
            ("{name: a, model: {from: a}, " + keys + "}").getBytes(StandardCharsets.UTF_8),
            "the job")
        .orElseThrow()
        .resolved(
            TransformerConfig.preset("gpt-tiny")
                .edit()
                .base(new BaseModel("a", null, "0".repeat(64), 1, false, false))
                .build(),
            null,
            () -> 2);
  }

  private static int kept(String keys, RoundRecord... rounds) {
    return new BestRound(job(keys), List.of(rounds)).kept(true).orElseThrow().round();
  }

  @Test
  void theSmallSiteCountsAsMuchInBalancedRounds() {
    RoundRecord[] rounds = {round(1, PROSE, 2.0, 0, 2.0, 0), round(2, PROSE, 1.9, 0, 2.5, 0)};

    assertThat(kept(BEST, rounds)).isEqualTo(1);
    JobSpec unnamed = Kinds.with(job(BEST), "schedule", null);
    assertThat(new BestRound(unnamed, List.of(rounds)).kept(true).orElseThrow().round())
        .as("as 0.4.0 stored it")
        .isEqualTo(1);
    assertThat(kept("", rounds)).as("the schedule keeps the last").isEqualTo(2);
    assertThat(kept("schedule: plain", rounds)).isEqualTo(2);
  }

  @Test
  void exactAnswersOutweighARisingLossButStockAnswersInProseDoNot() {
    assertThat(kept(BEST, round(1, EXACT, 0.2, 100, 0.2, 5), round(2, EXACT, 0.3, 100, 0.3, 4)))
        .isEqualTo(2);
    assertThat(kept(BEST, round(1, PROSE, 1.2, 50, 1.2, 2), round(2, PROSE, 1.3, 55, 1.3, 3)))
        .isEqualTo(1);
  }

  @Test
  void aRoundThatForgetsTheSmallSiteIsNotKept() {
    assertThat(kept(BEST, round(1, EXACT, 0.2, 100, 0.2, 8), round(2, EXACT, 0.1, 130, 0.6, 1)))
        .isEqualTo(1);
  }
}
