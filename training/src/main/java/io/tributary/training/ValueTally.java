package io.tributary.training;

import io.tributary.common.job.AnswerSums;
import io.tributary.common.model.HeadRules;
import io.tributary.common.tags.MatchCounter;
import io.tributary.common.tags.ThresholdCounts;
import io.tributary.training.engine.LogitLoss;
import io.tributary.training.engine.TokenBatch;
import java.util.List;

/** Adds up the loss and the scores of a head with real targets: several labels, or a number. */
final class ValueTally {
  private final HeadRules head;
  private final MatchCounter labels;
  private final ThresholdCounts.Counter thresholds;
  private final double[] moments =
      new double[4]; // of a number: Σ label, Σ label², Σ answer, Σ answer²
  private double loss;
  private long texts;

  ValueTally(HeadRules head) {
    this.head = head;
    this.thresholds = new ThresholdCounts.Counter(head.classes());
    this.labels = new MatchCounter(head.classes());
  }

  /** Adds a slot's logits. */
  void add(float[] logits, TokenBatch batch, int slot) {
    texts++;
    for (int i = 0; i < head.classes(); i++) {
      loss += LogitLoss.of(head).value(logits[i], batch.value(slot, i)) / head.classes();
    }
    if (head.kind() == HeadRules.Kind.MULTI_LABEL) {
      labels.addLabels(i -> batch.value(slot, i) > 0, i -> logits[i] > 0);
      thresholds.add(i -> batch.value(slot, i) > 0, logits);
      return;
    }
    double label = batch.value(slot, 0);
    double answer = logits[0];
    moments[0] += label;
    moments[1] += label * label;
    moments[2] += answer;
    moments[3] += answer * answer;
  }

  Evaluation evaluation() {
    if (!Double.isFinite(loss)) {
      return new Evaluation(loss, texts, 0, AnswerSums.NONE);
    }
    if (head.kind() == HeadRules.Kind.REGRESSION) {
      return new Evaluation(
          loss,
          texts,
          0,
          AnswerSums.of(List.of(), List.of(loss, moments[0], moments[1], moments[2], moments[3])));
    }
    List<Long> counts = labels.counts();
    return new Evaluation(
        loss,
        texts,
        counts.get(counts.size() - 1),
        new AnswerSums(counts, List.of(), List.of(), thresholds.counted().counts()));
  }
}
