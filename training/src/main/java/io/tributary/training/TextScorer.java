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
import java.util.Arrays;
import java.util.BitSet;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Scores a model on each text, in packed batches. Every model gets the same masked tokens. */
@NullMarked
public final class TextScorer {
  private final TextModelConfig config;
  private final LanguageModelEngine model;
  private final float[] parameters;
  private final int batchSize;

  TextScorer(TextModelConfig config, LanguageModelEngine model, float[] parameters, int batchSize) {
    this.config = config;
    this.model = model;
    this.parameters = parameters;
    this.batchSize = batchSize;
  }

  /**
   * Scores usable texts: for a language model window by window, and otherwise each as one example.
   *
   * @param each gets the examples in their order, with their text's place among the chosen ones
   */
  public void score(
      RecordExamples texts, int[] chosen, Runnable windowDone, ObjIntConsumer<ScoredExample> each) {
    scoreInto(Optional.empty(), texts, chosen, windowDone, each);
  }

  /** As {@link #score}, and returns the sums that a site would report of these texts. */
  public Evaluation evaluate(
      RecordExamples texts, int[] chosen, Runnable windowDone, ObjIntConsumer<ScoredExample> each) {
    AnswerEvaluator total = new AnswerEvaluator(config, 1);
    scoreInto(Optional.of(total), texts, chosen, windowDone, each);
    return total.evaluation();
  }

  private void scoreInto(
      Optional<AnswerEvaluator> total,
      RecordExamples texts,
      int[] chosen,
      Runnable windowDone,
      ObjIntConsumer<ScoredExample> each) {
    if (config.head().languageModel()) {
      scoreTokens(total, texts, chosen, windowDone, each);
      return;
    }
    try (var packer = BatchPacker.ofLogits(config, model, batchSize, parameters)) {
      for (int i = 0; i < chosen.length; i++) {
        int place = i;
        AnswerEvaluator tagged = config.head().perToken() ? new AnswerEvaluator(config, 1) : null;
        windows(
            texts,
            chosen[i],
            one ->
                packer.add(
                    one,
                    logits -> {
                      total.ifPresent(sums -> sums.add(logits, one));
                      if (tagged != null) {
                        tagged.add(logits, one);
                      } else {
                        each.accept(scored(one, logits.get(0)), place);
                      }
                      windowDone.run();
                    }));
        if (tagged != null) {
          packer.then(() -> each.accept(found(tagged.evaluation()), place));
        }
      }
      packer.finish();
    }
  }

  private void scoreTokens(
      Optional<AnswerEvaluator> total,
      RecordExamples texts,
      int[] chosen,
      Runnable windowDone,
      ObjIntConsumer<ScoredExample> each) {
    int size = model instanceof TorchEngine ? 1 : batchSize; // PyTorch scores only whole batches
    try (BatchPacker<Evaluation> packer =
        new BatchPacker<>(
            config,
            model,
            size,
            (engine, batch) -> AnswerEvaluator.ofEachSequence(config, engine, parameters, batch))) {
      for (int i = 0; i < chosen.length; i++) {
        int place = i;
        windows(
            texts,
            chosen[i],
            one ->
                packer.add(
                    one,
                    window -> {
                      total.ifPresent(sums -> sums.add(window));
                      each.accept(
                          new ScoredExample.Tokens(
                              window.totalLoss(),
                              window.targetCount(),
                              window.rightCount(),
                              window.rightAnswers()),
                          place);
                      windowDone.run();
                    }));
      }
      packer.finish();
    }
  }

  /** The positions of a language model's example at which its likeliest token is the target. */
  public BitSet rightTokens(TokenBatch example) {
    if (model instanceof TorchEngine torch) {
      return torch.rightTokens(parameters, example);
    }
    BitSet right = new BitSet();
    if (model instanceof FineTuningEngine tuned) {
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

  /** Gives each window of a text as a new batch of one. */
  private void windows(RecordExamples texts, int text, Consumer<TokenBatch> each) {
    TokenBatch reused = TokenBatch.of(config, 1);
    texts.fill(
        text,
        true,
        new CounterRandom(text, "scored text"),
        reused,
        () -> {
          TokenBatch one = TokenBatch.of(config, 1);
          one.setSequence(0, reused);
          each.accept(one);
        });
  }

  private static ScoredExample.Found found(Evaluation text) {
    return ScoredExample.Found.of(text.totalLoss(), text.targetCount(), text.answers().counts());
  }

  private ScoredExample scored(TokenBatch one, float[] logits) {
    HeadRules head = config.head();
    if (head.kind() == HeadRules.Kind.MULTI_LABEL) {
      ValueTally tally = new ValueTally(head);
      tally.add(logits, one, 0);
      return found(tally.evaluation()).withLogits(logits);
    }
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
