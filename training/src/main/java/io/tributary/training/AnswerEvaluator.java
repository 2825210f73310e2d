package io.tributary.training;

import io.tributary.common.head.StoredFields;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.scores.RightAnswers;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.pretrained.checkpoint.ConstrainedTags;
import io.tributary.training.torch.TorchEngine;
import java.io.IOException;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Computes loss and accuracy of batches: adds up cross-entropy and right answers. Of a model that
 * predicts several next tokens only the next one counts, so that it compares with others.
 */
final class AnswerEvaluator {
  private final HeadRules head;
  private final int answers;
  private double loss;
  private long targets;
  private long right;
  private long wholeAnswers;
  private long rightAnswers;
  private long wholeCalls;
  private long rightCalls;
  private final BitSet rightSlots = new BitSet(); // of the batch at hand
  private final AnswerSums.Counter counter; // of a classifier
  private final EntityTally entities; // of a tagger
  private final ValueTally values; // of real targets
  private final float[][] answered; // a tagger's logits by slot, of the batch at hand

  /** An evaluator of batches of B sequences. */
  AnswerEvaluator(TextModelConfig config, int sequences) {
    boolean classifier = config.head().kind() == HeadRules.Kind.CLASSIFICATION;
    this.counter = classifier ? new AnswerSums.Counter(config.head().classes()) : null;
    this.head = config.head();
    this.entities =
        head.kind() == HeadRules.Kind.TOKEN_CLASSIFICATION
            ? new EntityTally(ConstrainedTags.suit(config))
            : null;
    this.values = head.realTargets() ? new ValueTally(head) : null;
    this.answers = head.languageModel() ? config.vocabularySize() : head.classes();
    this.answered = new float[entities == null ? 0 : sequences * config.contextLength()][];
  }

  /** Adds what a model answers to a batch. */
  void add(LanguageModelEngine model, float[] parameters, TokenBatch batch) {
    if (model instanceof TorchEngine torch && head.languageModel()) {
      TorchEngine.Score score = torch.score(parameters, batch);
      addTokens(score.loss(), batch.targetCount(), score.right().cardinality());
      rightSlots.or(score.right());
      countAnswers(batch, 0, batch.sequences());
    } else if (model instanceof FineTuningEngine tuned && head.languageModel()) {
      tuned.score(parameters, batch, this::addToken);
      countAnswers(batch, 0, batch.sequences());
    } else {
      add((same, each) -> model.logitsAtTargets(parameters, same, each), batch);
    }
  }

  /** The same for anything that gives the logits of each slot with a target. */
  void add(BiConsumer<TokenBatch, ObjIntConsumer<float[]>> model, TokenBatch batch) {
    model.accept(batch, (logits, slot) -> addSlot(logits, batch, slot));
    countAnswers(batch, 0, batch.sequences());
    if (entities != null) {
      entities.add(batch, answered);
    }
  }

  /** The same with a row of logits for each slot that has a target. */
  void add(List<float[]> logits, TokenBatch batch) {
    Iterator<float[]> rows = logits.iterator();
    add(
        (same, each) ->
            IntStream.range(0, batch.slots())
                .filter(slot -> batch.target(slot) != TokenBatch.NO_TARGET)
                .forEach(slot -> each.accept(rows.next(), slot)),
        batch);
  }

  /** Adds a language model's evaluation of other sequences. */
  void add(Evaluation other) {
    addTokens(other.totalLoss(), other.targetCount(), other.rightCount());
    if (other.rightAnswers() != null) {
      wholeAnswers += other.rightAnswers().total();
      rightAnswers += other.rightAnswers().right();
      RightAnswers calls = other.rightAnswers().calls();
      wholeCalls += calls == null ? 0 : calls.total();
      rightCalls += calls == null ? 0 : calls.right();
    }
  }

  /** Counts the answers of these sequences, once all their tokens are added. */
  private void countAnswers(TokenBatch batch, int from, int to) {
    for (int sequence = from; sequence < to; sequence++) {
      int start = sequence * batch.length();
      int end = start + batch.answersEnd(sequence);
      for (int slot = start; slot <= end; slot++) {
        if (slot == end || batch.target(slot) == TokenBatch.NO_TARGET) {
          if (slot > start) {
            wholeAnswers++;
            int isRight = rightSlots.nextClearBit(start) >= slot ? 1 : 0;
            rightAnswers += isRight;
            int first = sequence * batch.length();
            if (batch.callsTool(sequence, start - first, slot - first)) {
              wholeCalls++;
              rightCalls += isRight;
            }
          }
          start = slot + 1;
        }
      }
    }
    rightSlots.clear();
  }

  private void addToken(int slot, double ownLoss, boolean isRight) {
    addTokens(ownLoss, 1, isRight ? 1 : 0);
    rightSlots.set(slot, isRight);
  }

  private void addTokens(double summedLoss, long count, long rightCount) {
    loss += summedLoss;
    targets += count;
    right += rightCount;
  }

  /** Evaluates a language model on each sequence of a batch. */
  static List<Evaluation> ofEachSequence(
      TextModelConfig config, LanguageModelEngine model, float[] parameters, TokenBatch batch) {
    List<AnswerEvaluator> each =
        Stream.generate(() -> new AnswerEvaluator(config, 1)).limit(batch.sequences()).toList();
    if (each.size() == 1) {
      each.get(0).add(model, parameters, batch);
      return List.of(each.get(0).evaluation());
    }
    if (model instanceof FineTuningEngine tuned) {
      tuned.score(
          parameters,
          batch,
          (slot, loss, right) -> each.get(slot / batch.length()).addToken(slot, loss, right));
    } else {
      model.logitsAtTargets(
          parameters,
          batch,
          (logits, slot) -> each.get(slot / batch.length()).addSlot(logits, batch, slot));
    }
    for (int sequence = 0; sequence < each.size(); sequence++) {
      each.get(sequence).countAnswers(batch, sequence, sequence + 1);
    }
    return each.stream().map(AnswerEvaluator::evaluation).toList();
  }

  private void addSlot(float[] logits, TokenBatch batch, int slot) {
    if (values != null) {
      values.add(logits, batch, slot);
      targets++;
      return;
    }
    int target = batch.target(slot);
    if (target < 0 || target >= answers) {
      throw new IllegalArgumentException(
          "target " + target + " is none of the model's " + answers + " answers");
    }
    float largest = logits[0];
    for (int i = 1; i < answers; i++) {
      largest = Math.max(largest, logits[i]);
    }
    double sum = 0;
    for (int i = 0; i < answers; i++) {
      sum += Math.exp(logits[i] - largest);
    }
    int answer = firstOf(logits, largest);
    if (entities != null) {
      answered[slot] = logits.clone();
    }
    boolean isRight = answer == target && logits[answer] == largest; // NaN never is
    addToken(slot, Math.log(sum) + largest - logits[target], isRight);
    if (counter != null) {
      double[] probabilities = new double[answers];
      for (int i = 0; i < answers; i++) {
        probabilities[i] = Math.exp(logits[i] - largest) / sum;
      }
      counter.add(target, probabilities);
    }
  }

  /** The first of the largest answers; the last one if all are NaN. */
  private int firstOf(float[] logits, float largest) {
    int answer = 0;
    while (answer < answers - 1 && logits[answer] != largest) {
      answer++;
    }
    return answer;
  }

  /** Saves or restores the sums, which are all that it keeps of a language model. */
  void store(StoredFields fields) throws IOException {
    loss = fields.real(loss);
    targets = fields.whole(targets);
    right = fields.whole(right);
    // A negative count announces those of calls, so a state without calls stays as it was.
    long stored = fields.whole(wholeCalls == 0 ? wholeAnswers : -wholeAnswers);
    wholeAnswers = Math.abs(stored);
    rightAnswers = fields.whole(rightAnswers);
    if (stored < 0) {
      wholeCalls = fields.whole(wholeCalls);
      rightCalls = fields.whole(rightCalls);
    }
  }

  long targetCount() {
    return targets;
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
        entities != null ? entities.sums() : counter == null ? AnswerSums.NONE : counter.sums(),
        wholeAnswers == 0
            ? null
            : new RightAnswers(
                rightAnswers,
                wholeAnswers,
                wholeCalls == 0 ? null : new RightAnswers(rightCalls, wholeCalls, null)));
  }
}
