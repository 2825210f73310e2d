package io.tributary.transformer.decode;

import io.tributary.common.model.TextModelConfig;

/**
 * A current decoding engine under the old interface.
 *
 * @deprecated Kept for release b11c14c. It joins the old names to the new.
 */
@Deprecated
class ForwardedEngine implements DecodingEngine {
  private final io.tributary.training.engine.DecodingEngine current;
  private final int sequences;
  private final int contextLength;

  ForwardedEngine(
      io.tributary.training.engine.DecodingEngine current, TextModelConfig config, int sequences) {
    this.current = current;
    this.sequences = sequences;
    this.contextLength = config.contextLength();
  }

  @Override
  public int sequences() {
    return sequences;
  }

  @Override
  public int contextLength() {
    return contextLength;
  }

  @Override
  public int vocabularySize() {
    return current.vocabularySize();
  }

  @Override
  public void encode(int[][] sources) {
    current.encode(sources);
  }

  @Override
  public float[] prefill(int[][] prompts) {
    return current.prefill(prompts);
  }

  @Override
  public float[] step(int[] tokens) {
    return current.step(tokens);
  }

  @Override
  public void reorder(int[] parents) {
    current.reorder(parents);
  }

  @Override
  public long cacheBytes() {
    return current.cacheBytes();
  }

  @Override
  public void close() {
    current.close();
  }
}
