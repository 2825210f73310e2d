package io.tributary.training.decode;

import io.tributary.common.model.Stack;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.runtime.Daemons;
import io.tributary.training.decode.TokenChoice.BeamSettings;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.DecodedModel;
import io.tributary.training.engine.DecodingEngine;
import java.nio.IntBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Continues a fixed batch of texts with a model. It holds no native memory: each call has a {@link
 * DecodingLoop} of its own.
 */
public final class TextGenerator {
  /** Most sequences of one call: prompts times beams. */
  public static final int MAX_SEQUENCES = 1024;

  private final TextModelConfig config;
  private final float[] parameters;
  private final TokenText vocabulary;
  private final DecodingEngine.Factory engines;

  /**
   * A generator for one model.
   *
   * @param parameters flat vector in layout order; copied
   * @param vocabulary what the tokens stand for
   * @throws IllegalArgumentException if the model does not predict next tokens
   */
  public TextGenerator(
      TextModelConfig config,
      float[] parameters,
      TokenText vocabulary,
      DecodingEngine.Factory engines) {
    DecodedModel.requireGenerative(config);
    DecodedModel.requireCount(config, parameters);
    this.config = config;
    this.parameters = parameters.clone();
    this.vocabulary = vocabulary;
    this.engines = engines;
  }

  /**
   * What came of a call.
   *
   * @param texts by prompt
   * @param cacheBytes memory that the engine kept for past positions
   */
  public record Generation(List<GeneratedText> texts, long cacheBytes) {
    /** Copies the texts. */
    public Generation {
      texts = List.copyOf(texts);
    }
  }

  /**
   * Continues prompts side by side. A prompt's text depends on the prompt and the seed, not on what
   * else is in the batch.
   *
   * @param prompts one or more
   * @param listener gets the texts as they grow; with beam search, when they are finished
   */
  public Generation generate(List<String> prompts, GenerationSettings settings, Listener listener) {
    int beams = settings.choice() instanceof BeamSettings beam ? beam.width() : 1;
    if (prompts.isEmpty() || (long) prompts.size() * beams > MAX_SEQUENCES) {
      throw new IllegalArgumentException(
          "prompts times beams is "
              + (long) prompts.size() * beams
              + ": it must be between 1 and "
              + MAX_SEQUENCES);
    }
    boolean reads = config.stack() == Stack.ENCODER_DECODER;
    List<Continuation> texts = new ArrayList<>();
    Map<IntBuffer, Integer> occurrences = new HashMap<>();
    for (String prompt : prompts) {
      int index = texts.size();
      int[] first = reads ? vocabulary.start() : vocabulary.prompt(prompt);
      texts.add(
          new Continuation(
              vocabulary,
              settings,
              first,
              reads ? vocabulary.source(prompt) : new int[0],
              occurrences.merge(IntBuffer.wrap(first), 1, Integer::sum),
              piece -> listener.grown(index, piece)));
    }
    try (DecodingLoop loop =
        new DecodingLoop(config, parameters, engines, ComputeThreads.count())) {
      loop.start(texts);
      return new Generation(
          texts.stream().map(text -> Daemons.resultOf(text.result())).toList(), loop.cacheBytes());
    }
  }

  /** Gets texts while they grow, on the thread that computes them. */
  @FunctionalInterface
  public interface Listener {
    /**
     * A text grew.
     *
     * @param prompt index of its prompt
     * @param piece one or more whole characters
     */
    void grown(int prompt, String piece);

    /** Does nothing. */
    static Listener none() {
      return (prompt, piece) -> {};
    }
  }
}
