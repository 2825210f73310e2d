package io.tributary.training.decode;

import io.tributary.training.decode.internal.texts.Continuation;
import io.tributary.training.engine.DecodingEngine;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The loop that draws a token for every sequence and steps the engine, until all texts ended. */
final class Sampling {

  private Sampling() {}

  static List<GeneratedText> run(
      DecodingEngine engine,
      TokenText vocabulary,
      GenerationSettings settings,
      int[][] prompts,
      TextGenerator.Listener listener) {
    List<Continuation> texts = new ArrayList<>();
    Map<List<Integer>, Integer> occurrences = new HashMap<>();
    for (int[] prompt : prompts) {
      int index = texts.size();
      texts.add(
          new Continuation(
              vocabulary,
              settings,
              prompt,
              new int[0],
              occurrences.merge(Arrays.stream(prompt).boxed().toList(), 1, Integer::sum),
              piece -> listener.grown(index, piece)));
    }
    float[] logits = engine.prefill(prompts);
    int[] tokens = new int[prompts.length];
    while (true) {
      for (int s = 0; s < tokens.length; s++) {
        tokens[s] = texts.get(s).next(logits, s * engine.vocabularySize());
      }
      if (texts.stream().allMatch(Continuation::hasEnded)) {
        return texts.stream().map(text -> text.result().join()).toList();
      }
      logits = engine.step(tokens);
    }
  }
}
