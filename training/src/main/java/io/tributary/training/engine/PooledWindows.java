package io.tributary.training.engine;

import io.tributary.common.base.TextWindows;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TextModelConfig;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Computes a batch that has documents, on an engine that sees only their windows. A document's
 * logits are the mean of its windows', and so is the input of its last layer.
 *
 * <p>No pass holds more tokens than the batch could, or the windows of two documents. So memory is
 * bounded, and a document's result does not depend on another record.
 */
@NullMarked
public final class PooledWindows {
  private final HeadEncoder engine;
  private final HeadRules head;
  private final float[] parameters;
  private final TokenBatch batch;
  private final TokenBatch shortTexts;
  private final TokenBatch windows;

  public PooledWindows(
      HeadEncoder engine, TextModelConfig config, float[] parameters, TokenBatch batch) {
    this.engine = engine;
    this.head = config.head();
    this.parameters = parameters;
    this.batch = batch;
    this.shortTexts = batch.withoutDocuments();
    this.windows = TokenBatch.of(config, batch.rows() / TextWindows.length(config));
  }

  /** As {@link HeadEncoder#logits}. */
  public float[] logits() {
    float[] all = engine.logits(parameters, shortTexts).clone();
    for (int slot = 0; slot < batch.slots(); slot++) {
      if (batch.document(slot) != null) {
        System.arraycopy(
            logits(batch.document(slot)), 0, all, slot * head.classes(), head.classes());
      }
    }
    return all;
  }

  private float[] logits(Document document) {
    return mean(
        document,
        head.classes(),
        add -> engine.logitsAtTargets(parameters, windows, (logits, slot) -> add.accept(logits)));
  }

  /** As {@link HeadEncoder#vectors}. */
  public List<float[]> vectors(int width) {
    Iterator<float[]> ofShortTexts = engine.vectors(parameters, shortTexts, width).iterator();
    List<float[]> all = new ArrayList<>();
    for (int slot = 0; slot < batch.slots(); slot++) {
      if (batch.target(slot) != TokenBatch.NO_TARGET && batch.present(slot * batch.length())) {
        all.add(
            batch.document(slot) == null
                ? ofShortTexts.next()
                : mean(
                    batch.document(slot),
                    width,
                    add -> engine.vectors(parameters, windows, width).forEach(add)));
      }
    }
    return all;
  }

  /**
   * As {@link HeadEncoder#lossAndGradient}. A document is read twice, first for its logits, so that
   * its activations are never all in memory.
   */
  public double lossAndGradient(float[] gradient) {
    float[] part = new float[gradient.length];
    Arrays.fill(gradient, 0);
    double loss = shortTexts.targetCount() == 0 ? 0 : addGradient(shortTexts, part, gradient);
    for (int slot = 0; slot < batch.slots(); slot++) {
      Document document = batch.document(slot);
      if (document != null && batch.target(slot) != TokenBatch.NO_TARGET) {
        float[] logits = logits(document);
        loss += turnIntoGradient(logits, slot, 1.0 / document.windows()) / batch.targetCount();
        inPasses(
            document,
            sequence -> windows.setLogitGradient(sequence, logits),
            () -> addGradient(windows, part, gradient));
      }
    }
    return loss;
  }

  /** Adds the share that some sequences have in the batch's mean, and returns that of the loss. */
  private double addGradient(TokenBatch some, float[] part, float[] sum) {
    float share = (float) some.targetCount() / batch.targetCount();
    double loss = engine.lossAndGradient(parameters, some, part);
    for (int i = 0; i < sum.length; i++) {
      sum[i] += share * part[i];
    }
    return share * loss;
  }

  /** Returns the loss of a slot's logits, and turns them into scale · their gradient. */
  private double turnIntoGradient(float[] logits, int slot, double scale) {
    if (head.realTargets()) {
      double loss = 0;
      for (int i = 0; i < logits.length; i++) {
        loss += LogitLoss.of(head).value(logits[i], batch.value(slot, i));
        logits[i] =
            (float)
                (scale * LogitLoss.of(head).slope(logits[i], batch.value(slot, i)) / logits.length);
      }
      return loss / logits.length;
    }
    int target = batch.target(slot);
    double weight = batch.classWeights().ofLoss(target);
    double max = IntStream.range(0, logits.length).mapToDouble(i -> logits[i]).max().orElseThrow();
    double logSum =
        max
            + StrictMath.log(
                IntStream.range(0, logits.length)
                    .mapToDouble(i -> StrictMath.exp(logits[i] - max))
                    .sum());
    double loss = weight * (logSum - logits[target]);
    for (int i = 0; i < logits.length; i++) {
      logits[i] =
          (float) (scale * weight * (StrictMath.exp(logits[i] - logSum) - (i == target ? 1 : 0)));
    }
    return loss;
  }

  /** Returns the mean of the vectors that the passes give, one for each window. */
  private float[] mean(Document document, int width, Consumer<Consumer<float[]>> pass) {
    double[] sum = new double[width];
    inPasses(
        document,
        sequence -> windows.setLabel(sequence, 0),
        () -> pass.accept(vector -> Arrays.setAll(sum, i -> sum[i] + vector[i])));
    float[] mean = new float[width];
    for (int i = 0; i < width; i++) {
      mean[i] = (float) (sum[i] / document.windows());
    }
    return mean;
  }

  private void inPasses(Document document, IntConsumer setTarget, Runnable pass) {
    for (int next = 0; next < document.windows(); ) {
      windows.clear();
      for (int sequence = 0;
          sequence < windows.sequences() && next < document.windows();
          sequence++) {
        document.fill(next++, windows, sequence);
        setTarget.accept(sequence);
      }
      pass.run();
    }
  }
}
