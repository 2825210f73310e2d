package io.tributary.training.decode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.store.Json;
import io.tributary.training.decode.TokenChoice.SamplingSettings;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.pretrained.TinyCheckpoints;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Scores and distributions are held against transformers, with OpenAI's formula of penalties. */
@Tag("slow")
@Timeout(300)
class SamplingOracleTest {
  private static final int TOKENS = 256;

  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Step(float[] logits, double[] logProbabilities, double[] distribution) {}

  @Test
  void drawnTextsHaveTheScoresAndDistributionsOfTransformers(@TempDir Path directory)
      throws IOException, InterruptedException {
    String python = System.getenv("TRIBUTARY_TEST_PYTHON");
    assumeTrue(python != null, "TRIBUTARY_TEST_PYTHON names no Python with transformers");
    TinyCheckpoints.write("llama", directory.resolve("llama"));
    TextModelConfig config =
        (TextModelConfig)
            JobFiles.fromYaml("{name: a, rounds: 1, model: {from: llama}}", directory, "a")
                .modelConfig();
    SplittableRandom random = new SplittableRandom(1);
    List<Continuation> texts = IntStream.range(0, 24).mapToObj(_ -> text(random)).toList();
    List<Map<String, Object>> cases = new ArrayList<>();
    try (DecodingLoop loop =
        new DecodingLoop(
            config, InitialWeights.create(config.layout(), 0), DecodingEngines.cached(), 1)) {
      loop.start(texts);
      for (Continuation text : texts) {
        cases.add(
            Map.of(
                "prompt", text.prompt(),
                "answer", text.result().join().tokens(),
                "settings", text.settings.choice()));
      }
    }
    Json.MAPPER.writeValue(directory.resolve("cases.json").toFile(), cases);
    Path log = directory.resolve("log");
    int status =
        new ProcessBuilder(python, "src/test/python/sampling_oracle.py", directory.toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start()
            .waitFor();
    assumeTrue(!Files.readString(log).contains("No module named"), python + " has no transformers");
    assertThat(status).as(Files.readString(log)).isZero();
    Step[][] steps =
        Json.MAPPER.readValue(directory.resolve("steps.json").toFile(), Step[][].class);
    for (int i = 0; i < texts.size(); i++) {
      assertAgree(texts.get(i), steps[i]);
    }
  }

  private static Continuation text(SplittableRandom random) {
    SamplingSettings sampling =
        new SamplingSettings(
            random.nextDouble(0.2, 1.5),
            random.nextBoolean() ? TOKENS : random.nextInt(1, 40),
            random.nextBoolean() ? 1 : random.nextDouble(0.3, 1),
            random.nextBoolean() ? 0 : random.nextDouble(0.5),
            random.nextBoolean() ? 1 : random.nextDouble(1, 2),
            random.nextDouble(-2, 2),
            random.nextDouble(-2, 2),
            random.nextLong());
    return new Continuation(
        new ByteText(TOKENS),
        new GenerationSettings(
            sampling, 12, 100, StopSequences.none(), OptionalInt.of(random.nextInt(21))),
        random.ints(10, 0, TOKENS).toArray(),
        new int[0],
        1,
        _ -> {});
  }

  private static void assertAgree(Continuation text, Step[] steps) {
    TokenSampler again =
        new TokenSampler((SamplingSettings) text.settings.choice(), text.prompt(), TOKENS, 1);
    assertThat(text.scored()).hasSize(12).hasSameSizeAs(steps);
    for (int at = 0; at < steps.length; at++) {
      ScoredToken scored = text.scored().get(at);
      double[] expected = steps[at].logProbabilities();
      assertThat(scored.logProbability()).isCloseTo(expected[scored.token()], within(1e-4));
      assertThat(scored.alternatives())
          .allSatisfy(each ->
              assertThat(each.logProbability()).isCloseTo(expected[each.token()], within(1e-4)))
          .map(ScoredToken::token)
          .isEqualTo(
              IntStream.range(0, TOKENS)
                  .boxed()
                  .sorted(Comparator.comparingDouble(token -> -expected[token]))
                  .limit(text.settings.alternatives().getAsInt())
                  .toList());
      assertThat(again.probabilities(steps[at].logits(), 0))
          .containsExactly(steps[at].distribution(), within(1e-5));
      assertThat(again.draw(steps[at].logits(), 0, text.vocabulary.read(new int[0])))
          .isEqualTo(scored.token());
    }
  }
}
