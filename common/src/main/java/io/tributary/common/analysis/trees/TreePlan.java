package io.tributary.common.analysis.trees;

import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.config.Checks;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.AnalysisRules.Variable;
import io.tributary.common.model.TreeRules;
import java.util.List;
import java.util.stream.IntStream;

/** The sizes of a job with trees, and which round does what. */
final class TreePlan {
  /** In the order of the rounds. */
  enum Phase {
    TOTALS,
    CUTS,
    LEVEL,
    SCORES
  }

  /** One word holds the training loss, and one the validation loss. */
  static final int LOSS_WORDS = 2;

  private static final int MAX_CLASSES = 100;

  final AnalysisRules rules;
  final TreeRules trees;
  final long seed;
  final boolean hasFirstFormat;
  final List<String> classes;
  final TreeLoss loss;
  final int columns;

  /** Trees of one iteration. */
  final int outputs;

  /** The covariates that are no categories. */
  final int[] numbers;

  /** The depth of each {@link Candidate}, ascending: the job's, and if it is tuned its halves. */
  final int[] depths;

  private final int[] firstBin;
  private final int firstLevelRound;

  TreePlan(AnalysisPlan plan) {
    rules = plan.rules();
    trees = rules.trees();
    seed = plan.seed();
    hasFirstFormat = plan.hasFirstFormat();
    classes = rules.outcome().levels();
    if (!classes.isEmpty()) {
      Checks.range("the number of analysis.outcome.values", classes.size(), 2, MAX_CLASSES);
    }
    loss =
        classes.isEmpty()
            ? TreeLoss.SQUARED
            : classes.size() == 2 ? TreeLoss.LOGISTIC : TreeLoss.SOFTMAX;
    outputs = loss == TreeLoss.SOFTMAX ? classes.size() : 1;
    List<Variable> covariates = rules.covariates();
    columns = covariates.size();
    numbers = IntStream.range(0, columns).filter(c -> covariates.get(c).values() == null).toArray();
    firstBin = new int[columns + 1];
    for (int c = 0; c < columns; c++) {
      List<String> values = covariates.get(c).values();
      firstBin[c + 1] = firstBin[c] + 1 + (values == null ? trees.maxBins() : values.size());
    }
    depths =
        isTuned()
            ? IntStream.iterate(trees.maxDepth(), d -> d > 0, d -> d / 2).sorted().toArray()
            : new int[] {trees.maxDepth()};
    firstLevelRound = 2 + (numbers.length == 0 ? 0 : CutSearch.ROUNDS);
  }

  boolean isTuned() {
    return trees.tune() != null;
  }

  boolean cutsAtZero() {
    return loss == TreeLoss.SQUARED && trees.nonNegative() != null;
  }

  boolean isCategory(int column) {
    return rules.covariates().get(column).values() != null;
  }

  /** Where a covariate's bins begin in the histogram of a node. */
  int firstBin(int column) {
    return firstBin[column];
  }

  /** A covariate's last bin. */
  int missingBin(int column) {
    return firstBin[column + 1] - 1;
  }

  int nodeWords() {
    return firstBin[columns] * GradientSum.WORDS;
  }

  long levelWords(int level) {
    return ((long) outputs * nodeWords()) << level;
  }

  /** The histograms of a round in which every candidate splits its deepest level. */
  long deepestWords() {
    return IntStream.of(depths).mapToLong(depth -> levelWords(depth - 1)).sum();
  }

  /** A candidate's part of a round, whether it still grows or not. */
  int candidateWords(int round, int depth) {
    return LOSS_WORDS
        + (iteration(round, depth) < trees.count() ? (int) levelWords(level(round, depth)) : 0);
  }

  /** The most. Tuning needs the last loss before it can say which trees are to be scored. */
  int rounds() {
    return firstLevelRound + trees.count() * trees.maxDepth() + (isTuned() ? 1 : 0);
  }

  /** Tuned trees may be scored in an earlier round: {@link TreeState#isGrown}. */
  Phase phase(int round) {
    if (round < firstLevelRound) {
      return round <= 1 ? Phase.TOTALS : Phase.CUTS;
    }
    return round < rounds() ? Phase.LEVEL : Phase.SCORES;
  }

  /** The depth of the nodes that a round splits, in trees of this depth. */
  int level(int round, int depth) {
    return (round - firstLevelRound) % depth;
  }

  /** How many iterations of this depth are complete before a round. */
  int iteration(int round, int depth) {
    return (round - firstLevelRound) / depth;
  }
}
