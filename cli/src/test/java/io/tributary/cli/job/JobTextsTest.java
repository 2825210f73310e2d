package io.tributary.cli.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.job.JobSpec;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.JobView;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

class JobTextsTest {
  @Test
  void roundsSayOnceWhyTheyHaveNoLossAndWhyASiteWasDropped() {
    RoundRecord.HeldOut none =
        new RoundRecord.HeldOut(null, 300, 100, "no loss: 1 of 4 sites", List.of());
    IntFunction<RoundRecord> round =
        number ->
            new RoundRecord(
                "job",
                number,
                1,
                "committed",
                "",
                "",
                List.of(),
                List.of(new RoundRecord.Site("b", "dropped", "not back", 1, 0, null, null, null)),
                "aa",
                "bb",
                none,
                0,
                0,
                1,
                0,
                null,
                null,
                null,
                null,
                null,
                null);
    JobStatus status =
        new JobStatus(
            "job",
            "completed",
            null,
            5,
            5,
            null,
            null,
            null,
            "bb",
            List.of(),
            List.of(round.apply(4), round.apply(5)),
            0,
            0,
            1,
            null,
            null,
            null);
    StringWriter text = new StringWriter();
    JobView view =
        new JobView(
            status.job(),
            "run",
            status.state(),
            null,
            0,
            1,
            null,
            null,
            "",
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            null,
            null);
    JobTexts.status(
        new PrintWriter(text, true),
        new JobDetails(view, status, List.of(), List.of(), null, List.of(), null),
        JobSpec.fromYaml(
            "{name: job, rounds: 5, model: {preset: gpt-tiny}, local: {learning-rate: 0.01, batch-size: 4, epochs: 1}, round: {cohort: 2}}"));
    assertThat(text.toString())
        .containsOnlyOnce("no loss: 1 of 4 sites")
        .contains("b dropped: not back");
  }
}
