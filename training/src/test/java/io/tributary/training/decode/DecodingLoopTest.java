package io.tributary.training.decode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.model.TextModelConfig;
import io.tributary.training.decode.TokenChoice.SamplingSettings;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.pretrained.TinyCheckpoints;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DecodingLoopTest {
  /** ASCII alone, so that each token is a piece. */
  private static final TokenText LETTERS = new ByteText(128);

  private static final int[] PROMPT = LETTERS.prompt("Where can I park my car?");

  private TextModelConfig config;
  private float[] weights;

  @BeforeEach
  void write(@TempDir Path directory) throws IOException {
    TinyCheckpoints.write("llama", directory.resolve("llama"));
    config =
        (TextModelConfig)
            JobFiles.fromYaml("{name: a, rounds: 1, model: {from: llama}}", directory, "a")
                .modelConfig();
    weights = TinyCheckpoints.shaken(config.layout(), 3);
  }

  private static Continuation text(int tokens, int occurrence, Consumer<String> pieces) {
    return new Continuation(
        LETTERS,
        new GenerationSettings(
            new SamplingSettings(0.7, 50, 1, 0.01, 1.2, 1, 1, 7),
            tokens,
            tokens,
            StopSequences.none(),
            OptionalInt.of(3)),
        PROMPT,
        new int[0],
        occurrence,
        pieces);
  }

  private DecodingLoop loop(boolean cached) {
    return new DecodingLoop(
        config, weights, cached ? DecodingEngines.cached() : DecodingEngines.uncached(), 1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void answersToOnePromptDifferAndHaveTheModelsOwnScores(boolean cached) {
    List<Continuation> texts = IntStream.range(1, 5).mapToObj(i -> text(6, i, _ -> {})).toList();
    try (DecodingLoop loop = loop(cached);
        DecodingEngine alone = DecodingEngines.uncached().open(config, weights, 1)) {
      loop.start(texts);
      assertThat(texts).map(text -> text.result().join().text()).doesNotHaveDuplicates();
      assertThat(texts.subList(1, 4))
          .allMatch(text -> text.reusedTokens() == (cached ? PROMPT.length - 1 : 0));
      for (Continuation text : texts) {
        float[] logits = alone.prefill(new int[][] {PROMPT});
        assertThat(text.scored()).map(ScoredToken::token).isEqualTo(text.result().join().tokens());
        for (int at = 0; at < 6; at++) {
          ScoredToken scored = text.scored().get(at);
          float[] row = logits;
          double[] odds =
              IntStream.range(0, 128).mapToDouble(i -> Math.exp(row[i])).sorted().toArray();
          double sum = IntStream.range(0, 128).mapToDouble(i -> odds[i]).sum();
          assertThat(scored.logProbability())
              .isCloseTo(row[scored.token()] - Math.log(sum), within(1e-3));
          assertThat(
                  scored.alternatives().stream()
                      .mapToDouble(ScoredToken::logProbability)
                      .map(Math::exp)
                      .toArray())
              .containsExactly(
                  new double[] {odds[127] / sum, odds[126] / sum, odds[125] / sum}, within(1e-4));
          assertThat(text.scored(at)).containsExactly(scored);
          logits = alone.step(new int[] {scored.token()});
        }
        assertThat(text.scored(6)).isEmpty();
      }
    }
  }

  @Test
  void aQuestionDoesNotWaitForTheAnswersThatFillAllPlaces() {
    try (DecodingLoop loop = loop(true)) {
      Continuation question = text(1, 1, _ -> {});
      List<Continuation> many = new ArrayList<>();
      many.add(
          text(
              20,
              1,
              _ -> {
                if (many.getFirst().scored().size() == 5) {
                  loop.start(List.of(question));
                }
              }));
      IntStream.range(1, 2 * DecodingLoop.MAX_RUNNING).forEach(i -> many.add(text(20, i, _ -> {})));
      CompletableFuture<List<Integer>> written =
          question
              .result()
              .thenApply(_ -> many.stream().map(text -> text.scored().size()).toList());
      loop.start(many);
      assertThat(many).allMatch(text -> text.result().join().tokens().size() == 20);
      assertThat(written.join().getFirst()).isLessThanOrEqualTo(6);
      assertThat(written.join()).filteredOn(count -> count > 0).hasSize(DecodingLoop.MAX_RUNNING);
    }
  }

  @Test
  void aTextThatFailsEndsAlone() {
    Continuation failing =
        text(
            5,
            1,
            _ -> {
              throw new IllegalStateException("its own");
            });
    Continuation other = text(5, 2, _ -> {});
    try (DecodingLoop loop = loop(true)) {
      loop.start(List.of(failing, other));
      assertThatThrownBy(failing.result()::join).hasRootCauseMessage("its own");
      assertThat(other.result().join().tokens()).hasSize(5);
    }
  }
}
