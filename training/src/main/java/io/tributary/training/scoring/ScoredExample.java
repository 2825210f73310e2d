package io.tributary.training.scoring;

import io.tributary.common.scores.ClassCounts;
import io.tributary.common.scores.Ranking;
import io.tributary.common.scores.RightAnswers;
import io.tributary.common.tags.MatchCounter;
import io.tributary.common.tags.ThresholdCounts;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** What a model answered to one row, text or window, beside the right answer. */
public sealed interface ScoredExample {
  /** The sum over its predictions. */
  double loss();

  /** How many predictions it has. */
  default long targets() {
    return 1;
  }

  /** How many of them are right. */
  long right();

  /** Its whole answers, if it is a conversation that has any. */
  default @Nullable RightAnswers answers() {
    return null;
  }

  /** Whether it has a probability for each class or label. The methods below need that. */
  default boolean isRanked() {
    return false;
  }

  /** Whether it is a case of this class or label. */
  default boolean expects(int type) {
    throw new UnsupportedOperationException();
  }

  /** What the model gave a class or label: its probability, or its logit. */
  default double rank(int type) {
    throw new UnsupportedOperationException();
  }

  default double logOdds(int type) {
    throw new UnsupportedOperationException();
  }

  /**
   * Its part of the Brier score, as in scikit-learn: of the second of two classes, the sum over
   * more, and the mean over labels.
   */
  default double squaredError() {
    throw new UnsupportedOperationException();
  }

  /** The tokens that a language model predicted, and the whole answers among them. */
  record Tokens(double loss, long targets, long right, @Nullable RightAnswers answers)
      implements ScoredExample {}

  /** A class. The probabilities are empty if there are too many classes for an AUC. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Choice(double loss, int label, int answer, double[] probabilities)
      implements ScoredExample {
    public static Choice of(double loss, int label, double[] probabilities) {
      boolean ranked = ClassCounts.firstRanked(probabilities.length) < probabilities.length;
      return new Choice(
          loss,
          label,
          ClassCounts.mostProbable(probabilities),
          ranked ? probabilities.clone() : new double[0]);
    }

    @Override
    public long right() {
      return label == answer ? 1 : 0;
    }

    @Override
    public boolean isRanked() {
      return probabilities.length > 0;
    }

    @Override
    public boolean expects(int type) {
      return label == type;
    }

    @Override
    public double rank(int type) {
      return probabilities[type];
    }

    @Override
    public double logOdds(int type) {
      return Ranking.logOdds(type, probabilities);
    }

    @Override
    public double squaredError() {
      return IntStream.range(ClassCounts.firstRanked(probabilities.length), probabilities.length)
          .mapToDouble(c -> Math.pow(probabilities[c] - (c == label ? 1 : 0), 2))
          .sum();
    }
  }

  /** A number. Label and answer are in the label's unit. */
  record Value(double loss, double label, double answer) implements ScoredExample {
    @Override
    public long right() {
      return 0;
    }
  }

  /**
   * The entities or the labels of one text, for each type that is expected or predicted in it.
   *
   * @param logits of each label; empty for entities
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Found(double loss, long targets, long right, List<Count> counts, float[] logits)
      implements ScoredExample {
    /** Reads the counts of a {@link io.tributary.common.tags.MatchCounter}. */
    public static Found of(double loss, long targets, List<Long> matches) {
      return new Found(
          loss,
          targets,
          matches.isEmpty() ? 0 : matches.get(matches.size() - 1),
          IntStream.range(0, matches.size() / 3)
              .mapToObj(type ->
                  new Count(
                      type,
                      matches.get(3 * type),
                      matches.get(3 * type + 1),
                      matches.get(3 * type + 2)))
              .filter(count -> count.expected() + count.predicted() > 0)
              .toList(),
          new float[0]);
    }

    /** The same with the model's logit for each label. */
    public Found withLogits(float[] all) {
      return new Found(loss, targets, right, counts, all.clone());
    }

    /** The labels that the model answers with this threshold. */
    Found at(double threshold) {
      double bound = ThresholdCounts.logit(threshold);
      MatchCounter matches = new MatchCounter(logits.length);
      matches.addLabels(expected()::get, label -> logits[label] > bound);
      return of(loss, targets, matches.counts()).withLogits(logits);
    }

    BitSet expected() {
      BitSet all = new BitSet();
      counts.forEach(count -> all.set(count.type(), count.expected() > 0));
      return all;
    }

    @Override
    public boolean isRanked() {
      return ClassCounts.firstRanked(logits.length) < logits.length;
    }

    @Override
    public boolean expects(int type) {
      for (Count count : counts) {
        if (count.type() == type) {
          return count.expected() > 0;
        }
      }
      return false;
    }

    @Override
    public double rank(int type) {
      return logits[type];
    }

    @Override
    public double logOdds(int type) {
      return logits[type];
    }

    @Override
    public double squaredError() {
      return IntStream.range(0, logits.length)
              .mapToDouble(at -> Math.pow(Ranking.sigmoid(logits[at]) - (expects(at) ? 1 : 0), 2))
              .sum()
          / logits.length;
    }
  }

  /** How many of one type are expected, how many were predicted, and how many are both. */
  record Count(int type, long expected, long predicted, long both) {}
}
