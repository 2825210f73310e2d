package io.tributary.training.engine;

import io.tributary.common.model.TextModelConfig;
import java.util.stream.IntStream;

/**
 * Opens one engine for all turns of a talk or all batches of a file, so that the weights are read
 * once.
 */
public final class KeptEngine implements DecodingEngine.Factory, AutoCloseable {
  private final DecodingEngine.Factory engines;
  private DecodingEngine engine;
  private int capacity;

  public KeptEngine(DecodingEngine.Factory engines) {
    this.engines = engines;
  }

  /** Every call must ask for the same model. The sequences that a call does not need stay idle. */
  @Override
  public DecodingEngine open(TextModelConfig config, float[] parameters, int sequences) {
    if (sequences > capacity) {
      close();
      engine = engines.open(config, parameters, sequences);
      capacity = sequences;
    }
    return new Lent();
  }

  @Override
  public void close() {
    if (engine != null) {
      engine.close();
    }
    engine = null;
    capacity = 0;
  }

  private final class Lent implements DecodingEngine {
    private int[][] padded(int[][] texts) {
      return IntStream.range(0, capacity)
          .mapToObj(s -> s < texts.length ? texts[s] : new int[] {texts[0][0]})
          .toArray(int[][]::new);
    }

    @Override
    public int vocabularySize() {
      return engine.vocabularySize();
    }

    @Override
    public void encode(int[][] sources) {
      engine.encode(padded(sources));
    }

    @Override
    public float[] prefill(int[][] prompts) {
      return engine.prefill(padded(prompts));
    }

    @Override
    public float[] step(int[] tokens) {
      return engine.step(
          IntStream.range(0, capacity).map(s -> s < tokens.length ? tokens[s] : IDLE).toArray());
    }

    @Override
    public void reorder(int[] parents) {
      engine.reorder(
          IntStream.range(0, capacity).map(s -> s < parents.length ? parents[s] : s).toArray());
    }

    @Override
    public long cacheBytes() {
      return engine.cacheBytes();
    }

    @Override
    public void close() {}
  }
}
