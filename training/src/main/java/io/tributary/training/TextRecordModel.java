package io.tributary.training;

import io.tributary.common.model.TextModelConfig;
import io.tributary.common.privacy.NoisySum;
import io.tributary.common.tensor.Layout;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.RecordExamples;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.finetune.PackedRecords;
import java.util.Optional;
import java.util.random.RandomGenerator;

/** A model of texts on one record at a time. */
final class TextRecordModel implements RecordModel {
  private final TextModelConfig config;
  private final LanguageModelEngine model;
  private final Layout layout;
  private final float[] parameters;
  private final RecordExamples texts;
  private final float[] gradient;
  private final Optional<PackedRecords> packed;

  TextRecordModel(
      TextModelConfig config,
      LanguageModelEngine model,
      Layout layout,
      float[] parameters,
      RecordExamples texts) {
    this.config = config;
    this.model = model;
    this.layout = layout;
    this.parameters = parameters;
    this.texts = texts;
    this.gradient = new float[parameters.length];
    this.packed =
        model instanceof FineTuningEngine tuned
            ? tuned.packedRecords(parameters)
            : Optional.empty();
  }

  @Override
  public Layout layout() {
    return layout;
  }

  @Override
  public float[] parameters() {
    return parameters;
  }

  @Override
  public void addGradient(int text, RandomGenerator random, NoisySum sum) {
    offerGradient(text, random, sum);
    flush(sum);
  }

  @Override
  public void offerGradient(int text, RandomGenerator random, NoisySum sum) {
    TokenBatch one = TokenBatch.of(config, 1);
    texts.fill(
        text,
        false,
        random,
        one,
        () -> {
          if (model instanceof FrozenHead frozen) {
            frozen.addClipped(parameters, one, sum);
          } else if (packed.isEmpty()
              || !packed.get().offer(one, each -> sum.addRecord(layout, each))) {
            double unusedLoss = model.lossAndGradient(parameters, one, gradient);
            sum.addRecord(layout, gradient);
          }
        });
  }

  @Override
  public void flush(NoisySum sum) {
    packed.ifPresent(records -> records.flush(each -> sum.addRecord(layout, each)));
  }

  @Override
  public double loss(int text, RandomGenerator random) {
    TokenBatch one = TokenBatch.of(config, 1);
    AnswerEvaluator evaluator = new AnswerEvaluator(config, 1);
    texts.fill(text, true, random, one, () -> evaluator.add(model, parameters, one));
    return evaluator.evaluation().totalLoss() / evaluator.evaluation().targetCount();
  }
}
