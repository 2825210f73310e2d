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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Which records an exact release adds up. Two results whose rows differ by a few give those rows
 * away by subtraction, although each keeps to the disclosure rules.
 *
 * @param sets by what they are, such as "values of age"
 * @param curve the step and the group of survival curves, which decide how they are thinned; else
 *     null
 * @param dataset null for the default one
 * @param sites only in the files of earlier versions
 */
record UsedRows(
    Map<String, RowSet> sets,
    @Nullable String curve,
    @Nullable String dataset,
    @Nullable Long sites) {
  /** Begins the name of the rows with one class or value. */
  static final String WITH = "rows with ";

  /** What follows in a name says how the set was hashed, and is not shown. */
  static final String IN = " in ";

  static final String TRAINING = "training rows";
  static final String TEXTS = "texts";
  static final String IMAGES = "images";

  private static final String CURVE = "curve";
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

  /** Returns the names of all that can differ from another release. */
  Set<String> parts() {
    Set<String> names = new HashSet<>(sets.keySet());
    names.add(CURVE);
    return names;
  }

  Set<String> partsEqualTo(UsedRows earlier) {
    Set<String> names = new HashSet<>();
    distancesTo(earlier)
        .forEach((name, distance) -> {
          if (distance == 0) {
            names.add(name);
          }
        });
    if (curve != null && curve.equals(earlier.curve) && names.containsAll(sets.keySet())) {
      names.add(CURVE);
    }
    return names;
  }

  /** Whether some of this site's sums would cancel out of two totals. */
  boolean sharesASetWith(UsedRows earlier) {
    return partsEqualTo(earlier).stream()
        .anyMatch(name -> sets.containsKey(name) && sets.get(name).values.size() > 0);
  }

  /** Changes whenever the rows do. */
  long digest() {
    return sets.values().stream().mapToLong(set -> set.values.digest()).sum();
  }

  Optional<String> smallDifference(UsedRows earlier, int leastCell) {
    return smallDifference(earlier, leastCell, parts());
  }

  /** Says which of these parts differs by a few persons from an earlier release, if any does. */
  Optional<String> smallDifference(UsedRows earlier, int leastCell, Set<String> parts) {
    Map<String, Long> distances = distancesTo(earlier);
    if (!Objects.equals(dataset, earlier.dataset)) {
      // Another data set may hold the same persons, under any names. Only its values can show that.
      Map<String, Long> nearest = nearestIn(earlier);
      boolean sameColumn =
          columns().anyMatch(own -> earlier.columns().anyMatch(its -> hasTableOf(own, its)));
      if (!sameColumn && nearest.values().stream().allMatch(distance -> distance >= leastCell)) {
        return Optional.empty();
      }
      nearest.forEach(distances::putIfAbsent);
    }
    boolean manyChanged = distances.values().stream().anyMatch(distance -> distance >= leastCell);
    Optional<String> few =
        distances.entrySet().stream()
            .filter(each -> Verdict.isSmall(each.getValue(), leastCell))
            .map(Map.Entry::getKey)
            .filter(parts::contains)
            .filter(name -> !manyChanged || showsAmongMany(name, earlier))
            .min(
                Comparator.comparing((String name) -> name.startsWith(WITH))
                    .thenComparing(name -> name.startsWith(EVENTS))
                    .thenComparing(name -> name.startsWith(CELLS)))
            .map(name ->
                "its %s differ by fewer than %s persons from those"
                    .formatted(
                        name.contains(IN) ? name.substring(0, name.lastIndexOf(IN)) : name,
                        leastCell));
    boolean otherCurve =
        leastCell > 1
            && parts.contains(CURVE)
            && curve != null
            && earlier.curve != null
            && !curve.equals(earlier.curve)
            && distances.keySet().stream().anyMatch(name -> name.startsWith(EVENTS));
    return few.isEmpty() && otherCurve
        ? Optional.of(
            "its curves have another step, other groups or another format, so their counts may differ by a few events from those")
        : few;
  }

  /**
   * Sums are by class and value, so many other persons do not hide one who went. But among any new
   * persons some class or value is rare, and a column of few values hardly changes if as many came
   * as went.
   */
  private boolean showsAmongMany(String name, UsedRows earlier) {
    RowSet now = Objects.requireNonNull(sets.get(name));
    RowSet before = earlier.sets.get(name);
    return before == null
        || now.table == before.table
        || name.startsWith(TRAINING)
        || (!now.values.covers(before.values)
            && (name.startsWith(WITH) || !now.values.hasFewValues()));
  }

  private Map<String, Long> distancesTo(UsedRows earlier) {
    Map<String, Long> distances = new TreeMap<>();
    sets.forEach((name, set) -> {
      RowSet before = earlier.sets.get(name);
      if (before != null) {
        distances.put(
            name,
            name.startsWith(WITH) ? set.values.distance(before.values) : set.distance(before));
      }
    });
    return distances;
  }

  /** Returns each column's distance to the nearest earlier one that it can be compared with. */
  private Map<String, Long> nearestIn(UsedRows earlier) {
    Map<String, Long> nearest = new TreeMap<>();
    columns()
        .forEach(own ->
            earlier
                .columns()
                .filter(its ->
                    own.getKey().equals(its.getKey())
                        || hasTableOf(own, its)
                        || !own.getValue().values.hasFewValues())
                .mapToLong(its -> own.getValue().distance(its.getValue()))
                .min()
                .ifPresent(distance -> nearest.put(own.getKey(), distance)));
    return nearest;
  }

  private static boolean hasTableOf(
      Map.Entry<String, RowSet> one, Map.Entry<String, RowSet> other) {
    return one.getValue().table == other.getValue().table;
  }

  private Stream<Map.Entry<String, RowSet>> columns() {
    return sets.entrySet().stream()
        .filter(set -> Stream.of(VALUES, CELLS, TEXTS, IMAGES).anyMatch(set.getKey()::startsWith));
  }
}
