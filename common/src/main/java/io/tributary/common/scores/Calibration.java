package io.tributary.common.scores;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * How often a class occurred, beside the probability that the model gave it.
 *
 * @param of the second of two classes; absent for more, whose probabilities are pooled
 * @param groups ascending. Of two classes they have about equal sizes, so that a rare outcome has
 *     several; of more, equal widths
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record Calibration(@Nullable String of, List<Group> groups) {
  private static final int MOST_GROUPS = 10;
  private static final int EXAMPLES_A_GROUP = 20;

  /** So many probabilities with this mean, and the share of them that came true. */
  public record Group(long count, double predicted, double observed) {}

  /** Gathers the bins of a histogram into groups. */
  static final class Counter {
    private final List<String> classes;
    private final long examples;
    private final long[] counts = new long[MOST_GROUPS];
    private final double[] expected = new double[MOST_GROUPS];
    private final double[] cases = new double[MOST_GROUPS];
    private long seen;

    Counter(List<String> classes, long examples) {
      this.classes = classes;
      this.examples = examples;
    }

    /** The bins of a class come in ascending order. */
    void add(double probability, long others, long own) {
      long count = others + own;
      long groups = Math.max(2, Math.min(MOST_GROUPS, examples / EXAMPLES_A_GROUP));
      int group =
          (int)
              Math.min(
                  MOST_GROUPS - 1,
                  classes.size() == 2
                      ? (seen + count / 2.0) * groups / examples
                      : probability * MOST_GROUPS);
      seen += count;
      counts[group] += count;
      expected[group] += probability * count;
      cases[group] += (double) own;
    }

    /** Null if nothing was added. */
    @Nullable Calibration calibration() {
      return seen == 0
          ? null
          : new Calibration(
              classes.size() == 2 ? classes.get(1) : null,
              IntStream.range(0, MOST_GROUPS)
                  .filter(g -> counts[g] > 0)
                  .mapToObj(
                      g -> new Group(counts[g], expected[g] / counts[g], cases[g] / counts[g]))
                  .toList());
    }
  }
}
