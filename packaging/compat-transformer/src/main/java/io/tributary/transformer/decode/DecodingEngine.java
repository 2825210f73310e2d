package io.tributary.transformer.decode;

import io.tributary.common.model.TextModelConfig;

/**
 * What text generation needs from a numerical engine: B sequences that grow by a token at a time,
 * and the logits of each one's next token.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.training.engine.DecodingEngine}.
 */
@Deprecated
public interface DecodingEngine extends io.tributary.training.engine.DecodingEngine {
  int IDLE = io.tributary.training.engine.DecodingEngine.IDLE;

  int sequences();

  int contextLength();

  @Override
  int vocabularySize();

  @Override
  void encode(int[][] sources);

  @Override
  float[] prefill(int[][] prompts);

  @Override
  float[] step(int[] tokens);

  @Override
  void reorder(int[] parents);

  @Override
  long cacheBytes();

  @Override
  void close();

  /** Opens engines. */
  interface Factory {
    DecodingEngine open(TextModelConfig config, float[] parameters, int sequences);
  }
}
