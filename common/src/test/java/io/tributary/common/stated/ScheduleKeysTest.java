package io.tributary.common.stated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ScheduleRules;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.TransformerConfig;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ScheduleKeysTest {
  private static StatedJob stated(String keys) {
    TransformerConfig model =
        TransformerConfig.preset("llama-tiny")
            .edit()
            .contextLength(8_192)
            .base(new BaseModel("a", null, "0".repeat(64), 1, false, false))
            .build();
    byte[] yaml = ("{name: a, model: {from: a}, " + keys + "}").getBytes(StandardCharsets.UTF_8);
    return StatedJob.parse(yaml, "the job")
        .on(new Pretrained(model, null, null, false, Pretrained.Tokens.NONE));
  }

  private static JobSpec job(String keys) {
    return stated(keys).resolve(() -> 3).job();
  }

  private static List<String> warnings(String keys) {
    return JobMethod.warnings(stated(keys), job(keys));
  }

  @Test
  void theTwoLinesGetTheNamedScheduleAndWholeConversations() {
    JobSpec job = job("");

    assertThat(job).isEqualTo(job("schedule: balanced")).isEqualTo(JobSpec.fromJson(job.toJson()));
    assertThat(job.schedule())
        .isEqualTo(new ScheduleRules(ScheduleRules.Name.BALANCED, 80, 1, null));
    assertThat(job.model().textConfig().contextLength()).isEqualTo(2_048);
    assertThat(TextWindows.planned(job.model().textConfig())).isEqualTo(256);

    assertThat(warnings("")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "schedule: balanced, rounds: 4; rounds",
        "schedule: balanced, rounds: 60; rounds",
        "schedule: {passes: 5}; local.site-steps.min-passes",
        "schedule: {rare-token-passes: 5}; schedule.rare-token-passes",
        "schedule: balanced, local: {learning-rate: 0.0005}; local.learning-rate",
        "schedule: balanced, local: {batch-size: 4096}; local.batch-size",
        "schedule: balanced, stop-after: 3; stop-after",
        "schedule: balanced, keep: best; keep"
      })
  void withTheKeyASettingChangesOnlyItself(String keys, String changed) {
    assertThat(JobKeys.differences(JobKeys.of(job("")), JobKeys.of(job(keys))))
        .containsExactly(changed);
    assertThat(warnings(keys)).isEmpty();
  }

  @Test
  void aKeyCanBeSetBelowTheSchedulesBareName() {
    StatedJob edited =
        stated("schedule: balanced")
            .edited(List.of(), Map.of("schedule.passes", "4"), "--set", "a");

    assertThat(edited.resolve(() -> 3).job()).isEqualTo(job("schedule: {passes: 4}"));
  }

  @Test
  void theRoundsDivideTheSameSteps() {
    for (int rounds : List.of(1, 4, 10, 20)) {
      JobSpec job = job("schedule: balanced, rounds: " + rounds);

      assertThat(TunedDefaults.atSite(job, 20).steps() * rounds).isEqualTo(80);
      assertThat(TunedDefaults.atSite(job, 1_000).steps() * rounds).isEqualTo(1_000);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "rounds: 5; rounds below 10",
        "local: {epochs: 1}; local.epochs",
        "stop-after: 3; stop-after",
        "keep: last; keep: last"
      })
  void withoutTheKeyAFileKeepsItsMethodAndIsToldWhy(String keys, String cause) {
    assertThat(job(keys).schedule()).isNull();
    assertThat(warnings(keys)).singleElement().asString().contains("off because of " + cause);
    assertThat(warnings("schedule: plain, " + keys)).isEmpty();
    assertThat(job("schedule: plain, " + keys)).isEqualTo(job(keys));
  }

  @Test
  void aProgramThatReplacesAJobsStepsDropsItsSchedule() {
    LocalTraining own = LocalTraining.builder().learningRate(0.001).epochs(1).build();
    assertThat(job("").withLocal(own).schedule()).isNull();
  }

  @Test
  void aPrivateJobHasNoScheduleAndSoNoRuleForRareTokens() {
    assertThat(job("privacy: {protect: record, epsilon: 3, delta: 1.0e-5}").schedule()).isNull();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "schedule: balanced, privacy: {protect: record, epsilon: 3, delta: 1.0e-5}; DP-SGD has its own",
        "schedule: balanced, local: {epochs: 2}; set schedule.passes",
        "schedule: cosine; must be balanced or plain",
        "schedule: {passes: 0}; schedule.passes is 0",
        "schedule: {pases: 3}; passes",
        "schedule: {name: plain, passes: 2}; schedule.passes"
      })
  void whatDoesNotGoWithTheScheduleIsRefusedByName(String keys, String advice) {
    assertThatThrownBy(() -> job(keys))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining(advice);
  }
}
