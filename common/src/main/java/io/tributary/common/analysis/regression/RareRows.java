package io.tributary.common.analysis.regression;

import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.Frequencies;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.analysis.Verdict;
import io.tributary.common.config.Word;
import io.tributary.common.model.AnalysisRules.Variable;
import io.tributary.common.random.CounterRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongBiFunction;
import java.util.function.UnaryOperator;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/**
 * One way in which a model could fit a few rows exactly, so that its coefficients spell out their
 * outcomes. A site looks for it in its rows, or under pooled cells the coordinator in the sums.
 */
sealed interface RareRows {
  /** How many words a site sends for it under pooled cells. */
  int words();

  void write(SiteRows rows, SumWriter sums);

  /** The breaches in a site's rows, each with its remedy. */
  List<String> in(SiteRows rows, int leastCell);

  /** The breaches in the sums of all sites. */
  List<String> in(SumReader sums, int leastCell);

  /** Cells that the job names, such as a category's levels, with the breach of each. */
  record Cells(List<String> breaches, Function<SiteRows, long[]> counts) implements RareRows {
    @Override
    public int words() {
      return breaches.size();
    }

    @Override
    public void write(SiteRows rows, SumWriter sums) {
      sums.wholes(counts.apply(rows));
    }

    @Override
    public List<String> in(SiteRows rows, int leastCell) {
      return in(new SumReader(counts.apply(rows)), leastCell);
    }

    @Override
    public List<String> in(SumReader sums, int leastCell) {
      long[] found = sums.wholes(words());
      return IntStream.range(0, found.length)
          .filter(i -> Verdict.isSmall(found[i], leastCell))
          .mapToObj(breaches::get)
          .toList();
    }
  }

  /**
   * Numbers that are nearly constant, or that act as a category with a rare level.
   *
   * @param fitted how many different values the model's coefficients can fit one by one
   */
  record Values(String breach, int fitted, Function<SiteRows, long[]> keys) implements RareRows {
    @Override
    public int words() {
      return Frequencies.WORDS;
    }

    @Override
    public void write(SiteRows rows, SumWriter sums) {
      Frequencies.write(keys.apply(rows), sums);
    }

    @Override
    public List<String> in(SiteRows rows, int leastCell) {
      return in(Frequencies.of(keys.apply(rows)), leastCell);
    }

    @Override
    public List<String> in(SumReader sums, int leastCell) {
      return in(Frequencies.read(sums), leastCell);
    }

    private List<String> in(Frequencies found, int leastCell) {
      return found.isNearlyConstant(leastCell) || found.hasRareValueAmong(fitted, leastCell)
          ? List.of(breach)
          : List.of();
    }
  }

  /** All that a model must be checked for. */
  static List<RareRows> of(AnalysisPlan plan) {
    List<RareRows> all = new ArrayList<>();
    for (Variable variable : plan.rules().variables()) {
      if (variable.values() == null) {
        all.add(
            plan.hasFirstFormat() && plan.rules().poolsCells()
                ? zerosAndOnes(variable)
                : values(variable, "", rows -> rows));
      }
      if (isCut(variable)) {
        all.add(
            cells(
                List.of(variable),
                variable.knots() == null
                    ? "merge it with another value, or leave the column out"
                    : "move its knots, or take fewer"));
      }
    }
    for (Interaction pair : Interaction.of(plan.rules())) {
      if (isCut(pair.first()) && isCut(pair.second())) {
        all.add(
            cells(
                List.of(pair.first(), pair.second()),
                "merge values, or leave the interaction out"));
      }
      all.addAll(withinCells(pair.first(), pair.second()));
      all.addAll(withinCells(pair.second(), pair.first()));
      if (pair.first().values() == null && pair.second().values() == null) {
        all.addAll(ofNumbers(pair));
      }
    }
    return all;
  }

  private static String nearlyConstant(Variable number, String where) {
    return number.name()
        + " is the same in nearly all rows"
        + where
        + (number.knots() == null ? "" : ", or has too few values for its knots")
        + ": leave "
        + (where.isEmpty() ? "it" : "the interaction")
        + " out";
  }

  private static RareRows values(Variable number, String where, UnaryOperator<SiteRows> part) {
    return new Values(
        nearlyConstant(number, where),
        1 + Predictor.coefficients(number),
        rows -> Frequencies.keys(part.apply(rows).column(number.name())));
  }

  /** Format 1 pools only how many rows are not 0, and how many are not 1. */
  private static RareRows zerosAndOnes(Variable number) {
    return new Cells(
        Collections.nCopies(2, nearlyConstant(number, "")),
        rows ->
            IntStream.of(0, 1)
                .mapToLong(usual ->
                    DoubleStream.of(rows.column(number.name()))
                        .filter(value -> value != usual)
                        .count())
                .toArray());
  }

  private static List<RareRows> withinCells(Variable number, Variable cut) {
    List<String> names = number.values() == null && isCut(cut) ? cellNames(cut) : List.of();
    return IntStream.range(0, names.size())
        .mapToObj(cell ->
            values(
                number,
                " with " + names.get(cell),
                rows -> {
                  int[] cells = cellsOf(cut, rows);
                  return rows.select(
                      IntStream.range(0, cells.length).filter(row -> cells[row] == cell).toArray());
                }))
        .toList();
  }

  /** Two codes make a cross table, and a product may be 0 in nearly all rows. */
  private static List<RareRows> ofNumbers(Interaction pair) {
    String breach = pair.name() + " sets a few rows apart: leave the interaction out";
    return List.of(
        new Values(
            breach,
            (1 + Predictor.coefficients(pair.first()))
                * (1 + Predictor.coefficients(pair.second())),
            rows ->
                keys(
                    pair,
                    rows,
                    (x, y) -> CounterRandom.deriveSeed(Frequencies.key(x), Frequencies.key(y)))),
        new Values(breach, 2, rows -> keys(pair, rows, (x, y) -> Frequencies.key(x * y))));
  }

  private static long[] keys(
      Interaction pair, SiteRows rows, ToLongBiFunction<Double, Double> key) {
    double[] first = rows.column(pair.first().name());
    double[] second = rows.column(pair.second().name());
    return IntStream.range(0, first.length)
        .mapToLong(row ->
            key.applyAsLong(
                Factor.transformed(pair.first(), first[row]),
                Factor.transformed(pair.second(), second[row])))
        .toArray();
  }

  /** Whether a column is cut into cells: by its levels, or by the inner knots of its spline. */
  private static boolean isCut(Variable variable) {
    return variable.values() != null || variable.knots() != null;
  }

  private static List<String> cellNames(Variable cut) {
    List<Double> knots = cut.knots();
    return Factor.of(cut).stream()
        .map(cell ->
            knots == null
                ? cell.name()
                : cut.name()
                    + (cell.index() == 0 ? "" : " above " + Word.of(knots.get(cell.index())))
                    + (cell.index() == knots.size() - 2
                        ? ""
                        : " up to " + Word.of(knots.get(cell.index() + 1))))
        .toList();
  }

  private static int[] cellsOf(Variable cut, SiteRows rows) {
    List<Double> knots = cut.knots();
    return DoubleStream.of(rows.column(cut.name()))
        .mapToInt(value ->
            knots == null
                ? (int) value
                : (int)
                    knots.subList(1, knots.size() - 1).stream()
                        .filter(knot -> knot < value)
                        .count())
        .toArray();
  }

  /** The cross table of some columns. */
  private static RareRows cells(List<Variable> cuts, String remedy) {
    List<String> names =
        cuts.stream()
            .map(RareRows::cellNames)
            .reduce((outer, inner) ->
                outer.stream()
                    .flatMap(one -> inner.stream().map(other -> one + " with " + other))
                    .toList())
            .orElseThrow();
    return new Cells(
        names.stream().map(name -> name + " is rarer: " + remedy).toList(),
        rows -> {
          int[] cells = new int[rows.count()];
          for (Variable cut : cuts) {
            int size = Factor.of(cut).size();
            int[] own = cellsOf(cut, rows);
            Arrays.setAll(cells, row -> cells[row] * size + own[row]);
          }
          long[] counts = new long[names.size()];
          IntStream.of(cells).forEach(cell -> counts[cell]++);
          return counts;
        });
  }
}
