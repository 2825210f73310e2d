package io.tributary.training.decode;

import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * A token with the model's own log probability: that before penalties, temperature and masks.
 *
 * @param alternatives the likeliest tokens in its place, likeliest first; they have none
 */
@NullMarked
public record ScoredToken(int token, double logProbability, List<ScoredToken> alternatives) {

  /** Scores a token, and names so many of the likeliest. Of equal ones the lower comes first. */
  static ScoredToken of(int token, float[] logits, int alternatives) {
    double largest = logits[TokenSampler.likeliest(logits)];
    double sum = 0;
    Comparator<Integer> likeliestFirst =
        Comparator.<Integer>comparingDouble(each -> 0.0 - logits[each])
            .thenComparingInt(each -> each);
    PriorityQueue<Integer> best = new PriorityQueue<>(likeliestFirst.reversed());
    IntStream.range(0, Math.min(alternatives, logits.length)).forEach(best::add);
    for (int each = 0; each < logits.length; each++) {
      sum += Math.exp(logits[each] - largest);
      if (each >= alternatives && !best.isEmpty() && logits[each] > logits[best.element()]) {
        best.remove();
        best.add(each);
      }
    }
    double logSum = largest + Math.log(sum);
    return new ScoredToken(
        token,
        logits[token] - logSum,
        best.stream()
            .sorted(likeliestFirst)
            .map(each -> new ScoredToken(each, logits[each] - logSum, List.of()))
            .toList());
  }
}
