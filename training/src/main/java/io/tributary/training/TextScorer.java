package io.tributary.training;

import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.random.CounterRandom;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.LogitLoss;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.RecordExamples;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.scoring.ScoredExample;
import io.tributary.training.torch.TorchEngine;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Scores a model on one text at a time. Every model gets the same masked tokens. */
@NullMarked
public final class TextScorer {
  private final TextModelConfig config;
  private final LanguageModelEngine model;
  private final float[] parameters;
  private final TokenBatch one;

  TextScorer(TextModelConfig config, LanguageModelEngine model, float[] parameters) {
    this.config = config;
    this.model = model;
    this.parameters = parameters;
    this.one = TokenBatch.of(config, 1);
  }

  /** Scores a usable text: a language model window by window, and any other as one example. */
  public List<ScoredExample> score(RecordExamples texts, int text, Runnable windowDone) {
    HeadRules.Kind kind = config.head().kind();
    if (kind == HeadRules.Kind.TOKEN_CLASSIFICATION) {
      Evaluation whole = evaluate(texts, new int[] {text}, windowDone);
      return List.of(
          ScoredExample.Found.of(whole.totalLoss(), whole.targetCount(), whole.answers().counts()));
    }
    List<ScoredExample> scored = new ArrayList<>();
    fill(
        texts,
        text,
        () -> {
          scored.add(
              kind.languageModel()
                  ? window()
                  : kind == HeadRules.Kind.MULTI_LABEL ? labels() : classOrNumber());
          windowDone.run();
        });
    return scored;
  }

  /** Adds up these texts, as a site does with its validation set. */
  public Evaluation evaluate(RecordExamples texts, int[] chosen, Runnable windowDone) {
    AnswerEvaluator evaluator = new AnswerEvaluator(config, 1);
    for (int text : chosen) {
      fill(
          texts,
          text,
          () -> {
            evaluator.add(model, parameters, one);
            windowDone.run();
          });
    }
    return evaluator.evaluation();
  }

  /** The positions of a language model's example at which its likeliest token is the target. */
  public BitSet rightTokens(TokenBatch example) {
    if (model instanceof TorchEngine torch) {
      return torch.rightTokens(parameters, example);
    }
    BitSet right = new BitSet();
    if (model instanceof FineTuningEngine tuned && tuned.scoresOnDevice()) {
      tuned.score(parameters, example, (slot, loss, isRight) -> right.set(slot, isRight));
      return right;
    }
    model.logitsAtTargets(
        parameters,
        example,
        (logits, slot) -> right.set(slot, likeliest(logits) == example.target(slot)));
    return right;
  }

  private int likeliest(float[] logits) {
    int best = 0;
    for (int i = 0; i < config.vocabularySize(); i++) {
      best = logits[i] > logits[best] ? i : best;
    }
    return best;
  }

  private void fill(RecordExamples texts, int text, Runnable filled) {
    texts.fill(text, true, new CounterRandom(text, "scored text"), one, filled);
  }

  private ScoredExample window() {
    AnswerEvaluator evaluator = new AnswerEvaluator(config, 1);
    evaluator.add(model, parameters, one);
    Evaluation window = evaluator.evaluation();
    return new ScoredExample.Tokens(window.totalLoss(), window.targetCount(), window.rightCount());
  }

  private ScoredExample labels() {
    float[] logits = Arrays.copyOf(model.logits(parameters, one), config.head().classes());
    ValueTally tally = new ValueTally(config.head());
    tally.add(logits, one, 0);
    Evaluation text = tally.evaluation();
    return ScoredExample.Found.of(text.totalLoss(), text.targetCount(), text.answers().counts())
        .withLogits(logits);
  }

  private ScoredExample classOrNumber() {
    HeadRules head = config.head();
    float[] logits = model.logits(parameters, one);
    if (head.kind() == HeadRules.Kind.REGRESSION) {
      float label = one.value(0, 0);
      return new ScoredExample.Value(
          LogitLoss.of(head).value(logits[0], label),
          head.centre() + head.spread() * label,
          head.centre() + head.spread() * logits[0]);
    }
    double max = IntStream.range(0, head.classes()).mapToDouble(c -> logits[c]).max().orElseThrow();
    double[] odds =
        IntStream.range(0, head.classes()).mapToDouble(c -> Math.exp(logits[c] - max)).toArray();
    double sum = Arrays.stream(odds).sum();
    int label = one.target(0);
    return ScoredExample.Choice.of(
        Math.log(sum) + max - logits[label],
        label,
        Arrays.stream(odds).map(each -> each / sum).toArray());
  }
}
