package io.tributary.client.train.data;

import io.tributary.client.data.tables.PersonCount;
import io.tributary.common.model.Feature;
import io.tributary.common.model.table.Pieces;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Finds the cells of one column that few persons have, and merges them with others. */
abstract sealed class RareCells {
  final int leastCell;

  private RareCells(int leastCell) {
    this.leastCell = leastCell;
  }

  static RareCells of(Feature feature, int leastCell) {
    if (feature.categorical()) {
      return new OfCategory(feature, leastCell);
    }
    return feature.knots() == null ? new OfNumber(leastCell) : new OfPieces(feature, leastCell);
  }

  /** Takes the value of one row. */
  abstract void count(float value, long person);

  /** Returns the counts that can be added over sites. */
  abstract Stream<PersonCount> cells();

  /** Decides, once all rows are counted. */
  abstract void settle();

  /** Whether any row changes. */
  abstract boolean merges();

  /** Returns what a row has in place of its value. */
  abstract float merged(float value);

  /** Whether its merged value says something else of a row, and not only less. */
  abstract boolean misstates(float value);

  /** Rare values count as unseen, or as the commonest value if even all of them are few. */
  private static final class OfCategory extends RareCells {
    private final PersonCount[] counts;
    private final int unseen; // negative without one
    private int target;

    OfCategory(Feature feature, int leastCell) {
      super(leastCell);
      counts = PersonCount.forCells(feature.values().size(), leastCell);
      unseen = feature.unseen() == null ? -1 : feature.values().indexOf(feature.unseen());
    }

    @Override
    void count(float value, long person) {
      counts[(int) value].add(person);
    }

    @Override
    Stream<PersonCount> cells() {
      return Stream.of(counts);
    }

    @Override
    void settle() {
      PersonCount together = new PersonCount(leastCell);
      IntStream.range(0, counts.length)
          .filter(value -> value == unseen || counts[value].isSmall())
          .forEach(value -> together.addAll(counts[value]));
      target =
          unseen >= 0 && (together.isEnough() || Stream.of(counts).noneMatch(PersonCount::isEnough))
              ? unseen
              : IntStream.range(0, counts.length)
                  .boxed()
                  .max(
                      Comparator.<Integer>comparingInt(value -> counts[value].persons())
                          .thenComparingInt(value -> counts[value].rows()))
                  .orElseThrow();
    }

    @Override
    boolean merges() {
      return IntStream.range(0, counts.length)
          .anyMatch(value -> value != target && counts[value].isSmall());
    }

    @Override
    float merged(float value) {
      return counts[(int) value].isSmall() ? (float) target : value;
    }

    @Override
    boolean misstates(float value) {
      return target != unseen && merged(value) != value;
    }
  }

  /** The few exceptions in a nearly constant column get its usual value. */
  private static final class OfNumber extends RareCells {
    /** For each value that may be the usual one, the persons who have another. */
    private final Map<Float, PersonCount> exceptions = new HashMap<>();

    private final PersonCount all = new PersonCount(leastCell);
    private float usual = Float.NaN; // unless the column is nearly constant

    OfNumber(int leastCell) {
      super(leastCell);
    }

    @Override
    void count(float value, long person) {
      // A value that first comes after enough persons has all of them as exceptions.
      if (!all.isEnough() && !exceptions.containsKey(value + 0f) && all.isNew(person)) {
        PersonCount earlier = new PersonCount(leastCell);
        earlier.addAll(all);
        exceptions.put(value + 0f, earlier);
      }
      all.add(person);
      exceptions.forEach((candidate, others) -> {
        if (candidate != value) {
          others.add(person);
        }
      });
      exceptions.values().removeIf(PersonCount::isEnough);
    }

    @Override
    Stream<PersonCount> cells() {
      return Stream.empty();
    }

    @Override
    void settle() {
      exceptions.entrySet().stream()
          .min(Comparator.comparingInt(each -> each.getValue().persons()))
          .filter(commonest -> commonest.getValue().isSmall())
          .ifPresent(commonest -> usual = commonest.getKey());
    }

    @Override
    boolean merges() {
      return !Float.isNaN(usual);
    }

    @Override
    float merged(float value) {
      return merges() ? usual : value;
    }

    @Override
    boolean misstates(float value) {
      return merged(value) != value;
    }
  }

  /**
   * The difference of two neighbouring ramps sums the rows around the knot between them. So rows
   * move away from a knot with few of them, and out of a tail with few. Few missing values lose
   * their flag.
   */
  private static final class OfPieces extends RareCells {
    private final float[] knots;
    private final float gap;
    private final PersonCount[] around;
    private final PersonCount below = new PersonCount(leastCell);
    private final PersonCount above = new PersonCount(leastCell);
    private final PersonCount missing = new PersonCount(leastCell);

    OfPieces(Feature feature, int leastCell) {
      super(leastCell);
      knots = new float[feature.knots().size()];
      for (int i = 0; i < knots.length; i++) {
        knots[i] = feature.knots().get(i).floatValue() + 0f;
      }
      gap = feature.gap() == null ? Float.NaN : clipped(Float.parseFloat(feature.gap()));
      around = PersonCount.forCells(knots.length, leastCell);
    }

    private float clipped(float value) {
      return Math.max(knots[0], Math.min(knots[knots.length - 1], value)) + 0f;
    }

    /** Returns the last knot that is not above a value within the outer ones. */
    private int knotBelow(float value) {
      int found = Arrays.binarySearch(knots, value);
      return found >= 0 ? found : -found - 2;
    }

    private void addAround(float value, Consumer<PersonCount> add) {
      int knot = knotBelow(value);
      add.accept(around[knot]);
      if (value > knots[knot]) {
        add.accept(around[knot + 1]);
      }
    }

    @Override
    void count(float value, long person) {
      if (value == Pieces.MISSING) {
        missing.add(person);
        return;
      }
      if (value < knots[0]) {
        below.add(person);
      } else if (value > knots[knots.length - 1]) {
        above.add(person);
      }
      addAround(clipped(value), count -> count.add(person));
    }

    @Override
    void settle() {
      if (missing.isSmall()) {
        addAround(gap, count -> count.addAll(missing));
      }
    }

    @Override
    Stream<PersonCount> cells() {
      return Stream.concat(Stream.of(below, above, missing), Stream.of(around));
    }

    @Override
    boolean merges() {
      return cells().anyMatch(PersonCount::isSmall);
    }

    @Override
    boolean misstates(float value) {
      return value != Pieces.MISSING
          && merged(value) != value
          && Math.abs(value - clipped(value)) > (knots[knots.length - 1] - knots[0]) / 4;
    }

    @Override
    float merged(float value) {
      if (value == Pieces.MISSING
          ? missing.isEnough()
          : (value < knots[0] && below.isEnough())
              || (value > knots[knots.length - 1] && above.isEnough())) {
        return value;
      }
      float inside = value == Pieces.MISSING ? gap : clipped(value);
      int lower = knotBelow(inside);
      int upper = inside > knots[lower] ? lower + 1 : lower;
      if (around[lower].isEnough() && around[upper].isEnough()) {
        return inside;
      }
      // A knot that has counted this row must keep it, so those two come first.
      for (int step = 0; step < knots.length; step++) {
        if (lower - step >= 0 && around[lower - step].isEnough()) {
          return knots[lower - step];
        } else if (upper + step < knots.length && around[upper + step].isEnough()) {
          return knots[upper + step];
        }
      }
      return missing.isEnough() ? Pieces.MISSING : knots[knots.length / 2];
    }
  }
}
