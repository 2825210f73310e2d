package io.tributary.training.examples;

import io.tributary.common.model.TextModelConfig;
import io.tributary.training.engine.TokenBatch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Tells prose from answers that follow a form, by how much of an answer can only be memorized. */
@NullMarked
public final class NovelTokens {
  private static final int MAX_EXAMPLES = 80;

  private record Bigram(int previous, int token) {}

  private NovelTokens() {}

  /**
   * Returns the mean number of an answer's tokens that are not in its prompt, and follow the same
   * token in no other answer. All of a plain text counts as its answer.
   */
  public static double perAnswer(TextModelConfig config, Examples examples) {
    int count = Math.min(MAX_EXAMPLES, examples.count());
    Map<Bigram, Integer> answersWith = new HashMap<>();
    List<Bigram> uncopied = new ArrayList<>();
    TokenBatch one = TokenBatch.of(config, 1);
    for (int i = 0; i < count; i++) {
      one.clear();
      examples.fill((int) ((long) i * examples.count() / count), one, 0);
      Set<Integer> prompt = new HashSet<>();
      List<Bigram> answer = new ArrayList<>();
      for (int at = 0; at < config.contextLength(); at++) {
        if (one.hasSource()) {
          prompt.add(one.source(at));
        }
        if (one.target(at) == TokenBatch.NO_TARGET) {
          prompt.add(one.input(at));
        } else {
          answer.add(new Bigram(one.input(at), one.target(at)));
        }
      }
      Set.copyOf(answer).forEach(pair -> answersWith.merge(pair, 1, Integer::sum));
      answer.stream().filter(pair -> !prompt.contains(pair.token())).forEach(uncopied::add);
    }
    return (double) uncopied.stream().filter(pair -> answersWith.getOrDefault(pair, 0) == 1).count()
        / count;
  }
}
