package io.tributary.training.decode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.engine.RunningBatch;
import io.tributary.training.finetune.FineTunedDecoder;
import io.tributary.training.finetune.PrefixCachedBatch;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.kernels.Simd;
import io.tributary.training.pretrained.TinyCheckpoints;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Texts that come and go are held against an engine that computes each alone, without a cache. */
class RunningBatchTest {
  /** Without the Vector API, a library multiplies, whose sums depend on the batch. */
  private static final float EXACT = Simd.available() ? 0 : 1e-3f;

  private static TransformerConfig tuned;
  private static TransformerConfig wide; // the same with 4,096 positions
  private static float[] weights;

  @BeforeAll
  static void write(@TempDir Path directory) throws IOException {
    TinyCheckpoints.write("llama", directory.resolve("llama"));
    tuned =
        (TransformerConfig)
            JobFiles.fromYaml("{name: a, rounds: 1, model: {from: llama}}", directory, "a")
                .modelConfig();
    TinyCheckpoints.write("llama", directory.resolve("wide"), 4_096);
    wide =
        (TransformerConfig)
            JobFiles.fromYaml("{name: a, rounds: 1, model: {from: wide}}", directory, "a")
                .modelConfig();
    weights = TinyCheckpoints.shaken(tuned.layout(), 3);
  }

  /** Takes given tokens, and keeps the logits that it was shown. */
  private static final class Scripted implements RunningBatch.Text {
    final int[] prompt;
    final int[] answer;
    final int vocabulary;
    final List<float[]> logits = new ArrayList<>();
    boolean cancelled;
    int reused;
    SplittableRandom guesses; // null drafts nothing
    int wrongOneIn = 4;

    Scripted(int[] prompt, int[] answer, int vocabulary) {
      this.prompt = prompt;
      this.answer = answer;
      this.vocabulary = vocabulary;
    }

    @Override
    public int[] prompt() {
      return prompt;
    }

    @Override
    public int[] source() {
      return answer;
    }

    @Override
    public int maxTokens() {
      return answer.length;
    }

    @Override
    public boolean hasEnded() {
      return cancelled || logits.size() == answer.length;
    }

    @Override
    public void reused(int tokens) {
      reused = tokens;
    }

    @Override
    public int next(float[] all, int from) {
      if (!hasEnded()) {
        logits.add(Arrays.copyOfRange(all, from, from + vocabulary));
      }
      return hasEnded() ? DecodingEngine.IDLE : answer[logits.size() - 1];
    }

    @Override
    public int[] draft(int[] tokens, int max) {
      return IntStream.range(logits.size(), logits.size() + (guesses == null ? 0 : max))
          .map(i -> i < answer.length && guesses.nextInt(wrongOneIn) > 0 ? answer[i] : 21)
          .toArray();
    }
  }

  private static int[] tokens(SplittableRandom random, int count) {
    return random.ints(count, 0, 20).toArray();
  }

  private static int[] joined(int[] first, int[] second) {
    return IntStream.concat(IntStream.of(first), IntStream.of(second)).toArray();
  }

  private static void play(
      TextModelConfig config,
      float[] parameters,
      RunningBatch batch,
      long maxBytes,
      float tolerance) {
    SplittableRandom random = new SplittableRandom(1);
    int positions = FineTunedDecoder.positions(config);
    List<Scripted> texts = new ArrayList<>();
    while (texts.size() < 40 || !texts.stream().allMatch(Scripted::hasEnded)) {
      if (texts.size() < 40 && random.nextInt(3) == 0) {
        Scripted like = texts.isEmpty() ? null : texts.get(random.nextInt(texts.size()));
        int[] whole = like == null ? new int[0] : joined(like.prompt, like.answer);
        int[] beginning =
            Arrays.copyOf(whole, random.nextInt(Math.min(positions, whole.length) + 1));
        texts.add(
            new Scripted(
                joined(
                    beginning, tokens(random, random.nextInt(beginning.length == 0 ? 1 : 0, 12))),
                tokens(random, random.nextInt(1, 24)),
                config.vocabularySize()));
        texts.getLast().guesses = texts.size() % 2 == 0 ? new SplittableRandom(texts.size()) : null;
        batch.add(texts.get(texts.size() - 1));
        texts.get(random.nextInt(texts.size())).cancelled |= random.nextInt(3) == 0;
      }
      batch.step();
      assertThat(batch.cacheBytes()).isLessThanOrEqualTo(maxBytes);
    }
    try (DecodingEngine alone = DecodingEngines.uncached().open(config, parameters, 1)) {
      for (Scripted text : texts) {
        if (config.stack() == Stack.ENCODER_DECODER) {
          alone.encode(new int[][] {text.source()});
        }
        for (int i = 0; i < text.logits.size(); i++) {
          float[] expected =
              i == 0
                  ? alone.prefill(new int[][] {text.prompt})
                  : alone.step(new int[] {text.answer[i - 1]});
          assertThat(text.logits.get(i)).containsExactly(expected, within(tolerance));
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {250, 100_000})
  void sharedBeginningsDraftsAndAFullCacheChangeNoBit(int maxPositions) {
    long perPosition =
        2L * Float.BYTES * tuned.keyValueHeads() * tuned.headWidth() * tuned.layers();
    try (RunningBatch batch =
        new PrefixCachedBatch(tuned, weights, /* int8= */ false, maxPositions)) {
      play(tuned, weights, batch, maxPositions * perPosition, EXACT);
    }
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource(names = {"DECODER", "ENCODER_DECODER"})
  void textsJoinAnEngineOfFixedBatches(Stack stack) {
    TransformerConfig config =
        new TransformerConfig(20, 16, 1, 2, 16, 24).edit().stack(stack).build();
    float[] parameters = InitialWeights.create(config.layout(), 1);
    try (RunningBatch batch =
        new RestartedBatch(config, parameters, 24, DecodingEngines.cached())) {
      play(config, parameters, batch, Long.MAX_VALUE, 1e-3f);
    }
  }

  @Test
  void rightDraftsSaveSteps() {
    SplittableRandom random = new SplittableRandom(6);
    Scripted text = new Scripted(tokens(random, 8), tokens(random, 25), tuned.vocabularySize());
    text.guesses = random;
    text.wrongOneIn = Integer.MAX_VALUE;
    int steps = 0;
    try (RunningBatch batch = new PrefixCachedBatch(tuned, weights, /* int8= */ false)) {
      for (batch.add(text); !text.hasEnded(); steps++) {
        batch.step();
      }
    }
    assertThat(steps).isEqualTo(1 + 24 / Simd.KERNELS.tileRows());
  }

  @Test
  void int8IsCloseToTheExactLogitsAndTheSameInAnyBatch() {
    SplittableRandom random = new SplittableRandom(7);
    int[] prompt = tokens(random, 70);
    int[] answer = tokens(random, 5);
    List<Scripted> texts =
        IntStream.range(0, 3)
            .mapToObj(_ -> new Scripted(prompt, answer, tuned.vocabularySize()))
            .toList();
    texts.getLast().guesses = random;
    for (int i = 0; i < texts.size(); i++) {
      try (RunningBatch batch = new PrefixCachedBatch(tuned, weights, /* int8= */ i > 0)) {
        for (batch.add(texts.get(i)); !texts.get(i).hasEnded(); ) {
          batch.step();
        }
      }
    }
    for (int i = 0; i < answer.length; i++) {
      float[] exact = texts.get(0).logits.get(i);
      assertThat(texts.get(1).logits.get(i))
          .containsExactly(exact, within(0.05f * Simd.KERNELS.maxAbs(exact, exact.length)))
          .containsExactly(texts.get(2).logits.get(i), within(EXACT))
          .matches(rounded -> Arrays.equals(rounded, exact) != Simd.available());
    }
  }

  private static Scripted asking(int[] prompt) {
    return new Scripted(prompt, new int[1], wide.vocabularySize());
  }

  /** The smaller cache holds not even one of the long prompts. */
  @ParameterizedTest
  @ValueSource(ints = {1_500, 100_000})
  void aShortQuestionTakesOneStepBesideLongPrompts(int maxPositions) {
    SplittableRandom random = new SplittableRandom(3);
    List<Scripted> texts = new ArrayList<>();
    try (RunningBatch batch =
        new PrefixCachedBatch(wide, weights, /* int8= */ false, maxPositions)) {
      IntStream.range(0, 3).forEach(i -> texts.add(asking(tokens(random, 1_600))));
      texts.forEach(batch::add);
      batch.step();
      // It begins like a prompt whose turn has not come.
      Scripted question =
          asking(joined(Arrays.copyOf(texts.getLast().prompt, 20), tokens(random, 10)));
      batch.add(question);
      batch.step();
      assertThat(question.hasEnded()).isTrue();
      assertThat(texts).noneMatch(Scripted::hasEnded);
      texts.add(question);
      IntStream.range(0, 11).forEach(step -> batch.step());
    }
    try (DecodingEngine alone = DecodingEngines.cached().open(wide, weights, 1)) {
      for (Scripted text : texts) {
        assertThat(text.logits.getFirst())
            .containsExactly(alone.prefill(new int[][] {text.prompt}), within(1e-3f));
      }
    }
  }

  @Test
  void aLongPromptHasHalfOfEachStepInAFloodOfShortOnes() {
    SplittableRandom random = new SplittableRandom(4);
    Scripted document = asking(tokens(random, 4 * 256));
    try (RunningBatch batch = new PrefixCachedBatch(wide, weights, /* int8= */ false)) {
      batch.add(document);
      for (int step = 0; step < 4; step++) {
        assertThat(document.hasEnded()).isFalse();
        IntStream.range(0, 30).forEach(i -> batch.add(asking(tokens(random, 20))));
        batch.step();
      }
      assertThat(document.hasEnded()).isTrue();
    }
  }

  @Test
  void theNextTurnOfALongTalkIsAShortQuestion() {
    SplittableRandom random = new SplittableRandom(5);
    Scripted talk = asking(tokens(random, 1_500));
    try (RunningBatch batch = new PrefixCachedBatch(wide, weights, /* int8= */ false)) {
      batch.add(talk);
      IntStream.range(0, 3).forEach(step -> batch.step());
      Scripted nextTurn = asking(joined(talk.prompt, tokens(random, 10)));
      List.of(asking(tokens(random, 1_000)), asking(tokens(random, 1_000)), nextTurn)
          .forEach(batch::add);
      batch.step();
      assertThat(nextTurn.hasEnded()).isTrue();
    }
  }

  @Test
  void textsThatArriveTogetherComputeTheirBeginningOnceAndShareTheirSteps() {
    SplittableRandom random = new SplittableRandom(2);
    int[] system = tokens(random, 10);
    List<Scripted> texts =
        IntStream.range(0, 8)
            .mapToObj(i ->
                new Scripted(
                    joined(system, new int[] {i, i}), tokens(random, 4), tuned.vocabularySize()))
            .toList();
    try (RunningBatch batch = new PrefixCachedBatch(tuned, weights, /* int8= */ false)) {
      texts.forEach(batch::add);
      IntStream.range(0, 5).forEach(step -> batch.step());
      assertThat(texts)
          .allMatch(Scripted::hasEnded)
          .map(text -> text.reused)
          .containsExactly(0, 10, 10, 10, 10, 10, 10, 10);
      Scripted first = texts.get(0);
      Scripted nextTurn =
          new Scripted(joined(first.prompt, first.answer), new int[1], tuned.vocabularySize());
      batch.add(nextTurn);
      batch.step();
      assertThat(nextTurn.reused).isEqualTo(nextTurn.prompt.length - 1);
    }
  }
}
