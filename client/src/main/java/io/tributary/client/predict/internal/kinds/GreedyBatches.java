package io.tributary.client.predict.internal.kinds;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.decode.DecodingEngines;
import io.tributary.training.decode.GeneratedText;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.decode.TextGenerator;
import io.tributary.training.decode.TokenChoice;
import io.tributary.training.decode.TokenText;
import io.tributary.training.engine.KeptEngine;
import io.tributary.training.engine.Pauses;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Continues tokenized prompts side by side, in batches whose key-value caches have a bounded size.
 */
final class GreedyBatches implements AutoCloseable {
  private static final int MAX_PROMPTS = 64;
  private static final long MAX_CACHE_BYTES = 256L << 20;

  /**
   * Each step reads all weights, so it should serve many prompts. A cache that grows with its text
   * may exceed the bound so many times, since most answers end long before their limit.
   */
  private static final int MAX_GROWTH = 4;

  /** Bounds a model whose cache is not estimated. */
  private static final long MAX_POSITIONS = 8_192;

  private final KeptEngine engine = new KeptEngine(DecodingEngines.cached());
  private final List<int[]> batch = new ArrayList<>();
  private final TextGenerator generator;
  private final long maxPositions;
  private final int growth;
  private int maxPrompts = MAX_PROMPTS;

  GreedyBatches(TextModelConfig config, float[] weights, TokenText words) {
    generator = new TextGenerator(config, weights, new Numbered(batch, words), engine);
    maxPositions =
        config instanceof TransformerConfig model
            ? Math.min(
                MAX_POSITIONS,
                MAX_CACHE_BYTES
                    / (2L
                        * Float.BYTES
                        * model.keyValueHeads()
                        * model.headWidth()
                        * model.layers()))
            : MAX_POSITIONS;
    growth = config.base() != null && config.base().architecture() == null ? MAX_GROWTH : 1;
  }

  int positions() {
    return generator.positions();
  }

  /**
   * Returns the texts in the order of their prompts. The listener's indices are those within a
   * batch.
   */
  List<GeneratedText> generate(
      List<int[]> prompts, int maxTokens, TextGenerator.Listener listener) {
    GenerationSettings settings =
        GenerationSettings.of(new TokenChoice.SamplingSettings(0, 1, 1, 1, 0), maxTokens);
    // With the longest first, a batch's first prompt says how many fit.
    List<Integer> order =
        IntStream.range(0, prompts.size())
            .boxed()
            .sorted(Comparator.comparingInt(index -> -prompts.get(index).length))
            .toList();
    GeneratedText[] texts = new GeneratedText[prompts.size()];
    int done = 0;
    while (done < texts.length) {
      Pauses.offer();
      int longest = prompts.get(order.get(done)).length;
      long fit = Math.min(maxPositions / longest, growth * maxPositions / (longest + maxTokens));
      batch.clear();
      order.subList(done, texts.length).stream()
          .limit(Math.max(1, Math.min(maxPrompts, fit)))
          .forEach(index -> batch.add(prompts.get(index)));
      try {
        for (GeneratedText text :
            generator
                .generate(
                    IntStream.range(0, batch.size()).mapToObj(Integer::toString).toList(),
                    settings,
                    listener)
                .texts()) {
          texts[order.get(done++)] = text;
        }
      } catch (UserErrorException perhapsOutOfMemory) {
        if (batch.size() == 1) {
          throw perhapsOutOfMemory;
        }
        maxPrompts = batch.size() / 2;
        engine.close();
      }
    }
    return List.of(texts);
  }

  @Override
  public void close() {
    engine.close();
  }

  /** A generator takes prompts as texts, but a conversation is none. So it gets their numbers. */
  private record Numbered(List<int[]> prompts, TokenText words) implements TokenText {
    @Override
    public int[] prompt(String number) {
      return prompts.get(Integer.parseInt(number));
    }

    @Override
    public int[] source(String number) {
      return prompt(number);
    }

    @Override
    public int tokens() {
      return words.tokens();
    }

    @Override
    public int[] start() {
      return words.start();
    }

    @Override
    public int endOfText() {
      return words.endOfText();
    }

    @Override
    public boolean endsText(int token) {
      return words.endsText(token);
    }

    @Override
    public TokenText.Reader read(int[] before) {
      return words.read(before);
    }
  }
}
