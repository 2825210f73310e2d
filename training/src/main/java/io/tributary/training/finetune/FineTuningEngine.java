package io.tributary.training.finetune;

import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;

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

  /** A packed row that answers a slot of the batch. */
  private record Asked(int row, int slot) {}

  /** Opens an engine, and loads the base unless another one has. */
  public FineTuningEngine(TransformerConfig config) {
    this(config, Products.open());
  }

  FineTuningEngine(TransformerConfig config, Products products) {
    MemoryNeed.toAnswer(config).require(1);
    this.config = config;
    this.space = new Workspace(config, products);
    this.backbone = new Backbone(space);
    this.head = new Head(space);
  }

  @Override
  public double lossAndGradient(float[] parameters, TokenBatch batch, float[] gradient) {
    space.load(parameters);
    space.clearGradient();
    space.training = config.tuning().kind() != TuningRules.Kind.HEAD_ONLY;
    int targets = Math.max(1, batch.targetCount());
    double loss = 0;
    for (List<Sequence> sequences : microBatches(batch)) {
      Matrix vectors = backbone.forward(sequences);
      Matrix byVectors = space.scratch("by-vectors", vectors.rows, vectors.columns).clear();
      for (List<Asked> slice : slices(batch, sequences, true)) {
        Matrix logits = head.forward(vectors, slice.stream().mapToInt(Asked::row).toArray());
        loss +=
            Losses.sumAndGradient(
                config.head(),
                logits,
                batch,
                slice.stream().mapToInt(Asked::slot).toArray(),
                1f / targets);
        head.backward(logits, byVectors);
      }
      if (space.training) {
        backbone.backward(sequences, byVectors);
      }
    }
    space.readGradient(gradient);
    return loss / targets;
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
    for (List<Sequence> sequences : microBatches(batch)) {
      Matrix vectors = backbone.forward(sequences);
      for (List<Asked> slice : slices(batch, sequences, onlyTargets)) {
        Matrix logits = head.forward(vectors, slice.stream().mapToInt(Asked::row).toArray());
        for (int row = 0; row < logits.rows; row++) {
          logits.get(row, values);
          each.accept(values, slice.get(row).slot());
        }
      }
    }
  }

  private List<List<Sequence>> microBatches(TokenBatch batch) {
    List<List<Sequence>> all = new ArrayList<>();
    int rows = 0;
    for (int index = 0; index < batch.sequences(); index++) {
      int[] tokens =
          IntStream.range(index * batch.length(), (index + 1) * batch.length())
              .takeWhile(batch::present)
              .map(batch::input)
              .toArray();
      if (tokens.length == 0) {
        continue;
      }
      if (all.isEmpty() || rows + tokens.length > MemoryNeed.microBatchRows(config)) {
        all.add(new ArrayList<>());
        rows = 0;
      }
      int first = index * batch.length();
      int[] types = IntStream.range(first, first + tokens.length).map(batch::type).toArray();
      all.get(all.size() - 1).add(new Sequence(index, tokens, types, rows, 0, null));
      rows += tokens.length;
    }
    return all;
  }

  /** The rows that answer, as many at a time as there is room for their logits. */
  private List<List<Asked>> slices(
      TokenBatch batch, List<Sequence> sequences, boolean onlyTargets) {
    List<Asked> asked = new ArrayList<>();
    for (Sequence sequence : sequences) {
      if (config.head().perToken()) {
        for (int i = 0; i < sequence.tokens().length; i++) {
          asked.add(new Asked(sequence.firstRow() + i, sequence.index() * batch.length() + i));
        }
      } else {
        asked.add(
            new Asked(
                config.causal() ? sequence.lastRow() : sequence.firstRow(), sequence.index()));
      }
    }
    asked.removeIf(each -> onlyTargets && batch.target(each.slot()) == TokenBatch.NO_TARGET);
    int most = MemoryNeed.logitRows(config);
    return IntStream.iterate(0, at -> at < asked.size(), at -> at + most)
        .mapToObj(at -> asked.subList(at, Math.min(asked.size(), at + most)))
        .toList();
  }

  @Override
  public void close() {
    space.close();
  }
}
