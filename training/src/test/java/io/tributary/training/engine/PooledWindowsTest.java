package io.tributary.training.engine;

import static io.tributary.training.backend.BackendCases.CLASSES;
import static io.tributary.training.backend.BackendCases.difference;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.tributary.common.model.TransformerConfig;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.backend.BackendCases;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.pretrained.TinyCheckpoints;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PooledWindowsTest {
  private static final int[] BEGIN = {1};
  private static final int[] END = {2};
  @TempDir static Path directory;
  private static BackendCases cases;

  @BeforeAll
  static void writeCheckpoints() throws IOException {
    cases = new BackendCases(directory);
  }

  private static TransformerConfig model(String family, String objective) {
    return cases.model(
        family,
        "{kind: lora}, head: {window: 16}",
        ", objective: " + objective + (objective.equals("regression") ? "" : CLASSES));
  }

  /** Each text is given by its start and its end in one row of tokens. */
  private static TokenBatch texts(TransformerConfig config, int... bounds) {
    TokenBatch batch = TokenBatch.of(config, bounds.length / 2);
    for (int text = 0; text < batch.sequences(); text++) {
      int start = bounds[2 * text];
      batch.setText(text, BEGIN, i -> 3 + (start + i) % 251, bounds[2 * text + 1] - start, END);
      if (config.head().realTargets()) {
        batch.setValues(text, 1, 0, 1);
      } else {
        batch.setLabel(text, text % 3);
      }
    }
    return batch;
  }

  @Property(seed = "1", tries = 100)
  void windowsHoldEveryTokenOnceAndAreAsFewAndEqualAsPossible(@ForAll long seed) {
    Random random = new Random(seed);
    int room = 1 + random.nextInt(30);
    Document text = new Document(BEGIN, i -> i, 1 + random.nextInt(200), END, room + 2);
    List<Integer> read = new ArrayList<>();
    for (int window = 0; window < text.windows(); window++) {
      TokenBatch one = new TokenBatch(1, room + 2);
      text.fill(window, one, 0);
      List<Integer> tokens =
          IntStream.range(0, one.rows()).filter(one::present).mapToObj(one::input).toList();
      assertThat(tokens).startsWith(1).endsWith(2);
      assertThat(tokens.size() - 2 - text.count() / text.windows()).isBetween(0, 1);
      read.addAll(tokens.subList(1, tokens.size() - 1));
    }
    assertThat(read).isEqualTo(IntStream.range(0, text.count()).boxed().toList());
    assertThat((text.windows() - 1) * room).isLessThan(text.count());
  }

  @Test
  void aTextInThePausesOfADocumentChangesNoBitOfEither() {
    TransformerConfig config = model("bert", "classification");
    float[] weights = TinyCheckpoints.shaken(config.layout(), 1);
    try (FineTuningEngine engine = new FineTuningEngine(config)) {
      float[] document = engine.logits(weights, texts(config, 0, 500));
      float[] text = engine.logits(weights, texts(config, 3, 9));
      List<float[]> between = new ArrayList<>();
      Pauses.fillOnThisThread(
          () -> List.of(() -> between.add(engine.logits(weights, texts(config, 3, 9)))));
      assertThat(engine.logits(weights, texts(config, 0, 500))).isEqualTo(document);
      assertThat(between).hasSizeGreaterThan(1).containsOnly(text);
    } finally {
      Pauses.fillOnThisThread(List::of);
    }
  }

  @Test
  void aDocumentHasTheMeanOfItsWindowsWhateverElseIsInItsBatch() {
    TransformerConfig config = model("bert", "classification");
    float[] weights = TinyCheckpoints.shaken(config.layout(), 1);
    try (FineTuningEngine engine = new FineTuningEngine(config)) {
      TokenBatch cut = texts(config, 0, 5, 0, 10, 10, 20);
      TokenBatch whole = texts(config, 0, 5, 0, 20);
      float[] logits = engine.logits(weights, cut);
      for (int i = 3; i < 6; i++) {
        logits[i] = (logits[i] + logits[i + 3]) / 2;
      }
      assertThat(difference(engine.logits(weights, whole), Arrays.copyOf(logits, 6)))
          .isLessThan(1e-5);
      List<float[]> vectors = engine.vectors(weights, cut, 16);
      float[] mean = new float[16];
      for (int i = 0; i < mean.length; i++) {
        mean[i] = (vectors.get(1)[i] + vectors.get(2)[i]) / 2;
      }
      assertThat(difference(engine.vectors(weights, whole, 16).get(1), mean)).isLessThan(1e-5);
      TokenBatch alone = texts(config, 0, 20);
      assertThat(
              engine
                  .vectorsApart(
                      weights, List.of(texts(config, 0, 5), alone, texts(config, 7, 99)), 16)
                  .get(1))
          .isEqualTo(engine.vectors(weights, alone, 16).get(0));
      assertThat(engine.packedRecords(weights).filter(pack -> pack.offer(alone, gradient -> {})))
          .isEmpty();
    }
  }

  @ParameterizedTest
  @Tag("slow")
  @CsvSource({
    "bert, classification, CPU",
    "llama, classification, CPU",
    "modernbert, multi-label, CPU",
    "roberta, regression, CPU",
    "bert, classification, ND4J"
  })
  void theGradientOfDocumentsAndShortTextsIsTheSlopeOfTheirLoss(
      String family, String objective, BackendKind backend) {
    TransformerConfig config = model(family, objective);
    float[] weights = TinyCheckpoints.shaken(config.layout(), 1);
    float[] gradient = new float[weights.length];
    TokenBatch batch = texts(config, 0, 500, 9, 14, 40, 70); // the first takes two passes
    try (FineTuningEngine engine = new FineTuningEngine(config, backend, Precision.FLOAT32)) {
      assertThat(engine.lossAndGradient(weights, batch, gradient)).isPositive();
      for (TensorSpec tensor :
          List.of(config.layout().tensors().get(1), config.layout().tensor("classifier.weight"))) {
        int[] own = IntStream.range((int) tensor.offset(), (int) tensor.end()).toArray();
        double norm = Math.sqrt(IntStream.of(own).mapToDouble(i -> Math.pow(gradient[i], 2)).sum());
        DoubleUnaryOperator lossAt =
            step -> {
              float[] moved = weights.clone();
              IntStream.of(own).forEach(i -> moved[i] += (float) (step * gradient[i] / norm));
              return engine.lossAndGradient(moved, batch, new float[moved.length]);
            };
        assertThat((lossAt.applyAsDouble(0.001) - lossAt.applyAsDouble(-0.001)) / 0.002)
            .as(tensor.name())
            .isCloseTo(norm, withinPercentage(0.5));
      }
    }
  }

  @Test
  void documentsThatSharePassesHaveTheLogitsOfEachAlone() {
    TransformerConfig config = model("bert", "classification");
    float[] weights = TinyCheckpoints.shaken(config.layout(), 1);
    int[] bounds = {0, 400, 3, 9, 50, 350, 7, 40};
    try (FineTuningEngine engine = new FineTuningEngine(config)) {
      float[] together = engine.logits(weights, texts(config, bounds));
      for (int i = 0; i < 4; i++) {
        assertThat(
                difference(
                    Arrays.copyOfRange(together, 3 * i, 3 * i + 3),
                    engine.logits(weights, texts(config, bounds[2 * i], bounds[2 * i + 1]))))
            .isLessThan(1e-5);
      }
    }
  }
}
