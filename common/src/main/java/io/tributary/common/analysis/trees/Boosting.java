package io.tributary.common.analysis.trees;

import io.tributary.common.analysis.Analysis;
import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.FittedModel;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.analysis.StateCodec;
import io.tributary.common.analysis.SumFormat;
import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.result.BoostedTrees;
import io.tributary.common.analysis.result.Findings;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Gradient-boosted trees.
 *
 * <pre>
 * TreeTotals ─► CutSearch, 8 rounds ─► SplitSearch, a round for each level of each tree ─► ValidationSums
 * </pre>
 *
 * <p>Every word is a sum of integers that each depend on one row, so the trees are the same however
 * the rows are split among sites.
 */
public final class Boosting implements Analysis<TreeState> {
  /** Of the training set and of the validation set. */
  private static final int LOSS_WORDS = 2;

  private final TreePlan plan;
  private final long deepestWords;

  /** Checks the size of the histograms. */
  public Boosting(AnalysisPlan job) {
    plan = new TreePlan(job);
    deepestWords = plan.levelWords(plan.trees.maxDepth() - 1);
    if (deepestWords > SumFormat.MAX_WORDS) {
      throw new IllegalArgumentException(
          "the histograms of the deepest level have %s sums but may have %s: lower analysis.trees.max-depth or max-bins"
              .formatted(deepestWords, SumFormat.MAX_WORDS));
    }
  }

  @Override
  public int mostRounds() {
    return plan.rounds();
  }

  @Override
  public int mostWords() {
    return IntStream.of(1, 2, plan.rounds() - 1, plan.rounds())
        .map(this::words)
        .max()
        .orElseThrow();
  }

  @Override
  public int words(int round) {
    return switch (plan.phase(round)) {
      case TOTALS -> TreeTotals.words(plan);
      case CUTS -> CutSearch.words(plan);
      case LEVEL -> LOSS_WORDS + (int) plan.levelWords(plan.level(round));
      case SCORES -> LOSS_WORDS + ValidationSums.words(plan);
    };
  }

  @Override
  public int mostStateBytes() {
    return new TreeCodec(plan).mostBytes();
  }

  @Override
  public StateCodec<TreeState> codec() {
    return new TreeCodec(plan);
  }

  @Override
  public boolean needsMasks() {
    return true;
  }

  @Override
  public List<Release> releases() {
    boolean numeric = plan.classes.isEmpty();
    return List.of(
        Release.ofRowCounts(plan.rules),
        numeric
            ? new Release(
                "round 1",
                "training rows; sums and squares of the outcome, and whether it is only 0 or 1",
                6)
            : new Release(
                "round 1", "training rows, and those of each class", 1L + plan.classes.size()),
        new Release(
            "rounds 2 to " + (1 + CutSearch.ROUNDS),
            "rows below thresholds, which tell exact values near each number's quantiles",
            CutSearch.words(plan)),
        new Release(
            "each level",
            "histograms: rows, gradients and Hessians by node, covariate and bin. A bin of one row tells its outcome",
            deepestWords),
        new Release("each tree", "training loss and validation loss", LOSS_WORDS),
        numeric
            ? new Release(
                "last round", "sums and squares of the validation set's outcomes and errors", 4)
            : new Release(
                "last round",
                "validation rows by class and predicted probability",
                ValidationSums.words(plan)));
  }

  @Override
  public TreeState first() {
    return start(TreeTotals.NONE);
  }

  private TreeState start(TreeTotals totals) {
    return new TreeState(totals, CutSearch.start(plan), List.of(), List.of(), null);
  }

  @Override
  public Site<TreeState> at(SiteRows rows) {
    return new TreeSite(plan, rows);
  }

  @Override
  public Progress<TreeState> next(TreeState state, int round, List<String> sites, SumReader sums) {
    return switch (plan.phase(round)) {
      case TOTALS -> TreeTotals.read(plan, sums).map(this::start);
      case CUTS -> new Next<>(narrowed(state, new CutSearch(plan, round), sums));
      case LEVEL ->
          new Next<>(grown(plan.level(round) == 0 ? measured(state, sums) : state, round, sums));
      case SCORES -> new Done<>(scored(measured(state, sums), sums));
    };
  }

  private TreeState narrowed(TreeState state, CutSearch search, SumReader sums) {
    List<List<Integer>> cuts = new ArrayList<>(state.cuts());
    for (int column : plan.numbers) {
      cuts.set(column, search.narrowed(cuts.get(column), sums));
    }
    return state.withCuts(cuts);
  }

  private TreeState grown(TreeState state, int round, SumReader sums) {
    int level = plan.level(round);
    List<TreeNode> trees = new ArrayList<>(state.trees().subList(0, plan.grown(round)));
    for (int output = 0; output < plan.outputs; output++) {
      long[][] histograms = new long[1 << level][];
      Arrays.setAll(histograms, node -> sums.wholes(plan.nodeWords()));
      trees.add(
          state
              .tree(trees.size())
              .replaced(level, node -> new SplitSearch(plan, state, histograms[node]).grown()));
    }
    return state.withTrees(trees);
  }

  private TreeState measured(TreeState state, SumReader sums) {
    TreeTotals totals = state.totals();
    double training = metric(sums.whole(), totals.training(), totals.scale());
    double validation = metric(sums.whole(), totals.validation(), totals.scale());
    return state.withLoss(new BoostedTrees.Loss(training, validates(state) ? validation : null));
  }

  private double metric(long sum, long rows, double scale) {
    double mean = GradientSum.real(sum) / rows;
    return plan.classes.isEmpty() ? scale * Math.sqrt(mean) : mean;
  }

  private TreeState scored(TreeState state, SumReader sums) {
    return validates(state)
        ? state.withValidation(ValidationSums.read(plan, state.totals().validation(), sums))
        : state;
  }

  private boolean validates(TreeState state) {
    return state.totals().validation() >= plan.rules.cellBound();
  }

  @Override
  public Findings findings(TreeState state, List<String> sites) {
    return new TreeFindings(plan, state).all();
  }

  @Override
  public Optional<FittedModel> model(TreeState state, List<String> sites) {
    return Optional.of(new Ensemble(plan, state));
  }
}
