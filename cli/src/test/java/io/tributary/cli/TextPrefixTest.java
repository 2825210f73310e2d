package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.TrainedModel;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The oracle is a job without a prefix, whose texts begin with the same words. */
class TextPrefixTest {
  @TempDir static Path directory;
  private static Workspace here;

  @BeforeAll
  static void trainBoth() throws IOException {
    here = new Workspace(directory);
    TinyChatModel.write(directory.resolve("tiny"), null);
    train(0, "stated", "classification", "ask: ", "");
    train(0, "typed", "classification", "", "ask:");
  }

  private static String train(
      int exitCode, String run, String objective, String prefix, String typed) throws IOException {
    // The split goes by content, so only equal texts are split alike in both jobs.
    here.write(
        "data.csv", "text,label\n" + (typed + "a film,good\n" + typed + "a film,bad\n").repeat(3));
    here.write(
        "job.yaml",
        """
        name: a
        rounds: 1
        objective: %s
        model: {from: tiny, head: {window: 48, prefix: '%s'}}
        data: {classes: [good, bad]}
        local: {steps: 2, learning-rate: 0.01}
        """
            .formatted(objective, prefix));
    return here.run(exitCode, "simulate --job ~job.yaml --data ~data.csv --sites 1 --out ~" + run);
  }

  private static String digest(String run) throws IOException {
    return here.json("model show --model ~" + run).findValue("digest").asText();
  }

  private static double logOdds(String run, String text) {
    try (var predictor =
        TrainedModel.open(directory.resolve(run)).textPredictor(Prediction.Classification.class)) {
      var shares = predictor.predict(text).probabilities();
      return Math.log(shares.get("good") / shares.get("bad"));
    }
  }

  @Test
  void aPrefixTrainsTheSameWeightsAsTextsThatBeginWithIt() throws IOException {
    assertThat(digest("stated")).isEqualTo(digest("typed"));
    train(0, "stated-labels", "multi-label", "ask: ", "");
    train(0, "typed-labels", "multi-label", "", "ask:");
    assertThat(digest("stated-labels")).isEqualTo(digest("typed-labels"));
  }

  @Test
  void eachWindowHasItAlsoInExportsAndContinuedModels() {
    String first = "a.".repeat(15);
    String second = "b,".repeat(15);
    double expected = (logOdds("typed", "ask:" + first) + logOdds("typed", "ask:" + second)) / 2;
    assertThat(logOdds("typed", "ask:" + first + second)).isNotCloseTo(expected, within(1e-3));
    for (String format : List.of("safetensors", "peft")) {
      assertThat(
              here.run(0, "model export --model ~stated --format " + format + " --out ~" + format))
          .contains("each with \"ask: \" in front");
    }
    for (String model : List.of("stated", "safetensors", "peft")) {
      assertThat(logOdds(model, first + second)).as(model).isCloseTo(expected, within(2e-4));
      for (String classes : List.of("good, bad", "x, y, z")) {
        String job =
            "{name: b, model: {from: %s}, data: {classes: [%s]}}".formatted(model, classes);
        assertThat(JobFiles.fromYaml(job, directory, "job").model().head().prefix())
            .as(job)
            .isEqualTo("ask: ");
      }
    }
  }

  @Test
  void aPrefixThatFillsTheWindowIsRefused() throws IOException {
    assertThat(train(2, "full", "classification", "a.".repeat(24), ""))
        .contains("model.head.prefix has 48 tokens");
  }
}
