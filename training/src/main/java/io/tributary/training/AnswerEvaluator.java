package io.tributary.training;

import io.tributary.common.job.AnswerSums;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TextModelConfig;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.torch.TorchEngine;

/**
 * Computes loss and accuracy of batches: adds up cross-entropy and right answers. Of a model that
 * predicts several next tokens only the next one counts, so that it compares with others.
 */
final class AnswerEvaluator {
  private final int answers;
  private final int evaluatedSlots;
  private double loss;
  private long targets;
  private long right;
  private final AnswerSums.Counter counter; // of a classifier
  private final EntityTally entities; // of a tagger
  private final ValueTally values; // of real targets
  private final int[] answered; // by slot, of the batch at hand

  /** An evaluator of batches of B sequences. */
  AnswerEvaluator(TextModelConfig config, int sequences) {
    boolean classifier = config.head().kind() == HeadRules.Kind.CLASSIFICATION;
    this.counter = classifier ? new AnswerSums.Counter(config.head().classes()) : null;
    HeadRules head = config.head();
    this.entities = head.kind() == HeadRules.Kind.TOKEN_CLASSIFICATION ? new EntityTally() : null;
    this.values = head.realTargets() ? new ValueTally(head) : null;
    this.answers = head.languageModel() ? config.vocabularySize() : head.classes();
    this.evaluatedSlots = head.perToken() ? sequences * config.contextLength() : sequences;
    this.answered = new int[evaluatedSlots];
  }

  /** Adds what a model answers to a batch. */
  void add(LanguageModelEngine model, float[] parameters, TokenBatch batch) {
    if (model instanceof FineTuningEngine sliced) {
      sliced.logitsAtTargets(parameters, batch, (logits, slot) -> addSlot(logits, 0, batch, slot));
      countEntities(batch);
    } else if (model instanceof TorchEngine torch && torch.scoresItself()) {
      TorchEngine.Score score = torch.score(parameters, batch);
      loss += score.loss();
      right += score.right();
      targets += batch.targetCount();
    } else {
      add(model.logits(parameters, batch), batch);
    }
  }

  /**
   * Adds a batch.
   *
   * @param logits (slots, answers), row-major
   */
  void add(float[] logits, TokenBatch batch) {
    for (int slot = 0; slot < evaluatedSlots; slot++) {
      if (batch.target(slot) != TokenBatch.NO_TARGET) {
        addSlot(logits, slot * answers, batch, slot);
      }
    }
    countEntities(batch);
  }

  private void countEntities(TokenBatch batch) {
    if (entities != null) {
      entities.add(batch, answered);
    }
  }

  private void addSlot(float[] logits, int from, TokenBatch batch, int slot) {
    if (values != null) {
      values.add(logits, from, batch, slot);
      return;
    }
    int target = batch.target(slot);
    if (target < 0 || target >= answers) {
      throw new IllegalArgumentException(
          "target " + target + " is none of the model's " + answers + " answers");
    }
    float largest = logits[from];
    for (int i = 1; i < answers; i++) {
      largest = Math.max(largest, logits[from + i]);
    }
    double sum = 0;
    for (int i = 0; i < answers; i++) {
      sum += Math.exp(logits[from + i] - largest);
    }
    loss += Math.log(sum) + largest - logits[from + target];
    targets++;
    int answer = firstOf(logits, from, largest);
    answered[slot] = answer;
    right += answer == target && logits[from + answer] == largest ? 1 : 0; // NaN never is
    if (counter != null) {
      double[] probabilities = new double[answers];
      for (int i = 0; i < answers; i++) {
        probabilities[i] = Math.exp(logits[from + i] - largest) / sum;
      }
      counter.add(target, probabilities);
    }
  }

  /** The first of the largest answers; the last one if all are NaN. */
  private int firstOf(float[] logits, int from, float largest) {
    int answer = 0;
    while (answer < answers - 1 && logits[from + answer] != largest) {
      answer++;
    }
    return answer;
  }

  /** All that was added. */
  Evaluation evaluation() {
    if (values != null) {
      return values.evaluation();
    }
    return new Evaluation(
        loss,
        targets,
        right,
        entities != null ? entities.sums() : counter == null ? AnswerSums.NONE : counter.sums());
  }
}
