package io.tributary.client.data.internal.tables;

import io.tributary.client.data.cells.Words;
import io.tributary.common.job.Statistics;
import java.math.BigDecimal;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;

/** Compares the statistics of two columns, by nothing but what has left the site. */
public final class NearAnswers {
  private NearAnswers() {}

  /** Whether they may be of one column, with fewer than so many records added or removed. */
  public static boolean mayDifferByFew(
      Statistics.Summary one, Statistics.Summary other, int least) {
    boolean sameKind = (one.width() == null) == (other.width() == null);
    boolean sameBins = Objects.equals(one.width(), other.width());
    long added = Math.max(0, one.count() - other.count());
    long removed = Math.max(0, other.count() - one.count());
    if (sameKind) {
      added = Math.max(added, surplus(one, other));
      removed = Math.max(removed, surplus(other, one));
    }
    boolean comparable =
        Words.nameKey(one.name()).equals(Words.nameKey(other.name()))
            || (sameBins && !Collections.disjoint(one.cells().keySet(), other.cells().keySet()));
    return comparable && Math.max(added, removed) < least;
  }

  /**
   * At least so many values of one answer are not in the other, whose hidden cells may hold any.
   */
  private static long surplus(Statistics.Summary one, Statistics.Summary other) {
    if (!Objects.equals(one.width(), other.width())) {
      return one.cells().entrySet().stream()
              .mapToLong(
                  bin ->
                      Math.max(
                          0,
                          bin.getValue()
                              - overlapping(
                                  new BigDecimal(bin.getKey()),
                                  new BigDecimal(one.width()),
                                  other)))
              .sum()
          - other.hidden();
    }
    long inShown = 0;
    long elsewhere = 0;
    for (Map.Entry<String, Long> cell : one.cells().entrySet()) {
      Long shown = other.cells().get(cell.getKey());
      if (shown == null) {
        elsewhere += cell.getValue();
      } else {
        inShown += Math.max(0, cell.getValue() - shown);
      }
    }
    return inShown + Math.max(0, elsewhere - other.hidden());
  }

  /** How many values lie in those bins of an answer that overlap this one. */
  private static long overlapping(BigDecimal from, BigDecimal width, Statistics.Summary answer) {
    BigDecimal above = from.subtract(new BigDecimal(answer.width()));
    return answer.cells().entrySet().stream()
        .filter(
            bin ->
                new BigDecimal(bin.getKey()).compareTo(above) > 0
                    && new BigDecimal(bin.getKey()).compareTo(from.add(width)) < 0)
        .mapToLong(Map.Entry::getValue)
        .sum();
  }
}
