package io.tributary.client.analysis;

import io.tributary.client.data.cells.Words;
import io.tributary.client.data.tables.Sketch;
import io.tributary.common.analysis.FollowUp;
import io.tributary.common.analysis.Frequencies;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.analysis.Verdict;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.AnalysisRules.Variable;
import io.tributary.common.random.CounterRandom;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.DoubleStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Which rows an exact release adds up. Two results whose rows differ by a few give those rows away
 * by subtraction, although each keeps to the disclosure rules.
 *
 * @param sets by what they are, such as "values of age"
 * @param curve the step and the group of survival curves, which decide how they are thinned; else
 *     null
 * @param dataset null for the default one
 * @param sites stands for those in the totals of a solve with pooled cells; else null
 */
record UsedRows(
    Map<String, RowSet> sets,
    @Nullable String curve,
    @Nullable String dataset,
    @Nullable Long sites) {
  /** The sites of a solve that is only asked about, or whose roll call is still to come. */
  static final long UNKNOWN_SITES = 0;

  /** Begins the name of the rows with one class or value. */
  static final String WITH = "rows with ";

  /**
   * Two hashes follow in that name: one of the job's columns, and after a slash one of its split.
   */
  static final String IN = " in ";

  static final String TRAINING = "training rows";

  private static final String VALUES = "values of ";
  private static final String EVENTS = "events of ";

  /** Begins the name of a column as the site has written it, which all kinds of release share. */
  static final String CELLS = "cells of ";

  /**
   * The rows behind one sum. While the table is the same they are known by their places, and after
   * it has changed by their values.
   *
   * @param table a hash of the whole column, in its order
   */
  record RowSet(long table, Sketch places, Sketch values) {
    static RowSet of(BitSet rows, long[] column) {
      return new RowSet(
          CounterRandom.deriveSeed(0, column),
          Sketch.of(rows.stream().asLongStream()),
          Sketch.of(rows.stream().mapToLong(row -> column[row])));
    }

    long distance(RowSet other) {
      return table == other.table ? places.distance(other.places) : values.distance(other.values);
    }

    /** The same for values of other columns, of which only the number can be compared. */
    long roughDistance(RowSet other) {
      return table == other.table
          ? places.distance(other.places)
          : Math.abs(values.size() - other.values.size());
    }
  }

  static UsedRows of(AnalysisRules rules, SiteRows rows) {
    BitSet used = rows.withValuesIn(SiteRows.required(rules));
    Map<String, RowSet> sets = new TreeMap<>();
    sets.put("rows", RowSet.of(used, new long[rows.count()]));
    for (Variable variable : rules.variables()) {
      BitSet present = rows.withValuesIn(List.of(variable.name()));
      present.and(used);
      sets.put(VALUES + name(variable), RowSet.of(present, keys(variable, rows)));
    }
    if (rules.event() != null) {
      sets.put(
          EVENTS + name(rules.event()),
          RowSet.of(events(rules, rows, used), keys(rules.event(), rows)));
    }
    return new UsedRows(
        sets,
        rules.grid() == null
            ? null
            : rules.grid().step() + (rules.group() == null ? "" : " by " + name(rules.group())),
        null,
        null);
  }

  /** The same for curves in format 3, which shows other points than the earlier ones. */
  UsedRows inFormat3() {
    return new UsedRows(sets, curve + ", format 3", dataset, sites);
  }

  /** Adds the sets in the site's own terms, and names their data set. */
  UsedRows with(Map<String, RowSet> cells, @Nullable String name) {
    Map<String, RowSet> all = new TreeMap<>(sets);
    all.putAll(cells);
    return new UsedRows(all, curve, name, sites);
  }

  UsedRows ofOneSite() {
    return new UsedRows(sets, curve, dataset, null);
  }

  private boolean isOfSolve() {
    return sets.keySet().stream().anyMatch(name -> name.startsWith(TRAINING));
  }

  boolean isOfAnalysis() {
    return sets.containsKey("rows");
  }

  private static String name(Variable variable) {
    return Words.nameKey(variable.name());
  }

  private static BitSet events(AnalysisRules rules, SiteRows rows, BitSet used) {
    double[] time = rows.column(rules.time());
    double[] event = rows.column(rules.event().name());
    AnalysisRules.Grid grid = rules.grid();
    BitSet events = new BitSet();
    used.stream()
        .filter(row ->
            event[row] == 1 && (grid == null || !FollowUp.isAfter(time[row], grid.end(), grid)))
        .forEach(events::set);
    return events;
  }

  /**
   * A key for each cell, whichever order a job gives the levels, and whether it reads codes as
   * numbers or not.
   */
  private static long[] keys(Variable variable, SiteRows rows) {
    long[] levels =
        variable.levels().stream()
            .mapToLong(level ->
                level.matches("-?\\d+(\\.\\d+)?")
                    ? Frequencies.key(Double.parseDouble(level))
                    : CounterRandom.streamOf(Words.valueKey(level)))
            .toArray();
    return DoubleStream.of(rows.column(variable.name()))
        .mapToLong(value ->
            levels.length == 0 || Double.isNaN(value)
                ? Frequencies.key(value)
                : levels[(int) value])
        .toArray();
  }

  /** How these differ by only a few from those of an earlier release, if they do. */
  Optional<String> smallDifference(UsedRows earlier, int leastCell) {
    if (Objects.equals(dataset, earlier.dataset)) {
      return differenceByName(earlier, leastCell);
    }
    // Another data set may hold the same patients, under any names. Only its values can show that.
    long[] distances =
        columns().flatMapToLong(own -> earlier.distancesTo(own.getKey(), own.getValue())).toArray();
    boolean sameColumn =
        columns()
            .anyMatch(own ->
                earlier
                    .columns()
                    .anyMatch(other -> own.getValue().table == other.getValue().table));
    if (!sameColumn && LongStream.of(distances).allMatch(distance -> distance >= leastCell)) {
      return Optional.empty();
    }
    return differenceByName(earlier, leastCell)
        .or(() ->
            Optional.of(
                    "its values differ by fewer than %s persons from those".formatted(leastCell))
                .filter(any ->
                    LongStream.of(distances)
                        .anyMatch(distance -> Verdict.isSmall(distance, leastCell))));
  }

  private Stream<Map.Entry<String, RowSet>> columns() {
    return sets.entrySet().stream()
        .filter(set -> set.getKey().startsWith(VALUES) || set.getKey().startsWith(CELLS));
  }

  /** The distance of the nearest column here, if one can be compared. */
  private LongStream distancesTo(String name, RowSet column) {
    return columns()
        .filter(own ->
            own.getKey().equals(name)
                || own.getValue().table == column.table
                || !column.values.hasFewValues())
        .mapToLong(own -> column.distance(own.getValue()))
        .min()
        .stream();
  }

  private Optional<String> differenceByName(UsedRows earlier, int leastCell) {
    Optional<String> few =
        sets.entrySet().stream()
            .filter(set -> {
              RowSet before = earlier.sets.get(set.getKey());
              return before != null
                  && !set.getKey().startsWith(WITH)
                  && Verdict.isSmall(set.getValue().distance(before), leastCell);
            })
            .map(Map.Entry::getKey)
            .min(
                Comparator.comparing((String name) -> name.startsWith(EVENTS))
                    .thenComparing(name -> name.startsWith(CELLS)))
            .map(name ->
                "its %s differ by fewer than %s persons from those".formatted(name, leastCell))
            .or(() -> differenceByValue(earlier, leastCell))
            .or(() -> differenceInSites(earlier).filter(any -> leastCell > 1));
    boolean otherCurve =
        leastCell > 1
            && curve != null
            && earlier.curve != null
            && !curve.equals(earlier.curve)
            && sets.keySet().stream()
                .anyMatch(name -> name.startsWith(EVENTS) && earlier.sets.containsKey(name));
    return few.isEmpty() && otherCurve
        ? Optional.of(
            "its curves have another step, other groups or another format, so their counts may differ by a few events from those")
        : few;
  }

  /**
   * The sums are by class and value, so many other persons hide nobody. Other columns or another
   * split change a few persons of nearly any rare value, so there only a single one counts.
   */
  private Optional<String> differenceByValue(UsedRows earlier, int leastCell) {
    Map<String, String> namesBefore = new HashMap<>();
    earlier.values().forEach(name -> namesBefore.put(withoutHash(name), name));
    return values()
        .filter(name -> {
          String nameBefore = namesBefore.get(withoutHash(name));
          if (nameBefore == null) {
            return false;
          }
          RowSet now = Objects.requireNonNull(sets.get(name));
          RowSet before = Objects.requireNonNull(earlier.sets.get(nameBefore));
          long distance =
              name.regionMatches(0, nameBefore, 0, name.lastIndexOf('/'))
                  ? now.values.distance(before.values)
                  : now.roughDistance(before);
          return Verdict.isSmall(
              distance, name.equals(nameBefore) ? leastCell : Math.min(2, leastCell));
        })
        .findFirst()
        .map(name ->
            "its %s differ by fewer than %s persons from those"
                .formatted(withoutHash(name), leastCell));
  }

  private Stream<String> values() {
    return sets.keySet().stream().filter(name -> name.startsWith(WITH));
  }

  private static String withoutHash(String name) {
    return name.substring(0, name.lastIndexOf(IN));
  }

  /** This site's unchanged part cancels out of two totals, and leaves that of the other sites. */
  private Optional<String> differenceInSites(UsedRows earlier) {
    boolean differ = !Objects.equals(sites, UNKNOWN_SITES) && !Objects.equals(sites, earlier.sites);
    return differ && isOfSolve() && earlier.isOfSolve() && hasASetOf(earlier)
        ? Optional.of(
            "it has other sites or another seed, so a small site's rows may be all that its sums differ by from those")
        : Optional.empty();
  }

  private boolean hasASetOf(UsedRows earlier) {
    return sets.entrySet().stream()
        .filter(set -> set.getValue().values.size() > 0 && earlier.sets.containsKey(set.getKey()))
        .anyMatch(set ->
            set.getValue().distance(Objects.requireNonNull(earlier.sets.get(set.getKey()))) == 0);
  }
}
