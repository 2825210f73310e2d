package io.tributary.training;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.LabelledExamples;
import io.tributary.training.examples.LabelledTexts;
import io.tributary.training.examples.TextTokens;
import io.tributary.training.examples.TokenMarks;
import io.tributary.training.frozen.FrozenHead;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class FrozenHeadTest {
  private static final double RATE = 0.05;
  private static final LocalTraining LOCAL =
      LocalTraining.builder()
          .learningRate(RATE)
          .weightDecay(0.1)
          .gradientClippingNorm(0.5)
          .batchSize(3)
          .steps(7)
          .build()
          .withProximalMu(0.3);
  private static final ParameterUpdate.Moments MOMENTS =
      new ParameterUpdate.Moments(0.9, 0.99, 1e-2);

  private static TransformerConfig config(HeadRules.Pooling pooling, TuningRules.Kind tuning) {
    return TinyModel.CONFIG
        .edit()
        .stack(Stack.ENCODER)
        .head(HeadRules.classification(3, pooling))
        .tuning(TuningRules.of(tuning))
        .build();
  }

  private static TransformerConfig headOnly() {
    return config(HeadRules.Pooling.MEAN, TuningRules.Kind.HEAD_ONLY);
  }

  private static ExampleSource data() {
    byte[] text = TinyModel.text(200);
    LabelledTexts texts = new LabelledTexts(TextTokens.ofBytes(text));
    for (int i = 0; i < 24; i++) {
      texts.add(8L * i, 8L * i + 1 + i % 7, i % 3);
    }
    return new LabelledExamples(texts, TokenMarks.BYTES, 6, 0.25, 1);
  }

  /** The same steps through the whole graph, by an engine that computes every gradient. */
  @ParameterizedTest
  @EnumSource(names = {"MEAN", "FIRST"})
  void theUpdateIsThatOfTheWholeModel(HeadRules.Pooling pooling) {
    TransformerConfig config = config(pooling, TuningRules.Kind.HEAD_ONLY);
    float[] base = TinyModel.weights(config, 1);
    ExampleSource data = data();
    TrainingResult onFeatures;
    Evaluation judged;
    try (TrainingEngine trainer = new TrainingEngine().use(config)) {
      trainer.moments = MOMENTS;
      onFeatures = trainer.train(base, data, LOCAL, RATE, 5, (step, steps, loss) -> {}, () -> {});
      judged = trainer.evaluate(onFeatures.parameters(), data, done -> {}, () -> {});
    }
    float[] whole = base.clone();
    float[] gradient = new float[base.length];
    double lossSum = 0;
    ParameterUpdate update = new ParameterUpdate(config.layout(), LOCAL, RATE, base, MOMENTS);
    BatchStream batches = new BatchStream(data, 5);
    TokenBatch batch = TokenBatch.of(config, 3);
    AnswerEvaluator judge = new AnswerEvaluator(config, 3);
    try (LanguageModelEngine engine = ModelEngines.open(config, 3, true)) {
      for (int step = 0; step < 7; step++) {
        batches.fill(batch, 3);
        lossSum += engine.lossAndGradient(whole, batch, gradient);
        update.apply(whole, gradient);
      }
      for (int i = 0; i < data.heldOut().count(); i += 3) {
        batch.clear();
        for (int j = 0; j < 3 && i + j < data.heldOut().count(); j++) {
          data.heldOut().fill(i + j, batch, j);
        }
        judge.add(engine, whole, batch);
      }
    }
    assertThat(onFeatures.meanLoss()).isCloseTo(lossSum / 7, within(1e-5));
    assertThat(judged.meanLoss()).isCloseTo(judge.evaluation().meanLoss(), within(1e-5));
    assertThat(judged.targetCount()).isEqualTo(judge.evaluation().targetCount());
    double moved = 0;
    for (TensorSpec tensor : config.layout().tensors()) {
      for (int i = (int) tensor.offset(); i < tensor.end(); i++) {
        assertThat((double) onFeatures.parameters()[i])
            .as("%s %d", tensor.name(), i)
            .isCloseTo(whole[i], within(tensor.trainable() ? 1e-5 : 0));
        moved = Math.max(moved, Math.abs(whole[i] - base[i]));
      }
    }
    assertThat(moved).as("something was trained").isGreaterThan(0.01);
  }

  @Test
  void theGradientIsThatOfFiniteDifferences() {
    TransformerConfig config = headOnly();
    TokenBatch batch = TinyModel.batch(config, 4, 2);
    try (FrozenHead head = FrozenHead.open(config, () -> ModelEngines.open(config, 1, true))) {
      float[] values = head.use(TinyModel.weights(config, 1));
      float[] gradient = new float[values.length];
      double loss = head.lossAndGradient(values, batch, gradient);
      assertThat(loss).isPositive();
      float[] unused = new float[values.length];
      for (int i = 0; i < values.length; i++) {
        float kept = values[i];
        values[i] = kept + 0.01f;
        double above = head.lossAndGradient(values, batch, unused);
        values[i] = kept - 0.01f;
        double below = head.lossAndGradient(values, batch, unused);
        values[i] = kept;
        assertThat((above - below) / 0.02).as("%d", i).isCloseTo(gradient[i], within(1e-3));
      }
    }
  }

  @Test
  void whatIsKeptChangesNoBit() {
    TransformerConfig config = headOnly();
    float[] base = TinyModel.weights(config, 1);
    float[] kept;
    try (TrainingEngine trainer = new TrainingEngine().use(config);
        TrainingEngine other = new TrainingEngine().use(config)) {
      kept = train(trainer, base);
      assertThat(train(trainer, base)).as("again").isEqualTo(kept);
      assertThat(train(other, base)).as("by another's vectors").isEqualTo(kept);
    }
    try (TrainingEngine trainer = new TrainingEngine(1, 2).use(config)) {
      assertThat(train(trainer, base)).as("ahead").isEqualTo(kept);
    }
  }

  @Test
  void anotherEncoderIsNoticedWhereverItDiffers() {
    TransformerConfig config = headOnly();
    Layout layout = config.layout();
    float[] base = TinyModel.weights(config, 1);
    try (TrainingEngine trainer = new TrainingEngine().use(config)) {
      train(trainer, base);
      for (String tensor : new String[] {"token.embedding", "layer.1.feedforward.output.weight"}) {
        float[] other = base.clone();
        int at = (int) layout.tensor(tensor).offset() + (tensor.startsWith("token") ? 'o' * 4 : 0);
        other[at] += 1;
        float[] expected; // its engine is closed first, so that the two share no vector
        try (TrainingEngine fresh = new TrainingEngine().use(config)) {
          expected = train(fresh, other);
        }
        assertThat(train(trainer, other)).as(tensor).isEqualTo(expected);
        assertThat(layout.trainableValues(expected))
            .as(tensor)
            .isNotEqualTo(layout.trainableValues(train(trainer, base)));
      }
    }
  }

  private static float[] train(TrainingEngine trainer, float[] base) {
    return trainer
        .train(base, data(), LOCAL, RATE, 5, (step, steps, loss) -> {}, () -> {})
        .parameters();
  }

  @Test
  void servesWhereNothingButAClassifierIsTrained() {
    assertThat(FrozenHead.serves(headOnly())).isTrue();
    assertThat(FrozenHead.serves(config(HeadRules.Pooling.MEAN, TuningRules.Kind.FULL))).isFalse();
    assertThat(FrozenHead.serves(config(HeadRules.Pooling.MEAN, TuningRules.Kind.BIAS_ONLY)))
        .isFalse();
    assertThat(FrozenHead.serves(TinyModel.CONFIG)).isFalse();
  }
}
