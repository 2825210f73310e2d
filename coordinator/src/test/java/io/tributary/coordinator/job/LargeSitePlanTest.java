package io.tributary.coordinator.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.BalancedRounds;
import io.tributary.common.stated.FittedRounds;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.TunedDefaults;
import io.tributary.common.stated.UnresolvedJob;
import io.tributary.common.time.Durations;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

class LargeSitePlanTest {
  private final JobSpec job = resolved("");

  private static JobSpec resolved(String keys) {
    return UnresolvedJob.of(yaml(keys), "the job")
        .orElseThrow()
        .resolved(
            TransformerConfig.preset("gpt-tiny")
                .edit()
                .base(new BaseModel("a", null, "0".repeat(64), 1, false, false))
                .build(),
            null,
            () -> 2);
  }

  private static byte[] yaml(String keys) {
    return ("{name: a, model: {from: a}, " + keys + "}").getBytes(StandardCharsets.UTF_8);
  }

  private static JobSpec fitted(String keys, long largest) {
    return FittedRounds.of(
        StatedJob.parse(yaml(keys), "the job"), resolved(keys), FittedRounds.rounded(largest));
  }

  private static long examplesRead(JobSpec job, long size) {
    return (long) TunedDefaults.atSite(job, size).steps() * job.local().batchSize() * job.rounds();
  }

  @Property(tries = 40, seed = "99")
  void roundsAreBoundedAndEverySiteMakesOnePass(
      @ForAll @IntRange(min = 70_000, max = 20_000_000) int largest,
      @ForAll @IntRange(min = 160, max = 70_000)
          int other) { // a smaller site takes its minimum of steps
    JobSpec fitted = fitted("", largest);

    assertThat(TunedDefaults.atSite(fitted, largest).steps()).isBetween(512, 1_024);
    for (long size : List.of(largest, other)) {
      assertThat(examplesRead(fitted, size))
          .isBetween(size, size + (long) fitted.rounds() * job.local().batchSize());
    }
    assertThat(IntStream.rangeClosed(1, fitted.rounds()).filter(fitted::evaluates))
        .hasSizeBetween(3, job.rounds());
  }

  @Test
  void smallSitesTellNothingAndKeepTheirJob() {
    assertThat(FittedRounds.rounded(8_192)).isZero();
    assertThat(fitted("", 0)).isEqualTo(job);
  }

  @Test
  void theForecastFollowsTheSlowestSiteAfterTenSeconds() {
    Forecast forecast = new Forecast(job);
    for (String site : List.of("slow", "fast")) {
      assertThat(forecast.heard(site, 1, 1_000, 50_000)).isEmpty();
    }
    assertThat(forecast.heard("slow", 10, 1_000, 59_000)).isEmpty();

    // 21 evaluations of 1,000 seconds, and training twice on nine times as much at 2.5 times the
    // cost.
    assertThat(forecast.heard("slow", 11, 1_000, 60_000).orElseThrow())
        .contains(Durations.roughly(66_000), "at the pace of slow", "local.steps");
    assertThat(forecast.heard("fast", 500, 1_000, 60_000)).isEmpty();
  }

  @Property(tries = 40, seed = "131")
  void aTinySitesStepsAddUpToTheMinimumHoweverManyRoundsThereAre(
      @ForAll @IntRange(min = 4, max = 24) int bits) {
    JobSpec fitted = fitted("", 1L << bits);
    double steps = TunedDefaults.atSite(fitted, 14).steps() * (double) fitted.rounds();

    assertThat(steps * BalancedRounds.rateFactor(fitted, 14)).isBetween(79.999, 128.0);
    assertThat(BalancedRounds.rateFactor(fitted, 1L << bits)).isOne();
  }

  @Test
  void statedPassesStayAtALargeSite() {
    JobSpec fitted = fitted("schedule: {passes: 3}", 100_000);

    assertThat(examplesRead(fitted, 100_000)).isBetween(300_000L, 301_000L);
    assertThat(TunedDefaults.atSite(fitted, 100_000).steps()).isBetween(512, 1_024);
  }

  @Property(tries = 40, seed = "131")
  void aSiteOfATwentiethTakesAtLeastASixthOfTheLargestOnesSteps(
      @ForAll @IntRange(min = 300, max = 30_000) int largest) {
    int small = largest / 20;
    JobSpec raised = BalancedRounds.besideLargest(job, List.of(rough(largest), rough(small)));

    assertThat(6 * examplesRead(raised, small)).isGreaterThan(examplesRead(raised, largest));
    assertThat(examplesRead(raised, largest)).isEqualTo(examplesRead(job, largest));
  }

  private static long rough(long examples) {
    return Long.highestOneBit(examples - 1) * 2;
  }

  @Test
  void manySmallSitesBesideALargeOneAtMostDoubleTheWork() {
    List<Long> sizes = new ArrayList<>(Collections.nCopies(100, 256L));
    sizes.add(8_192L);
    JobSpec raised = BalancedRounds.besideLargest(job, sizes);

    assertThat(sizes.stream().mapToLong(size -> examplesRead(raised, size)).sum())
        .isLessThanOrEqualTo(2 * sizes.stream().mapToLong(size -> examplesRead(job, size)).sum());
  }
}
