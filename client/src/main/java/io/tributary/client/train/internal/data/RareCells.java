package io.tributary.client.train.internal.data;

import io.tributary.common.analysis.Verdict;
import io.tributary.common.model.Feature;
import io.tributary.common.model.internal.table.Pieces;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;

/** Finds the cells of one column that few rows have, and merges them with others. */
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
  abstract void count(float value);

  /** Decides, once all rows are counted. */
  abstract void settle();

  /** Whether any row changes. */
  abstract boolean merges();

  /** Returns what a row has in place of its value. */
  abstract float merged(float value);

  final boolean isSmall(int count) {
    return Verdict.isSmall(count, leastCell);
  }

  /** Rare values count as unseen, or as the commonest value if even all of them are few. */
  private static final class OfCategory extends RareCells {
    private final int[] counts;
    private final int unseen; // negative without one
    private int target;

    OfCategory(Feature feature, int leastCell) {
      super(leastCell);
      counts = new int[feature.values().size()];
      unseen = feature.unseen() == null ? -1 : feature.values().indexOf(feature.unseen());
    }

    @Override
    void count(float value) {
      counts[(int) value]++;
    }

    @Override
    void settle() {
      int together =
          IntStream.range(0, counts.length)
              .filter(value -> value == unseen || isSmall(counts[value]))
              .map(value -> counts[value])
              .sum();
      target =
          unseen >= 0 && together >= leastCell
              ? unseen
              : IntStream.range(0, counts.length)
                  .boxed()
                  .max(Comparator.comparingInt(value -> counts[value]))
                  .orElseThrow();
    }

    @Override
    boolean merges() {
      return IntStream.range(0, counts.length)
          .anyMatch(value -> value != target && isSmall(counts[value]));
    }

    @Override
    float merged(float value) {
      return isSmall(counts[(int) value]) ? (float) target : value;
    }
  }

  /** The few exceptions in a nearly constant column get its usual value. */
  private static final class OfNumber extends RareCells {
    private final Map<Float, Integer> counts = new HashMap<>();
    private int rows;
    private float usual = Float.NaN; // unless the column is nearly constant

    OfNumber(int leastCell) {
      super(leastCell);
    }

    @Override
    void count(float value) {
      rows++;
      // A column with more different values has enough exceptions.
      if (counts.size() <= leastCell) {
        counts.merge(value + 0f, 1, Integer::sum);
      }
    }

    @Override
    void settle() {
      counts.entrySet().stream()
          .max(Map.Entry.comparingByValue())
          .filter(commonest -> isSmall(rows - commonest.getValue()))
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
  }

  /**
   * The difference of two neighbouring ramps sums the rows around the knot between them. So rows
   * move away from a knot with few of them, and out of a tail with few. Few missing values lose
   * their flag.
   */
  private static final class OfPieces extends RareCells {
    private final float[] knots;
    private final float gap;
    private final int[] around;
    private int below;
    private int above;
    private int missing;

    OfPieces(Feature feature, int leastCell) {
      super(leastCell);
      knots = new float[feature.knots().size()];
      for (int i = 0; i < knots.length; i++) {
        knots[i] = feature.knots().get(i).floatValue() + 0f;
      }
      gap = feature.gap() == null ? Float.NaN : clipped(Float.parseFloat(feature.gap()));
      around = new int[knots.length];
    }

    private float clipped(float value) {
      return Math.max(knots[0], Math.min(knots[knots.length - 1], value)) + 0f;
    }

    /** Returns the last knot that is not above a value within the outer ones. */
    private int knotBelow(float value) {
      int found = Arrays.binarySearch(knots, value);
      return found >= 0 ? found : -found - 2;
    }

    private void addAround(float value, int rows) {
      int knot = knotBelow(value);
      around[knot] += rows;
      if (value > knots[knot]) {
        around[knot + 1] += rows;
      }
    }

    @Override
    void count(float value) {
      if (value == Pieces.MISSING) {
        missing++;
        return;
      }
      below += value < knots[0] ? 1 : 0;
      above += value > knots[knots.length - 1] ? 1 : 0;
      addAround(clipped(value), 1);
    }

    @Override
    void settle() {
      if (isSmall(missing)) {
        addAround(gap, missing);
      }
    }

    @Override
    boolean merges() {
      return IntStream.concat(IntStream.of(below, above, missing), IntStream.of(around))
          .anyMatch(this::isSmall);
    }

    @Override
    float merged(float value) {
      if (value == Pieces.MISSING
          ? missing >= leastCell
          : (value < knots[0] && below >= leastCell)
              || (value > knots[knots.length - 1] && above >= leastCell)) {
        return value;
      }
      float inside = value == Pieces.MISSING ? gap : clipped(value);
      int lower = knotBelow(inside);
      int upper = inside > knots[lower] ? lower + 1 : lower;
      if (around[lower] >= leastCell && around[upper] >= leastCell) {
        return inside;
      }
      // A knot that has counted this row must keep it, so those two come first.
      for (int step = 0; step < knots.length; step++) {
        if (lower - step >= 0 && around[lower - step] >= leastCell) {
          return knots[lower - step];
        } else if (upper + step < knots.length && around[upper + step] >= leastCell) {
          return knots[upper + step];
        }
      }
      return missing >= leastCell ? Pieces.MISSING : knots[knots.length / 2];
    }
  }
}
