package io.tributary.client.consent;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.consent.JobExaminer.Finding;
import io.tributary.client.consent.JobExaminer.Kind;
import io.tributary.common.job.JobSpec;
import io.tributary.common.wire.v1.JobNews;
import org.junit.jupiter.api.Test;

class AnnouncedRunTest {
  @Test
  void aDeclineStandsWhileSlowDataIsReadAgainAndTheIntervalGrows() {
    AnnouncedRun run = new AnnouncedRun(JobNews.getDefaultInstance());
    run.job =
        JobSpec.fromYaml(
            "{name: s, objective: statistics, round: {cohort: 1}, data: {columns: [x]}}");
    Finding declined = new Finding(Kind.UNFIT, "no such column");
    run.found(declined, 0);
    run.found(new Finding(Kind.READING, "still reading"), 30_000);
    assertThat(run.finding()).isEqualTo(declined);
    assertThat(run.isDue(30_001)).isTrue();
    run.found(declined, 40_000);
    assertThat(run.isDue(99_000)).isFalse();
    assertThat(run.isDue(100_000)).isTrue();
  }
}
