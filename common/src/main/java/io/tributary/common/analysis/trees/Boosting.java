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
 * <p>A tuned job grows a {@link Candidate} for each of several depths side by side. The size of a
 * round is fixed by its number, so a candidate that has stopped sends zeros.
 *
 * <p>Every word is a sum of integers that each depend on one row, so the trees are the same however
 * the training rows are split among sites.
 */
public final class Boosting implements Analysis<TreeState> {
  private final TreePlan plan;
  private final long deepestWords;

  /** Checks the size of the histograms. */
  public Boosting(AnalysisPlan job) {
    plan = new TreePlan(job);
    deepestWords = plan.deepestWords();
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
    return Math.max(
        IntStream.of(1, 2, plan.rounds()).map(this::words).max().orElseThrow(),
        TreePlan.LOSS_WORDS * plan.depths.length + (int) deepestWords);
  }

  @Override
  public int words(int round) {
    int scores = TreePlan.LOSS_WORDS + ValidationSums.words(plan);
    return switch (plan.phase(round)) {
      case TOTALS -> TreeTotals.words(plan);
      case CUTS -> CutSearch.words(plan);
      case LEVEL ->
          Math.max(
              plan.isTuned() ? scores : 0,
              IntStream.of(plan.depths).map(depth -> plan.candidateWords(round, depth)).sum());
      case SCORES -> scores;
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
        new Release("each tree", "training loss and validation loss", TreePlan.LOSS_WORDS),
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
    return new TreeState(
        totals,
        CutSearch.start(plan),
        IntStream.of(plan.depths)
            .mapToObj(depth -> new Candidate(depth, List.of(), List.of()))
            .toList(),
        null);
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
      case LEVEL, SCORES ->
          state.isGrown(plan, round)
              ? new Done<>(scored(state, sums))
              : new Next<>(grown(state, round, sums));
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
    List<Candidate> next = new ArrayList<>();
    for (Candidate each : state.candidates()) {
      SumReader own = new SumReader(sums.wholes(plan.candidateWords(round, each.depth())));
      next.add(state.grows(plan, each) ? grown(state, each, round, own) : each);
    }
    return state.withCandidates(next);
  }

  private Candidate grown(TreeState state, Candidate before, int round, SumReader sums) {
    int level = plan.level(round, before.depth());
    Candidate candidate = level == 0 ? before.withLoss(loss(state, sums)) : before;
    if (!state.grows(plan, candidate)) {
      return candidate.withTrees(candidate.trees().subList(0, candidate.best() * plan.outputs));
    }
    List<TreeNode> trees =
        new ArrayList<>(
            candidate.trees().subList(0, plan.iteration(round, candidate.depth()) * plan.outputs));
    for (int output = 0; output < plan.outputs; output++) {
      long[][] histograms = new long[1 << level][];
      Arrays.setAll(histograms, node -> sums.wholes(plan.nodeWords()));
      trees.add(
          candidate
              .tree(trees.size())
              .replaced(level, node -> new SplitSearch(plan, state, histograms[node]).grown()));
    }
    return candidate.withTrees(trees);
  }

  private BoostedTrees.Loss loss(TreeState state, SumReader sums) {
    TreeTotals totals = state.totals();
    double training = metric(sums.whole(), totals.training(), totals.scale());
    double validation = metric(sums.whole(), totals.validation(), totals.scale());
    return new BoostedTrees.Loss(training, state.validates(plan) ? validation : null);
  }

  private double metric(long sum, long rows, double scale) {
    double mean = GradientSum.real(sum) / rows;
    return plan.classes.isEmpty() ? scale * Math.sqrt(mean) : mean;
  }

  private TreeState scored(TreeState state, SumReader sums) {
    BoostedTrees.Loss last = loss(state, sums); // tuning has measured it before
    TreeState measured =
        plan.isTuned() ? state : state.withCandidates(List.of(state.chosen(plan).withLoss(last)));
    return state.validates(plan)
        ? measured.withValidation(ValidationSums.read(plan, state.totals().validation(), sums))
        : measured;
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
