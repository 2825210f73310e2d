package io.tributary.transformer.decode;

import io.tributary.common.model.TextModelConfig;
import java.util.List;

/**
 * Continues texts with a model: the one door to decoding.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.training.decode.TextGenerator}.
 */
@Deprecated
public final class TextGenerator {
  public static final int MAX_SEQUENCES = io.tributary.training.decode.TextGenerator.MAX_SEQUENCES;

  private final io.tributary.training.decode.TextGenerator current;

  public TextGenerator(
      TextModelConfig config,
      float[] parameters,
      TokenText vocabulary,
      DecodingEngine.Factory engines) {
    current =
        new io.tributary.training.decode.TextGenerator(
            config, parameters, vocabulary, engines::open);
  }

  /** One text for each prompt, and the memory that the engine's cache took. */
  public record Generation(List<GeneratedText> texts, long cacheBytes) {
    public Generation {
      texts = List.copyOf(texts);
    }
  }

  public Generation generate(
      List<String> prompts, GenerationSettings settings, GenerationListener listener) {
    var made = current.generate(prompts, settings.current(), listener::grown);
    return new Generation(
        made.texts().stream()
            .map(
                each ->
                    new GeneratedText(
                        each.text(),
                        each.tokens(),
                        GeneratedText.Ending.valueOf(each.ending().name())))
            .toList(),
        made.cacheBytes());
  }
}
