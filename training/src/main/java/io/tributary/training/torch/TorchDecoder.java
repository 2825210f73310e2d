package io.tributary.training.torch;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.ContextWindows;
import io.tributary.training.engine.DecodedModel;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.finetune.FineTunedDecoder;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Generates with transformers. Each step names the whole texts, and the process finds what it has
 * kept of them.
 */
public final class TorchDecoder implements DecodingEngine {
  private final TransformerConfig config;
  private final float[] parameters;
  private final boolean cached;
  private final ContextWindows windows;
  private final ContextWindows sources;
  private final float[] logits;
  private final TorchModel model;

  /**
   * Loads the model.
   *
   * @param cached false computes every position anew for each token
   */
  public TorchDecoder(
      TorchRuntime runtime,
      TransformerConfig config,
      float[] parameters,
      int sequences,
      boolean cached) {
    DecodedModel.requireGenerative(config);
    DecodedModel.requireCount(config, parameters);
    int positions = FineTunedDecoder.positions(config);
    this.config = config;
    this.parameters = parameters.clone();
    this.cached = cached;
    this.windows = new ContextWindows(sequences, positions, config.vocabularySize());
    this.sources = new ContextWindows(sequences, positions, config.vocabularySize());
    this.logits = new float[Math.multiplyExact(sequences, config.vocabularySize())];
    this.model = new TorchModel(runtime, config, ComputeThreads.count(), TorchModel.Use.INFERENCE);
  }

  /** How many tokens of all texts together the memory of its device holds. */
  public long maxPositions() {
    return model
        .ask("room", Map.of("cached", cached), parameters, TorchProcess.NOTHING)
        .required("positions")
        .asLong();
  }

  @Override
  public int vocabularySize() {
    return config.vocabularySize();
  }

  @Override
  public void encode(int[][] texts) {
    DecodedModel.requireEncoder(config);
    sources.startFromFirst(texts);
  }

  @Override
  public float[] prefill(int[][] prompts) {
    windows.start(prompts);
    return next(IntStream.range(0, prompts.length).toArray());
  }

  @Override
  public float[] step(int[] tokens) {
    windows.requireCount(tokens.length, "tokens");
    int[] growing = IntStream.range(0, tokens.length).filter(s -> tokens[s] != IDLE).toArray();
    IntStream.of(growing).forEach(s -> windows.append(s, tokens[s]));
    return growing.length == 0 ? logits : next(growing);
  }

  private float[] next(int[] sequences) {
    int width = config.vocabularySize();
    float[] rows = new float[sequences.length * width];
    List<Map<String, int[]>> texts =
        IntStream.of(sequences)
            .mapToObj(s -> Map.of("source", sources.tokens(s), "tokens", windows.tokens(s)))
            .toList();
    model.ask("next", Map.of("texts", texts, "cached", cached), parameters, rows);
    for (int row = 0; row < sequences.length; row++) {
      System.arraycopy(rows, row * width, logits, sequences[row] * width, width);
    }
    return logits;
  }

  @Override
  public void reorder(int[] parents) {
    windows.reorder(parents);
    sources.reorder(parents);
  }

  /** None in this process. */
  @Override
  public long cacheBytes() {
    return 0;
  }

  @Override
  public void close() {
    model.close();
  }
}
