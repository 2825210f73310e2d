package io.tributary.training.engine;

import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.stated.TextWindows;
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
 * <p>No pass holds more tokens than the batch could. So memory is bounded. The windows of several
 * documents share a pass.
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
    int[] slots = documentSlots().toArray();
    float[][] means = logits(slots);
    for (int slot : slots) {
      System.arraycopy(means[slot], 0, all, slot * head.classes(), head.classes());
    }
    return all;
  }

  private float[][] logits(int... slots) {
    return means(
        slots,
        head.classes(),
        add -> engine.logitsAtTargets(parameters, windows, (logits, slot) -> add.accept(logits)));
  }

  private IntStream documentSlots() {
    return IntStream.range(0, batch.slots()).filter(slot -> batch.document(slot) != null);
  }

  /** As {@link HeadEncoder#vectors}. */
  public List<float[]> vectors(int width) {
    Iterator<float[]> ofShortTexts = engine.vectors(parameters, shortTexts, width).iterator();
    float[][] means =
        means(
            documentSlots().toArray(),
            width,
            add -> engine.vectors(parameters, windows, width).forEach(add));
    List<float[]> all = new ArrayList<>();
    for (int slot = 0; slot < batch.slots(); slot++) {
      if (batch.target(slot) != TokenBatch.NO_TARGET && batch.present(slot * batch.length())) {
        all.add(batch.document(slot) == null ? ofShortTexts.next() : means[slot]);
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
        float[] logits = logits(slot)[slot];
        loss += turnIntoGradient(logits, slot, 1.0 / document.windows()) / batch.targetCount();
        inPasses(
            new int[] {slot},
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

  /** Returns by slot the mean of the vectors that the passes give, one for each window. */
  private float[][] means(int[] slots, int width, Consumer<Consumer<float[]>> pass) {
    double[][] sums = new double[batch.slots()][width];
    var owners =
        IntStream.of(slots)
            .flatMap(slot -> IntStream.range(0, batch.document(slot).windows()).map(any -> slot))
            .iterator();
    inPasses(
        slots,
        sequence -> windows.setLabel(sequence, 0),
        () ->
            pass.accept(vector -> {
              double[] sum = sums[owners.nextInt()];
              Arrays.setAll(sum, i -> sum[i] + vector[i]);
            }));
    float[][] means = new float[batch.slots()][width];
    for (int slot : slots) {
      for (int i = 0; i < width; i++) {
        means[slot][i] = (float) (sums[slot][i] / batch.document(slot).windows());
      }
    }
    return means;
  }

  private void inPasses(int[] slots, IntConsumer setTarget, Runnable pass) {
    int filled = 0;
    windows.clear();
    for (int slot : slots) {
      Document document = batch.document(slot);
      for (int next = 0; next < document.windows(); next++) {
        if (filled == windows.sequences()) {
          pass.run();
          Pauses.offer();
          windows.clear();
          filled = 0;
        }
        document.fill(next, windows, filled);
        setTarget.accept(filled++);
      }
    }
    pass.run();
  }
}
