package io.tributary.training.torch;

import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.engine.TokenBatch;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Random examples for any head and stack: as a batch, and as the {@code input_ids} and {@code
 * labels} of transformers.
 */
record RandomBatch(TokenBatch batch, List<Map<String, Object>> examples) {
  private static final int IGNORED = -100;
  private static final int END = 2;

  static RandomBatch of(TransformerConfig config, int... lengths) {
    TokenBatch batch = TokenBatch.of(config, lengths.length + 1); // the last stays empty
    List<Map<String, Object>> examples = new ArrayList<>();
    int[] counts = new int[lengths.length + 1];
    for (int s = 0; s < lengths.length; s++) {
      int[] tokens = new SplittableRandom(lengths[s]).ints(lengths[s], 8, 256).toArray();
      tokens[tokens.length - 1] = END;
      Object labels =
          batch.hasSource() ? answer(batch, s, tokens) : label(config.head(), batch, s, tokens);
      examples.add(new HashMap<>(Map.of("input", tokens, "labels", labels)));
      counts[s + 1] = batch.targetCount();
    }
    for (int s = 0; s < lengths.length; s++) {
      examples.get(s).put("weight", (counts[s + 1] - counts[s]) / (double) batch.targetCount());
    }
    return new RandomBatch(batch, examples);
  }

  private static int[] answer(TokenBatch batch, int s, int[] source) {
    for (int i = 0; i < source.length; i++) {
      batch.setSource(s, i, source[i]);
    }
    int[] window = Arrays.copyOf(source, 3 + s); // its first token stands for the decoder's start
    batch.setWindow(s, window);
    return Arrays.copyOfRange(window, 1, window.length);
  }

  private static Object label(HeadRules head, TokenBatch batch, int s, int[] tokens) {
    for (int i = 0; i < tokens.length; i++) {
      batch.setInput(s, i, tokens[i]);
    }
    if (head.realTargets()) {
      float[] values = Arrays.copyOf(new float[] {s % 2, 1, 0}, head.classes());
      batch.setValues(s, values);
      return IntStream.range(0, values.length)
          .mapToDouble(i -> values[i] * head.spread() + head.centre())
          .toArray();
    } else if (!head.perToken()) {
      batch.setLabel(s, s % 3);
      return s % 3;
    }
    int[] labels = new int[tokens.length];
    Arrays.fill(labels, IGNORED);
    for (int i = tokens.length / 2; i < tokens.length; i++) {
      labels[i] = head.languageModel() ? tokens[i] : tokens[i] % 3;
      batch.setTarget(s, head.languageModel() ? i - 1 : i, labels[i]);
    }
    return labels;
  }
}
