package io.tributary.training.finetune;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.BackendCases;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.Sequence;
import io.tributary.training.backend.cpu.CpuBackend;
import io.tributary.training.engine.ForwardQueue;
import io.tributary.training.engine.Precision;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.pretrained.TinyCheckpoints;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SharedBeginningsTest {
  private static final int TEXTS = 24;
  private static final int SYSTEM = 90;
  private static BackendCases cases;

  @BeforeAll
  static void writeCheckpoints(@TempDir Path directory) throws IOException {
    cases = new BackendCases(directory);
  }

  /** Every fifth text has a second system message, and the last one a third. */
  private static TokenBatch conversations(TransformerConfig config, int from, int to) {
    TokenBatch batch = TokenBatch.of(config, to - from);
    for (int text = from; text < to; text++) {
      Random system = new Random(text == TEXTS - 1 ? 2 : text % 5 == 1 ? 1 : 0);
      Random own = new Random(text + 100L);
      int length = SYSTEM + 25 + text;
      for (int i = 0; i < length; i++) {
        batch.setInput(
            text - from, i, i == SYSTEM ? text : (i < SYSTEM ? system : own).nextInt(200));
        if (i >= length - 4) {
          batch.setTarget(text - from, i, own.nextInt(200));
        }
      }
    }
    return batch;
  }

  private static List<Double> losses(FineTuningEngine engine, float[] weights, TokenBatch batch) {
    Map<Integer, Double> bySlot = new TreeMap<>();
    engine.score(weights, batch, (slot, loss, right) -> bySlot.put(slot, loss));
    return List.copyOf(bySlot.values());
  }

  @ParameterizedTest
  @CsvSource({"llama, CPU", "gpt2, CPU", "gemma3_text, CPU", "llama, ND4J", "gemma3_text, ND4J"})
  void eachTextHasItsOwnLossesAndTheSameBitsWhateverWasScoredBefore(
      String family, BackendKind kind) {
    TransformerConfig config = cases.model(family, BackendCases.LORA, "");
    float[] weights = TinyCheckpoints.shaken(config.layout(), 1);
    TokenBatch all = conversations(config, 0, TEXTS);
    try (FineTuningEngine engine = new FineTuningEngine(config, kind, Precision.FLOAT32)) {
      List<Double> alone = new ArrayList<>();
      for (int text = 0; text < TEXTS; text++) {
        alone.addAll(losses(engine, weights, conversations(config, text, text + 1)));
      }
      List<Double> together = losses(engine, weights, all);
      assertThat(together)
          .zipSatisfy(alone, (found, own) -> assertThat(found).isCloseTo(own, within(1e-4)));
      try (ForwardQueue queue = engine.forwardQueue()) {
        float[] other = TinyCheckpoints.shaken(config.layout(), 2);
        queue.submit(
            same -> losses(engine, other, all), found -> assertThat(found).isNotEqualTo(together));
      }
      try (ForwardQueue queue = engine.forwardQueue()) {
        queue.submit(
            same -> losses(engine, weights, conversations(config, 2, TEXTS)),
            found -> assertThat(found).isNotEmpty());
        queue.submit(
            same -> losses(engine, weights, all), found -> assertThat(found).isEqualTo(together));
      }
    }
  }

  @Test
  void longConversationsThatBeginAlikeShareAStepAndOthersDoNot() {
    TransformerConfig config = cases.model("llama", BackendCases.LORA, "");
    List<Example> texts = Example.of(config, conversations(config, 0, 3), true);
    StepSizes sizes = new StepSizes(config, BackendKind.CPU);
    assertThat(MicroBatch.of(sizes, List.of(texts.get(0), texts.get(2), texts.get(1)), 100, null))
        .extracting(MicroBatch::rows)
        .containsExactly(SYSTEM + 25 + 27, SYSTEM + 26);
  }

  @Test
  void onlyATextWhoseBeginningIsItsOwnComputesIt() {
    TransformerConfig config = cases.model("llama", BackendCases.LORA, "");
    try (Workspace space =
        new Workspace(config, CpuBackend.forTraining(config, Precision.FLOAT32))) {
      space.load(TinyCheckpoints.shaken(config.layout(), 1), KeptActivations.NONE);
      SharedBeginnings beginnings = new SharedBeginnings(space, new Backbone(space));
      List<Sequence> computed = new ArrayList<>();
      beginnings.inMicroBatches(
          Example.of(config, conversations(config, 0, TEXTS), true),
          micro -> computed.addAll(micro.sequences));
      beginnings.forget();
      assertThat(computed)
          .hasSize(TEXTS)
          .filteredOn(text -> text.firstPosition() != SYSTEM)
          .hasSize(1);
    }
  }
}
