package io.tributary.training.finetune;

import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.Precision;
import io.tributary.training.engine.TokenBatch;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.ObjIntConsumer;

/**
 * Loss, gradient and logits of a model with a frozen base, for batches of any size. Padding is left
 * out, and the rest is split into micro-batches whose gradients add up. That split follows from the
 * job alone and never from the machine, so the bits do too.
 */
public final class FineTuningEngine implements LanguageModelEngine {
  private final TransformerConfig config;
  private final Workspace space;
  private final Backbone backbone;
  private final Head head;

  /** Opens an engine, and loads the base unless another one has. */
  public FineTuningEngine(TransformerConfig config) {
    this(config, Precision.FLOAT32);
  }

  /** The same with a choice of precision. */
  public FineTuningEngine(TransformerConfig config, Precision precision) {
    this(config, Processor.products(precision, config.width()));
  }

  FineTuningEngine(TransformerConfig config, Products products) {
    MemoryNeed.toAnswer(config).require(1);
    this.config = config;
    this.space = new Workspace(config, products, true);
    this.backbone = new Backbone(space);
    this.head = new Head(space);
  }

  @Override
  public double lossAndGradient(float[] parameters, TokenBatch batch, float[] gradient) {
    space.load(parameters);
    ComputeThreads.splitValues(
        0, gradient.length, (from, to) -> Arrays.fill(gradient, from, to, 0));
    space.addTo(gradient);
    space.training = config.tuning().kind() != TuningRules.Kind.HEAD_ONLY;
    int targets = Math.max(1, batch.targetCount());
    double loss = 0;
    for (MicroBatch micro : MicroBatch.of(config, batch, true)) {
      int[] slots = micro.slots();
      Matrix vectors = backbone.forward(micro.sequences, micro.askedRows());
      Matrix byVectors = space.scratch("by-vectors", vectors.rows, vectors.columns);
      int step = Products.evenly(slots.length, MemoryNeed.logitRows(config));
      for (int first = 0; first < slots.length; first += step) {
        int count = Math.min(step, slots.length - first);
        Matrix logits = head.forward(vectors.rows(first, count));
        loss +=
            Losses.sumAndGradient(
                config.head(),
                logits,
                batch,
                Arrays.copyOfRange(slots, first, first + count),
                1f / targets);
        head.backward(logits, byVectors.rows(first, count));
      }
      if (space.training) {
        backbone.backward(micro.sequences, byVectors, List.of());
      }
    }
    space.release();
    return loss / targets;
  }

  /**
   * What computes the gradients of several short records at once, if this model and machine allow
   * that.
   */
  public Optional<PackedRecords> packedRecords(float[] parameters) {
    return PackedRecords.serve(config)
        ? Optional.of(new PackedRecords(space, backbone, head, parameters))
        : Optional.empty();
  }

  /** Slots without a token have zeros. */
  @Override
  public float[] logits(float[] parameters, TokenBatch batch) {
    float[] all = new float[Math.multiplyExact(batch.slots(), head.answers())];
    answer(
        parameters,
        batch,
        false,
        (logits, slot) -> System.arraycopy(logits, 0, all, slot * logits.length, logits.length));
    return all;
  }

  /**
   * Gives the logits of each slot that has a target, with that slot; they are never all in memory.
   */
  public void logitsAtTargets(float[] parameters, TokenBatch batch, ObjIntConsumer<float[]> each) {
    answer(parameters, batch, true, each);
  }

  private void answer(
      float[] parameters, TokenBatch batch, boolean onlyTargets, ObjIntConsumer<float[]> each) {
    space.load(parameters);
    space.training = false;
    float[] values = new float[head.answers()];
    for (MicroBatch micro : MicroBatch.of(config, batch, onlyTargets)) {
      int[] slots = micro.slots();
      Matrix vectors = backbone.forward(micro.sequences, micro.askedRows());
      vectors.inBlocks(
          MemoryNeed.logitRows(config),
          vectors.columns,
          (first, column, slice) -> {
            Matrix logits = head.forward(slice);
            for (int row = 0; row < logits.rows; row++) {
              logits.get(row, values);
              each.accept(values, slots[first + row]);
            }
          });
    }
    space.release();
  }

  @Override
  public void close() {
    space.close();
  }
}
