package io.tributary.training.engine;

import io.tributary.common.model.TextModelConfig;

/** Opens one engine for all turns of a talk, so that the weights are read once. */
public final class KeptEngine implements DecodingEngine.Factory, AutoCloseable {
  private final DecodingEngine.Factory engines;
  private DecodingEngine engine;

  public KeptEngine(DecodingEngine.Factory engines) {
    this.engines = engines;
  }

  /** Every call must ask for the same. */
  @Override
  public DecodingEngine open(TextModelConfig config, float[] parameters, int sequences) {
    if (engine == null) {
      engine = engines.open(config, parameters, sequences);
    }
    return new Lent();
  }

  @Override
  public void close() {
    if (engine != null) {
      engine.close();
    }
  }

  private final class Lent implements DecodingEngine {
    @Override
    public int vocabularySize() {
      return engine.vocabularySize();
    }

    @Override
    public void encode(int[][] sources) {
      engine.encode(sources);
    }

    @Override
    public float[] prefill(int[][] prompts) {
      return engine.prefill(prompts);
    }

    @Override
    public float[] step(int[] tokens) {
      return engine.step(tokens);
    }

    @Override
    public void reorder(int[] parents) {
      engine.reorder(parents);
    }

    @Override
    public long cacheBytes() {
      return engine.cacheBytes();
    }

    @Override
    public void close() {}
  }
}
