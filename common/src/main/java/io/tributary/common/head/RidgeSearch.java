package io.tributary.common.head;

import java.io.IOException;

/**
 * Walks from ridge to ridge, by factors of √10, while the validation loss falls. It tries smaller
 * ones first, and larger ones if the first smaller one is no better.
 */
final class RidgeSearch {
  // A ridge is 10^(level / 2).
  private static final int FIRST_LEVEL = 4;
  private static final int LOWEST_LEVEL = -2;
  private static final int HIGHEST_LEVEL = 12;

  private int start = FIRST_LEVEL;
  private int level = FIRST_LEVEL;
  private int best = FIRST_LEVEL;
  private double bestLoss;

  void store(StoredFields fields) throws IOException {
    start = fields.count(start);
    level = fields.count(level);
    best = fields.count(best);
    bestLoss = fields.real(bestLoss);
  }

  /** Begins at the best ridge of the search before. */
  void begin() {
    start = best;
    level = best;
    bestLoss = Double.POSITIVE_INFINITY;
  }

  double ridge() {
    return StrictMath.pow(10, level / 2.0);
  }

  /** Takes the validation loss at this ridge, and returns whether it is the best by the margin. */
  boolean improves(double loss, double margin) {
    if (loss < bestLoss - margin) {
      best = level;
      bestLoss = loss;
    }
    return best == level;
  }

  /** Moves to the next ridge to try. If there is none, it returns false and moves to the best. */
  boolean advance(boolean mayPassFirst) {
    if (best == level && level <= start && level > LOWEST_LEVEL) {
      level--;
    } else if (best >= start
        && best >= level
        && best < (mayPassFirst ? HIGHEST_LEVEL : FIRST_LEVEL)) {
      level = best + 1;
    } else {
      settle();
      return false;
    }
    return true;
  }

  void settle() {
    level = best;
  }
}
