package io.tributary.common.tags;

import io.tributary.common.scores.Ranking;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * What a model of several labels would answer at each of {@link #THRESHOLDS}. The sites' counts add
 * up, and their sum chooses one threshold for all labels.
 *
 * @param counts for each threshold, those of a {@link MatchCounter}; empty if a site sent none
 */
@NullMarked
public record ThresholdCounts(List<Long> counts) {
  /** That of a model without a fitted one. */
  public static final double UNFITTED = 0.5;

  /** Part of the protocol. They lie closest where the best one of a calibrated model does. */
  public static final List<Double> THRESHOLDS =
      List.of(
          0.01, 0.02, 0.03, 0.05, 0.075, 0.1, 0.125, 0.15, 0.175, 0.2, 0.225, 0.25, 0.275, 0.3,
          0.35, 0.4, 0.45, 0.5, 0.55, 0.6, 0.65, 0.7, 0.8, 0.9, 0.95);

  /** More labels are counted as one, or a report would not fit into a message. */
  public static final int MAX_LABELS = 1_000;

  /** On fewer true labels, the best threshold is just the luckiest. */
  private static final int MIN_EXPECTED = 10;

  /** Counts one example after the other. */
  public static final class Counter {
    private final int labels;
    private final long[] counts;

    public Counter(int labels) {
      this.labels = labels;
      this.counts = new long[length(labels)];
    }

    public void add(IntPredicate expected, float[] logits) {
      int width = width(labels);
      for (int step = 0; step < THRESHOLDS.size(); step++) {
        double bound = logit(THRESHOLDS.get(step));
        boolean allRight = true;
        for (int label = 0; label < labels; label++) {
          int at = step * width + (labels > MAX_LABELS ? 0 : 3 * label);
          boolean has = expected.test(label);
          boolean gets = logits[label] > bound;
          counts[at] += has ? 1 : 0;
          counts[at + 1] += gets ? 1 : 0;
          counts[at + 2] += has && gets ? 1 : 0;
          allRight &= has == gets;
        }
        counts[(step + 1) * width - 1] += allRight ? 1 : 0;
      }
    }

    public ThresholdCounts counted() {
      return new ThresholdCounts(Arrays.stream(counts).boxed().toList());
    }
  }

  /** Returns how many counts there are for so many labels. */
  public static int length(int labels) {
    return THRESHOLDS.size() * width(labels);
  }

  private static int width(int labels) {
    return 3 * (labels > MAX_LABELS ? 1 : labels) + 1;
  }

  public static double logit(double probability) {
    return StrictMath.log(probability / (1 - probability));
  }

  /** Returns the counts at one of the thresholds. */
  public List<Long> at(double threshold) {
    int width = counts.size() / THRESHOLDS.size();
    int first = THRESHOLDS.indexOf(threshold) * width;
    return counts.subList(first, first + width);
  }

  /**
   * Returns a threshold whose micro-F1 is within half a standard error of the highest. Of those it
   * takes the nearest to half that F1, which is best for a calibrated model (Lipton et al., 2014).
   */
  public Optional<Double> best() {
    double expected = total(UNFITTED, 0);
    if (expected < MIN_EXPECTED) {
      return Optional.empty();
    }
    double highest = THRESHOLDS.stream().mapToDouble(this::f1).max().orElseThrow();
    double enough = highest - Math.sqrt(highest * (1 - highest) / expected) / 2;
    return THRESHOLDS.stream()
        .filter(each -> f1(each) >= enough)
        .min(Comparator.comparingDouble(each -> Math.abs(each - highest / 2)));
  }

  /** All labels of all examples, of which there are so many pairs, between the thresholds. */
  public Ranking ranking(long pairs) {
    List<Ranking.Bin> bins = new ArrayList<>();
    double low = Double.NEGATIVE_INFINITY;
    long flagged = pairs;
    long found = (long) total(UNFITTED, 0);
    for (double threshold : THRESHOLDS) {
      long cases = found - (long) total(threshold, 2);
      long all = flagged - (long) total(threshold, 1);
      bins.add(new Ranking.Bin(low, logit(threshold), false, all - cases, cases));
      low = logit(threshold);
      flagged -= all;
      found -= cases;
    }
    bins.add(new Ranking.Bin(low, Double.POSITIVE_INFINITY, false, flagged - found, found));
    // A dishonest site can make a count negative.
    return Ranking.of(bins.stream().allMatch(bin -> bin.others() >= 0) ? bins : List.of());
  }

  private double f1(double threshold) {
    return 2 * total(threshold, 2) / (total(threshold, 0) + total(threshold, 1));
  }

  private double total(double threshold, int column) {
    List<Long> own = at(threshold);
    return IntStream.range(0, own.size() / 3)
        .mapToDouble(label -> own.get(3 * label + column))
        .sum();
  }

  /** The sum is empty unless both have counts, since it would not cover all examples. */
  public ThresholdCounts plus(ThresholdCounts other) {
    return new ThresholdCounts(
        IntStream.range(0, Math.min(counts.size(), other.counts.size()))
            .mapToObj(i -> counts.get(i) + other.counts.get(i))
            .toList());
  }

  /** Whether a model of so many labels can have answered so many examples so. */
  public boolean arePossible(int labels, long examples) {
    int width = width(labels);
    long most = labels > MAX_LABELS ? examples * labels : examples;
    return counts.size() == THRESHOLDS.size() * width
        && IntStream.range(0, counts.size())
            .allMatch(i -> {
              long count = counts.get(i);
              long before = i < width ? count : counts.get(i - width);
              if (i % width == width - 1) {
                return count >= 0 && count <= examples;
              }
              return count >= 0
                  && count <= Math.min(most, before)
                  && switch (i % width % 3) {
                    case 0 -> count == before;
                    case 2 -> count <= Math.min(counts.get(i - 1), counts.get(i - 2));
                    default -> true;
                  };
            });
  }
}
