package io.tributary.training;

import io.tributary.common.model.TextModelConfig;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Runs a classifier or a tagger on new inputs, in packed batches. It belongs to one thread. */
@NullMarked
public final class ModelLogits implements AutoCloseable {
  private final TextModelConfig config;
  private final float[] weights;
  private final Map<Integer, LanguageModelEngine> engines = new HashMap<>(); // by batch size

  /** Takes the examples of one call. */
  public interface Sink {
    /**
     * Adds an example.
     *
     * @param fill writes it into an empty batch of one
     * @param callback gets its logits: a row for each target of a tagger, and otherwise one row
     */
    void add(Consumer<TokenBatch> fill, Consumer<List<float[]>> callback);
  }

  /** Loads the maths library and the base model. */
  public ModelLogits(TextModelConfig config, float[] weights) {
    this.config = config;
    this.weights = weights;
    engines.put(1, ModelEngines.open(config, 1, false));
  }

  /** Computes about so many examples. It returns when all their callbacks have run, in order. */
  public void compute(int expected, Consumer<Sink> examples) {
    boolean anySize = config.base() != null;
    int size =
        anySize || (expected >= BatchPacker.PADDED_SIZE && !BatchPacker.mixesTexts(config))
            ? BatchPacker.PADDED_SIZE
            : 1;
    LanguageModelEngine engine =
        engines.computeIfAbsent(anySize ? 1 : size, any -> ModelEngines.open(config, size, false));
    try (var packer = BatchPacker.ofLogits(config, engine, size, weights)) {
      examples.accept((fill, callback) -> {
        TokenBatch one = TokenBatch.of(config, 1);
        fill.accept(one);
        if (!config.head().perToken()) {
          one.setLabel(0, 0);
        }
        packer.add(one, callback);
      });
      packer.finish();
    }
  }

  @Override
  public void close() {
    engines.values().forEach(LanguageModelEngine::close);
    engines.clear();
  }
}
