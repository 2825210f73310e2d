package io.tributary.training;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import io.tributary.training.examples.NextTokenExamples;
import io.tributary.training.examples.TextTokens;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TrainingEngineTest {
  private static final TransformerConfig CONFIG = TinyModel.CONFIG;

  private final ExampleSource data =
      new NextTokenExamples(TextTokens.ofBytes(TinyModel.text(400)), 6, 0.1, 1);
  private final TrainingEngine engine = new TrainingEngine().use(CONFIG);

  @AfterEach
  void closeEngine() {
    engine.close();
  }

  /**
   * Two whole steps: forward, backward, proximal term, clipping, moments, decay; against plain
   * double loops. The proximal term is zero in the first.
   */
  @ParameterizedTest
  @ValueSource(doubles = {0, 0.7, 40})
  @Tag("slow")
  void twoStepsAgreeWithTheOracle(double mu) {
    // A large epsilon: with a tiny one, AdamW turns rounding noise of a zero gradient into steps.
    engine.moments = new ParameterUpdate.Moments(0.9, 0.99, 1e-2);
    LocalTraining local =
        LocalTraining.builder()
            .learningRate(0.01)
            .weightDecay(0.1)
            .gradientClippingNorm(0.5)
            .batchSize(3)
            .steps(2)
            .build()
            .withProximalMu(mu);
    float[] base = TinyModel.weights(CONFIG, 1);
    List<Double> losses = new ArrayList<>();
    TrainingResult result =
        engine.train(base, data, local, 0.01, 5, (step, total, loss) -> losses.add(loss), () -> {});

    NaiveTransformer oracle = new NaiveTransformer(CONFIG);
    double[] p = TinyModel.doubles(base);
    double[] m = new double[p.length];
    double[] v = new double[p.length];
    BatchStream batches = new BatchStream(data, 5);
    TokenBatch batch = new TokenBatch(3, 6);
    for (int step = 1; step <= 2; step++) {
      batches.fill(batch, 3);
      assertThat(losses.get(step - 1)).isCloseTo(oracle.loss(p, batch), within(1e-4));
      double[] gradient = oracle.gradient(p, batch);
      double norm = 0;
      for (int i = 0; i < gradient.length; i++) {
        gradient[i] += mu * (p[i] - base[i]);
        norm += gradient[i] * gradient[i];
      }
      double scale = Math.min(1, 0.5 / Math.sqrt(norm));
      assertThat(scale).as("the clipping is tested").isLessThan(1);
      for (TensorSpec tensor : CONFIG.layout().tensors()) {
        double decay = tensor.shape().size() > 1 ? 0.1 : 0;
        for (int i = (int) tensor.offset(); i < tensor.end(); i++) {
          double g = gradient[i] * scale;
          m[i] = 0.9 * m[i] + 0.1 * g;
          v[i] = 0.99 * v[i] + 0.01 * g * g;
          double mean = m[i] / (1 - Math.pow(0.9, step));
          double square = v[i] / (1 - Math.pow(0.99, step));
          p[i] -= 0.01 * (mean / (Math.sqrt(square) + 1e-2) + decay * p[i]);
        }
      }
    }
    for (int i = 0; i < p.length; i++) {
      assertThat((double) result.parameters()[i]).as("%d", i).isCloseTo(p[i], within(1e-5));
    }
    assertThat(result.steps()).isEqualTo(2);
    assertThat(result.examples()).isEqualTo(data.trainingCount());
    assertThat(result.meanLoss()).isCloseTo((losses.get(0) + losses.get(1)) / 2, within(1e-12));
    assertThat(base).as("the base is left alone").isEqualTo(TinyModel.weights(CONFIG, 1));
  }

  @Test
  @Tag("slow")
  void aLargerProximalMuKeepsTheModelNearerToTheOneItStartedFrom() {
    float[] base = TinyModel.weights(CONFIG, 1);
    double before = Double.POSITIVE_INFINITY;
    for (double mu : new double[] {0, 0.3, 1, 3}) {
      LocalTraining local =
          LocalTraining.builder()
              .optimizer(LocalTraining.Optimizer.SGD)
              .learningRate(0.1)
              .weightDecay(0.0)
              .gradientClippingNorm(1e9)
              .batchSize(4)
              .steps(20)
              .build()
              .withProximalMu(mu);
      float[] trained = train(base, local, 5).parameters();
      double moved = 0;
      for (int i = 0; i < base.length; i++) {
        moved += Math.pow((double) trained[i] - base[i], 2);
      }
      assertThat(Math.sqrt(moved)).as("mu %s", mu).isPositive().isLessThan(0.95 * before);
      before = Math.sqrt(moved);
    }
  }

  @Test
  @Tag("slow")
  void sameSeedGivesTheSameBitsAndTrainingLearns() {
    LocalTraining local = LocalTraining.builder().learningRate(0.01).batchSize(4).epochs(5).build();
    float[] base = TinyModel.weights(CONFIG, 1);
    Evaluation before = engine.evaluate(base, data, done -> {}, () -> {});
    TrainingResult first = train(base, local, 5);
    TrainingResult second = train(base, local, 5);
    assertThat(second.parameters()).isEqualTo(first.parameters());
    assertThat(train(base, local, 6).parameters()).isNotEqualTo(first.parameters());
    Evaluation after = engine.evaluate(first.parameters(), data, done -> {}, () -> {});
    assertThat(after.targetCount()).isEqualTo(before.targetCount());
    assertThat(after.meanLoss()).isLessThan(before.meanLoss() - 1);
  }

  @Test
  void evaluationAgreesWithTheOracleByteByByte() {
    float[] parameters = TinyModel.weights(CONFIG, 2);
    NaiveTransformer oracle = new NaiveTransformer(CONFIG);
    double nats = 0;
    long bytes = 0;
    Examples heldOut = data.heldOut();
    for (int i = 0; i < heldOut.count(); i++) {
      TokenBatch batch = new TokenBatch(1, 6);
      heldOut.fill(i, batch, 0);
      nats += oracle.loss(TinyModel.doubles(parameters), batch) * batch.targetCount();
      bytes += batch.targetCount();
    }
    assertThat(data.heldOutTargets()).isEqualTo(bytes);
    Evaluation evaluation = engine.evaluate(parameters, data, done -> {}, () -> {});
    assertThat(evaluation.targetCount()).isEqualTo(bytes).isGreaterThan(20);
    assertThat(evaluation.totalLoss()).isCloseTo(nats, within(1e-3));
    assertThat(evaluation.meanLoss()).isCloseTo(nats / bytes, within(1e-4));
  }

  /** Whoever judges one example does not compute sixteen, and many sites need few engines. */
  @Test
  @Tag("slow")
  void evaluationComputesLittleMoreThanItsExamples() {
    Map<Integer, Integer> computed = new TreeMap<>(); // sequences, by examples
    List<Integer> opened = new ArrayList<>();
    float[] parameters = TinyModel.weights(CONFIG, 2);
    for (int bytes = 30; bytes <= 1000; bytes += 10) {
      ExampleSource some =
          new NextTokenExamples(TextTokens.ofBytes(TinyModel.text(bytes)), 6, 0.1, 1);
      AtomicInteger sequences = new AtomicInteger();
      try (TrainingEngine counted = new TrainingEngine().use(CONFIG)) {
        counted.computeWith((config, batchSize, forTraining) -> {
          opened.add(batchSize);
          return new CountingEngine(CONFIG, batchSize, sequences);
        });
        assertThat(counted.evaluate(parameters, some, done -> {}, () -> {}).targetCount())
            .isEqualTo(some.heldOutTargets());
      }
      computed.put(some.heldOut().count(), sequences.get());
    }
    assertThat(computed).containsEntry(1, 1).containsEntry(16, 16);
    assertThat(computed).hasSizeGreaterThan(10);
    computed.forEach((examples, sequences) ->
        assertThat(sequences)
            .as("%d examples", examples)
            .isBetween(examples, Math.max(examples + 3, examples * 13 / 10)));
    assertThat(new TreeSet<>(opened)).containsExactly(1, 4, 16);
  }

  /** Answers zeros. */
  private record CountingEngine(TextModelConfig config, int batchSize, AtomicInteger sequences)
      implements LanguageModelEngine {
    @Override
    public double lossAndGradient(float[] parameters, TokenBatch batch, float[] gradient) {
      throw new AssertionError("nobody trains");
    }

    @Override
    public float[] logits(float[] parameters, TokenBatch batch) {
      var unusedSum = sequences.addAndGet(batchSize);
      return new float[batch.slots() * config.vocabularySize()];
    }

    @Override
    public void close() {}
  }

  @Test
  void stepsFollowFromWindowsAndEpochs() {
    ExampleSource windows = new NextTokenExamples(TextTokens.ofBytes(new byte[601]), 6, 0, 1);
    assertThat(windows.trainingCount()).isEqualTo(100);
    assertThat(TrainingEngine.stepCount(windows, epochs(8, 1))).isEqualTo(13);
    assertThat(TrainingEngine.stepCount(windows, epochs(8, 2))).isEqualTo(25);
    assertThat(TrainingEngine.stepCount(windows, LocalTraining.ofSteps(1, 8, 7))).isEqualTo(7);
  }

  private static LocalTraining epochs(int batchSize, int epochs) {
    return LocalTraining.builder().learningRate(1.0).batchSize(batchSize).epochs(epochs).build();
  }

  @Test
  void cancellationStopsBeforeTheNextStep() {
    LocalTraining local = LocalTraining.ofSteps(0.01, 4, 1000);
    List<Integer> steps = new ArrayList<>();
    float[] base = TinyModel.weights(CONFIG, 1);
    assertThatThrownBy(() ->
            engine.train(
                base,
                data,
                local,
                0.01,
                1,
                (step, total, loss) -> steps.add(step),
                () -> {
                  if (steps.size() == 3) {
                    throw new CancellationException("enough");
                  }
                }))
        .isInstanceOf(CancellationException.class)
        .hasMessage("enough");
    assertThat(steps).containsExactly(1, 2, 3);
  }

  @Test
  void divergenceIsAnErrorAndNotAModel() {
    float[] base = TinyModel.weights(CONFIG, 1);
    Arrays.fill(base, Float.NaN);
    LocalTraining local = LocalTraining.ofSteps(0.01, 4, 2);
    assertThatThrownBy(() -> train(base, local, 1))
        .isInstanceOf(TrainingDivergedException.class)
        .hasMessage("loss is NaN at step 1: lower local.learning-rate");
  }

  @Test
  void wrongModelOrDataIsRefused() {
    LocalTraining local = LocalTraining.ofSteps(0.01, 4, 2);
    assertThatThrownBy(() -> train(new float[3], local, 1))
        .hasMessageContaining("parameters have 3 values but the model has");
    ExampleSource other = new NextTokenExamples(TextTokens.ofBytes(TinyModel.text(100)), 7, 0.1, 1);
    float[] base = TinyModel.weights(CONFIG, 1);
    assertThatThrownBy(() -> engine.evaluate(base, other, done -> {}, () -> {}))
        .hasMessageContaining("context of 7 but the model's is 6");
  }

  private TrainingResult train(float[] base, LocalTraining local, long seed) {
    return engine.train(
        base, data, local, local.learningRate(), seed, TrainingProgress.NONE, () -> {});
  }
}
