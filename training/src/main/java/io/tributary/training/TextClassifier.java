package io.tributary.training;

import io.tributary.common.model.TextModelConfig;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.tokens.TextTokenizer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/** Asks a classifier of texts about one text after the other. Confined to one thread. */
public final class TextClassifier implements AutoCloseable {
  private final TextModelConfig config;
  private final float[] weights;
  private final TextTokenizer tokenizer;
  private final LanguageModelEngine engine;

  /** Loads the maths library; the tokenizer stays the caller's. */
  public TextClassifier(TextModelConfig config, float[] weights, TextTokenizer tokenizer) {
    this.config = config;
    this.weights = weights;
    this.tokenizer = tokenizer;
    this.engine = ModelEngines.open(config, 1, false);
  }

  /**
   * One logit for each class, of as much of the text as training reads; none if it has no token.
   */
  public double[] logits(String text) {

    int[] tokens = tokenizer.encode(text);
    if (tokens.length == 0) {
      return new double[0];
    }
    TokenBatch batch = TokenBatch.of(config, 1);
    batch.clear();
    int at = 0;
    for (int[] part :
        List.of(
            tokenizer.prefix(),
            Arrays.copyOf(tokens, Math.min(room(), tokens.length)),
            tokenizer.suffix())) {
      for (int token : part) {
        batch.setInput(0, at++, token);
      }
    }
    batch.setLabel(0, 0);
    float[] logits = engine.logits(weights, batch);
    return IntStream.range(0, config.head().classes()).mapToDouble(c -> logits[c]).toArray();
  }

  /** Whether only the beginning of a text is read. */
  public boolean truncates(String text) {
    return tokenizer.encode(text).length > room();
  }

  private int room() {
    return config.contextLength() - tokenizer.prefix().length - tokenizer.suffix().length;
  }

  @Override
  public void close() {
    engine.close();
  }
}
