package io.tributary.common.analysis.survival;

import io.tributary.common.analysis.Verdict;
import io.tributary.common.analysis.result.SurvivalCurves.Point;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.TreeSet;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses which figures of one group's curve are shown, so that no count, and no difference of two,
 * is small. Times are named by their index in the life table: the estimate i is at the end of
 * interval i, and the number at risk i at its start.
 */
final class Thinning {
  private final LifeTable table;
  private final int group;
  private final int least;
  private final List<Double> times;
  private final boolean needed;
  private final List<Integer>
      toldAnyway; // times up to which the median or the total tells the events
  private final NavigableSet<Integer> estimates = new TreeSet<>();
  private final NavigableSet<Integer> atRisk = new TreeSet<>();
  private int lead = 1; // from the index of an estimate to that of its number at risk

  /**
   * Prepares a curve, of which nothing is chosen yet.
   *
   * @param times at which the table's first intervals end
   * @param atOneHalf where survival is exactly one half, which the median then tells as an estimate
   *     does
   */
  Thinning(LifeTable table, int group, int least, List<Double> times, OptionalInt atOneHalf) {
    toldAnyway =
        IntStream.concat(atOneHalf.stream(), IntStream.of(table.end() - 1)).boxed().toList();
    this.table = table;
    this.group = group;
    this.least = least;
    this.times = times;
    needed = IntStream.range(0, table.end()).anyMatch(i -> hasSmallCell(i, i + 1));
    atRisk.addAll(List.of(0, table.end()));
  }

  /** Takes these times in their order as far as the rules allow, and then fills the gaps. */
  void choose(List<Integer> preferred) {
    preferred.forEach(this::offerEstimate);
    preferred.forEach(i -> offerAtRisk(i + 1));
    fillEstimates(preferred);
    estimates.forEach(i -> offerAtRisk(i + 1));
    withholdImpliedCensorings(
        Stream.concat(preferred.stream(), estimates.stream()).map(i -> i + 1).toList());
  }

  /** Chooses what a stored job must choose again, so that it ends with the same digest. */
  void chooseAsInFormat2(List<Integer> ticks) {
    lead = 0;
    ticks.forEach(this::offerAtRisk);
    fillEstimates(ticks);
    estimates.forEach(this::offerAtRisk);
    withholdImpliedCensorings(List.copyOf(atRisk));
  }

  private boolean isSmall(long count) {
    return Verdict.isSmall(count, least);
  }

  private boolean hasSmallCell(int from, int to) {
    return isSmall(table.events(from, to, group)) || isSmall(table.censored(from, to, group));
  }

  private void fillEstimates(Collection<Integer> fixedTimes) {
    for (int i = 0; i < times.size(); i++) {
      // A flat stretch is shown at fixed times, because its true end would date the next event.
      if (eventsSinceEstimate(i) > 0
          || (i > 0 && (i == times.size() - 1 || fixedTimes.contains(i)))) {
        offerEstimate(i);
      }
    }
  }

  private long eventsSinceEstimate(int time) {
    return table.events(Objects.requireNonNullElse(estimates.lower(time), -1) + 1, time + 1, group);
  }

  private void offerEstimate(int time) {
    Integer later = estimates.higher(time);
    if (table.atRisk(time, group) >= least
        && !isSmall(eventsSinceEstimate(time))
        && (later == null || !isSmall(table.events(time + 1, later + 1, group)))
        && fitsWhatIsTold(time)
        && !isSmall(table.atRisk(0, group) - table.events(0, time + 1, group))
        && fitsNumbersAtRisk(time)) {
      estimates.add(time);
    }
  }

  private boolean fitsWhatIsTold(int estimate) {
    return toldAnyway.stream()
        .noneMatch(time -> isSmall(Math.abs(table.events(estimate + 1, time + 1, group))));
  }

  private boolean fitsNumbersAtRisk(int estimate) {
    int next = estimate + 1;
    return atRisk.stream().noneMatch(time -> implySmallCount(time, estimate))
        && !(next < table.end()
            && atRisk.contains(next)
            && isSmall(table.censored(0, next, group)));
  }

  /** Until somebody is censored, a number at risk tells the events so far, and the reverse. */
  private boolean implySmallCount(int timeAtRisk, int estimate) {
    int next = estimate + 1;
    return (table.censored(0, timeAtRisk, group) == 0
            && isSmall(Math.abs(table.events(timeAtRisk, next, group))))
        || (table.censored(0, next, group) == 0
            && isSmall(Math.abs(table.atRisk(next, group) - table.atRisk(timeAtRisk, group))));
  }

  private void offerAtRisk(int time) {
    if (isApart(time, atRisk, i -> table.atRisk(i, group))
        && Stream.concat(estimates.stream(), toldAnyway.stream())
            .noneMatch(estimate -> implySmallCount(time, estimate))) {
      atRisk.add(time);
    }
  }

  /**
   * Where the events so far are known, a number at risk tells the censorings so far.
   *
   * @param order has the times of all numbers at risk, the most wanted first
   */
  private void withholdImpliedCensorings(List<Integer> order) {
    NavigableSet<Integer> known = new TreeSet<>(List.of(0, table.end()));
    for (int time :
        order.stream().filter(atRisk::contains).filter(this::eventsAreImplied).toList()) {
      if (isApart(time, known, i -> table.censored(0, i, group))) {
        known.add(time);
      } else {
        atRisk.remove(time);
      }
    }
  }

  /** Whether the shown estimates tell how many events came before a time. */
  private boolean eventsAreImplied(int time) {
    int from = Objects.requireNonNullElse(estimates.lower(time), -1) + 1;
    int to = Objects.requireNonNullElse(estimates.ceiling(time), table.end() - 1) + 1;
    return from == time || table.events(from, to, group) == 0;
  }

  /** Whether a monotone count differs by no small number from its shown neighbours. */
  private boolean isApart(int time, NavigableSet<Integer> shown, IntToLongFunction count) {
    return Stream.of(shown.floor(time), shown.ceiling(time))
        .noneMatch(other -> isSmall(Math.abs(count.applyAsLong(other) - count.applyAsLong(time))));
  }

  boolean isNeeded() {
    return needed;
  }

  /** The group's events; null if they or its censorings are a small count. */
  @Nullable Long events() {
    return hasSmallCell(0, table.end()) ? null : table.events(0, table.end(), group);
  }

  /** The number at risk at the time of an estimate; null if it is withheld or was not counted. */
  @Nullable Long atRisk(int estimate) {
    int time = times.get(estimate) == 0 ? 0 : estimate + lead;
    return time == table.end() || (needed && !atRisk.contains(time))
        ? null
        : table.atRisk(time, group);
  }

  /** The shown ones of a curve's points, with their estimates unchanged. */
  List<Point> of(List<Point> all) {
    List<Point> shown = new ArrayList<>();
    int from = 0;
    for (int i = 0; i < all.size(); i++) {
      if (needed && !estimates.contains(i)) {
        continue;
      }
      Point point = all.get(i);
      shown.add(
          new Point(
              point.time(),
              atRisk(i),
              table.events(from, i + 1, group),
              needed ? null : point.censored(),
              point.survival(),
              point.standardError(),
              point.lower(),
              point.upper()));
      from = i + 1;
    }
    return shown;
  }
}
