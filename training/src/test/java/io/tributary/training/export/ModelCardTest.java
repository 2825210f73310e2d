package io.tributary.training.export;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.Origin;
import io.tributary.common.history.TrainingJob;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.program.Disclosure;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class ModelCardTest {
  private static String card(String privacy, boolean simulated) {
    JobSpec job =
        JobSpec.fromYaml(
            "{name: j, rounds: 1, round: {cohort: 1}, model: {preset: gpt-tiny}, local: {learning-rate: 0.1, batch-size: 4, steps: 1}, "
                + privacy
                + "}");
    ModelHistory history =
        ModelHistory.of(Origin.SCRATCH)
            .then(TrainingJob.of(job, null, simulated).at(1, null, null));
    return new ModelCard("j", (TransformerConfig) job.modelConfig(), false, history, "out")
        .text("GPT2LMHeadModel");
  }

  @Test
  void itSaysWhatLeftRealSites() {
    assertThat(card("", false))
        .contains("\n\n## What left the sites\n", Disclosure.UPDATE.text(), ".\n\n## Scores\n")
        .doesNotContain(Disclosure.NOISY_UPDATE.text(), Disclosure.HEAD_SUMS.text());
    assertThat(card("privacy: {protect: record, epsilon: 3, delta: 1.0e-5}", false))
        .contains(Disclosure.NOISY_UPDATE.text(), Disclosure.RECORD_COUNT.text())
        .doesNotContain(Disclosure.SCORES.text());
    assertThat(card("", true)).doesNotContain("What left");
  }

  @Test
  void itSaysWhatItsEpsilonCompares() {
    assertThat(card("privacy: {protect: record, epsilon: 3, delta: 1.0e-5}", true))
        .contains("one record is blank", "about twice as large");
    assertThat(card("", true)).doesNotContain("Epsilon compares");
  }
}
