package io.tributary.training.decode;

import io.tributary.common.model.Stack;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.engine.ContextWindows;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.engine.KeptEngine;
import io.tributary.training.engine.RunningBatch;
import io.tributary.training.torch.LocalTorch;
import io.tributary.training.torch.TorchDecoder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Lets texts join an engine of fixed batches, by beginning a new batch with those that run. */
@NullMarked
final class RestartedBatch implements RunningBatch {

  /** Bounds the prompts and answers of a batch together, unless the engine knows better. */
  private static final long MAX_POSITIONS = 8_192;

  /** A new batch may compute the running texts anew, so texts join only after so many steps. */
  private static final int MIN_STEPS = 16;

  private record Entry(Text text, ContextWindows window, int length) {}

  private final TextModelConfig config;
  private final float[] parameters;
  private final int positions;
  private final KeptEngine engines;
  private final List<Entry> running = new ArrayList<>();
  private final Queue<Entry> waiting = new ArrayDeque<>();
  private @Nullable DecodingEngine engine;
  private int[] chosen = {};
  private int sequences;
  private int steps;
  private long maxPositions = MAX_POSITIONS;

  RestartedBatch(
      TextModelConfig config, float[] parameters, int positions, DecodingEngine.Factory engines) {
    this.config = config;
    this.parameters = parameters;
    this.positions = positions;
    this.engines =
        new KeptEngine((model, weights, count) -> {
          DecodingEngine opened = engines.open(model, weights, count);
          if (opened instanceof TorchDecoder torch) {
            maxPositions = torch.maxPositions();
          }
          return opened;
        });
    if (config instanceof TransformerConfig tuned
        && tuned.base() != null
        && LocalTorch.computes(tuned)) {
      this.engines.open(config, parameters, DecodingLoop.MAX_RUNNING);
    }
  }

  @Override
  public void add(Text text) {
    int length = (int) Math.min(positions, (long) text.prompt().length + text.maxTokens());
    ContextWindows window = new ContextWindows(1, positions, config.vocabularySize());
    window.start(new int[][] {text.prompt()});
    waiting.add(new Entry(text, window, length));
  }

  @Override
  public void step() {
    waiting.removeIf(entry -> entry.text.hasEnded());
    List<Entry> next = new ArrayList<>(running);
    next.removeIf(entry -> entry.text.hasEnded());
    int before = next.size();
    while ((before == 0 || steps >= MIN_STEPS)
        && !waiting.isEmpty()
        && next.size() < DecodingLoop.MAX_RUNNING
        && (next.isEmpty()
            || next.stream().mapToLong(Entry::length).sum() + waiting.element().length
                <= maxPositions)) {
      next.add(waiting.remove());
    }
    if (next.isEmpty()) {
      return;
    }
    float[] logits =
        next.size() > before ? restart(next) : Objects.requireNonNull(engine).step(chosen);
    steps++;
    for (int s = 0; s < chosen.length; s++) {
      Entry entry = running.get(s);
      chosen[s] = entry.text.next(logits, s * config.vocabularySize());
      if (chosen[s] != DecodingEngine.IDLE) {
        entry.window.append(0, chosen[s]);
      }
    }
  }

  private float[] restart(List<Entry> texts) {
    running.clear();
    running.addAll(texts);
    chosen = new int[texts.size()];
    steps = 0;
    if (texts.size() > sequences) {
      // A larger engine reads the weights again, so its size at least doubles.
      sequences = Math.max(texts.size(), Math.min(2 * sequences, DecodingLoop.MAX_RUNNING));
    }
    DecodingEngine opened = engines.open(config, parameters, sequences);
    engine = opened;
    if (config.stack() == Stack.ENCODER_DECODER) {
      opened.encode(texts.stream().map(entry -> entry.text.source()).toArray(int[][]::new));
    }
    return opened.prefill(
        texts.stream().map(entry -> entry.window.tokens(0)).toArray(int[][]::new));
  }

  @Override
  public long cacheBytes() {
    return engine == null ? 0 : engine.cacheBytes();
  }

  @Override
  public void close() {
    engines.close();
  }
}
