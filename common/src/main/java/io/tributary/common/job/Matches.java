package io.tributary.common.job;

import io.tributary.common.scores.Interval;
import io.tributary.common.tags.TagSet;
import java.util.List;
import java.util.stream.IntStream;

/** The counts of a {@link io.tributary.common.tags.MatchCounter}, as a report has them. */
final class Matches {
  /** With more classes every round's record would be long: they get no scores of their own. */
  private static final int MAX_LISTED = 100;

  private final boolean entities;
  private final List<String> names;
  private final List<Long> counts;

  Matches(Objective objective, List<String> classes, List<Long> counts) {
    this.entities = objective == Objective.TOKEN_CLASSIFICATION;
    this.names = entities ? new TagSet(classes).types() : classes;
    this.counts = counts;
  }

  /** Whether a model can have answered so many words or texts so. */
  boolean arePossible(long examples) {
    return counts.size() == 3 * names.size() + 1
        && counts.stream().allMatch(count -> count >= 0 && count <= examples)
        && IntStream.range(0, names.size())
            .allMatch(
                c -> counts.get(3 * c + 2) <= Math.min(counts.get(3 * c), counts.get(3 * c + 1)))
        && (!entities || Math.max(total(0), total(1)) <= examples);
  }

  private boolean occurs(int c) {
    return counts.get(3 * c) + counts.get(3 * c + 1) > 0;
  }

  private long total(int column) {
    return IntStream.range(0, names.size()).mapToLong(c -> counts.get(3 * c + column)).sum();
  }

  Scores scores(long examples) {
    List<Scores.OfClass> classes =
        IntStream.range(0, names.size())
            .filter(c -> !entities || occurs(c))
            .mapToObj(c ->
                scored(
                    names.get(c), counts.get(3 * c), counts.get(3 * c + 1), counts.get(3 * c + 2)))
            .toList();
    Scores.OfClass all = scored("", total(0), total(1), total(2));
    double accuracy = share(counts.get(counts.size() - 1), examples);
    return new Scores(
        examples,
        accuracy,
        null,
        classes.stream().mapToDouble(Scores.OfClass::f1).sum()
            / Math.max(1, IntStream.range(0, names.size()).filter(this::occurs).count()),
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        all.f1(),
        all.precision(),
        all.recall(),
        entities ? all.support() : null,
        classes.size() > MAX_LISTED ? null : classes,
        // The words of one text are not independent.
        entities || examples == 0 ? null : Interval.wilson(accuracy, (double) examples),
        null,
        null,
        null,
        null,
        null,
        null,
        null);
  }

  private static Scores.OfClass scored(String name, long expected, long predicted, long right) {
    return new Scores.OfClass(
        name,
        expected,
        share(2 * right, expected + predicted),
        share(right, predicted),
        share(right, expected),
        null);
  }

  private static double share(long part, long whole) {
    return whole == 0 ? 0 : (double) part / whole;
  }
}
