package io.tributary.training.finetune;

import io.tributary.common.model.HeadRules;
import io.tributary.common.model.ModelTensors;
import io.tributary.training.backend.Tensor;
import io.tributary.training.engine.ClassWeights;
import io.tributary.training.engine.LogitLoss;
import io.tributary.training.engine.TokenBatch;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * From some of the backbone's vectors to logits and their loss: by the vocabulary's matrix or a
 * classifier, in some heads after a hidden layer.
 */
final class Head {
  private final Workspace space;
  private final HeadLayer hidden; // or null
  private final Linear last;
  private final Optional<TokenRows> trainedRows;
  private final Tensor factors; // of the logits, applied to the narrower input; or null
  private Tensor input; // of the last layer

  Head(Workspace space) {
    this.space = space;
    this.trainedRows = TokenRows.ofHead(space);
    this.factors = space.factors(own -> own.logitDivisor() == null ? null : 1 / own.logitDivisor());
    this.hidden = HeadLayer.of(space);
    this.last =
        new Linear(
            space,
            space.config.head().languageModel() ? ModelTensors.HEAD : ModelTensors.CLASSIFIER);
  }

  int answers() {
    return last.outputs;
  }

  /** What the last layer reads. */
  Tensor lastInput(Tensor x) {
    if (factors != null) {
      Tensor scaled = space.scratch("head.scaled", x.rows(), x.columns());
      space.backend.multiply(x, factors, scaled);
      return scaled;
    }
    return hidden == null ? x : hidden.forward(x);
  }

  /** From (rows, d) to logits (rows, answers), valid until the next call. */
  Tensor forward(Tensor x) {
    input = lastInput(x);
    Tensor logits = last.forward(input, false, space.scratch("logits", x.rows(), answers()));
    trainedRows.ifPresent(rows -> rows.addLogits(input, logits));
    return logits;
  }

  /**
   * Returns the sum of the rows' losses, as transformers has them, and turns the logits into scale
   * · their gradient.
   *
   * @param slots of the batch, one for each row of the logits
   */
  double loss(Tensor logits, TokenBatch batch, int[] slots, float scale) {
    HeadRules rules = space.config.head();
    if (!rules.realTargets() && !batch.holdsLogitGradients()) {
      return crossEntropy(
          logits, IntStream.of(slots).map(batch::target).toArray(), batch.classWeights(), scale);
    }
    float[] targets = new float[slots.length * answers()];
    for (int i = 0; i < targets.length; i++) {
      targets[i] =
          batch.value(slots[i / answers()], i % answers())
              * (batch.holdsLogitGradients() ? scale : 1);
    }
    if (batch.holdsLogitGradients()) {
      space.backend.write(targets, logits);
      return 0;
    }
    return space.backend.logitLoss(LogitLoss.of(rules), logits, targets, scale);
  }

  /** Neighbouring rows of equal weight take one call, so without class weights all rows do. */
  private double crossEntropy(Tensor logits, int[] targets, ClassWeights weights, float scale) {
    double loss = 0;
    for (int first = 0, end = 0; first < targets.length; first = end) {
      double weight = weights.ofLoss(targets[first]);
      while (end < targets.length && weights.ofLoss(targets[end]) == weight) {
        end++;
      }
      Tensor rows = logits.rows(first, end - first);
      int[] wanted = Arrays.copyOfRange(targets, first, end);
      loss += weight * space.backend.crossEntropy(rows, wanted, (float) (weight * scale));
    }
    return loss;
  }

  /** Writes the gradient (rows, d) of the rows that were given last. */
  void backward(Tensor gradLogits, Tensor gradInput) {
    last.backward(gradLogits, false, gradInput);
    trainedRows.ifPresent(rows -> rows.logitsBackward(input, gradLogits, gradInput));
    if (factors != null) {
      space.backend.multiply(gradInput, factors, gradInput);
    }
    if (hidden != null) {
      space.backend.copy(hidden.backward(gradInput), gradInput);
    }
  }
}
