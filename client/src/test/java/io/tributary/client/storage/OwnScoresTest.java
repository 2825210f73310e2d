package io.tributary.client.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.train.LocalEvaluation;
import io.tributary.common.job.JobSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OwnScoresTest {
  @Test
  void format1StillOpens(@TempDir Path model) throws IOException {
    Files.writeString(
        model.resolve("own-scores.json"),
        "{\"examples\":40,\"format\":1,\"loss\":0.5,\"summary\":\"accuracy 0.750\"}");
    assertThat(OwnScores.beside(model))
        .contains(new OwnScores.Entry(1, 0.5, 40, "accuracy 0.750", null));
  }

  @Test
  void theScoresOfAModelOutlastARestartAndACutLine(@TempDir Path home) throws IOException {
    JobSpec job =
        JobSpec.fromYaml(
            "{name: j, rounds: 2, model: {preset: gpt-tiny}, local: {learning-rate: 0.1, batch-size: 1, steps: 1}, round: {cohort: 1}}");
    Path scores = home.resolve("scores");
    new OwnScores(scores).note("j.1", 0, "first", job, new LocalEvaluation(80, 40));
    Files.writeString(scores.resolve("j.1.jsonl"), "\n{\"dig", StandardOpenOption.APPEND);
    new OwnScores(scores).note("j.1", 1, "best", job, new LocalEvaluation(20, 40));
    new OwnScores(scores).note("j.1", 2, "last", job, new LocalEvaluation(30, 40));
    new OwnScores(scores).writeBeside(home, "j.1", "best");
    assertThat(OwnScores.beside(home).orElseThrow().brief())
        .isEqualTo("loss 0.500, before training 2.000");
  }
}
