package io.tributary.training.decode;

import java.util.List;
import java.util.stream.LongStream;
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
    for (float logit : logits) {
      sum += Math.exp(logit - largest);
    }
    double logSum = largest + Math.log(sum);
    return new ScoredToken(
        token,
        logits[token] - logSum,
        LongStream.of(TokenSampler.sorted(logits, alternatives))
            .mapToInt(TokenSampler::token)
            .mapToObj(each -> new ScoredToken(each, logits[each] - logSum, List.of()))
            .toList());
  }
}
