package io.tributary.common.analysis.regression;

import io.tributary.common.analysis.Analysis;
import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.Cholesky;
import io.tributary.common.analysis.FittedModel;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.analysis.StateCodec;
import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.analysis.Verdict;
import io.tributary.common.analysis.regression.RegressionState.SiteFacts;
import io.tributary.common.analysis.result.Findings;
import io.tributary.common.analysis.result.RowCounts;
import io.tributary.common.config.Checks;
import io.tributary.common.model.AnalysisRules;
import java.util.List;
import java.util.Optional;

/**
 * A regression: round 1 takes a {@link Census}, and each further round is a step of {@link Newton}.
 */
public final class RegressionAnalysis implements Analysis<RegressionState> {
  private static final int MAX_COEFFICIENTS = 300;

  /** A fit takes about seven. To tell separation from a large effect may take all. */
  private static final int MOST_ROUNDS = 40;

  /** A smaller share of unexplained variance is rounding. */
  private static final double PERFECT_FIT = 1e-28;

  private final AnalysisPlan plan;
  private final int size;

  /** Checks the model's size. */
  public RegressionAnalysis(AnalysisPlan plan) {
    this.plan = plan;
    size = Predictor.coefficients(plan);
    Checks.range("the number of coefficients", size, 1, MAX_COEFFICIENTS);
    if (plan.rules().showsSites()
        && plan.rules().covariates().stream()
            .anyMatch(each -> each.name().equals(Predictor.SITE_COLUMN))) {
      throw new IllegalArgumentException(
          "analysis.site-effects adds the category site, and a covariate has that name: leave one of them out");
    }
  }

  private boolean testsHazards() {
    return plan.rules().proportionalHazardsTest() != null;
  }

  @Override
  public int mostRounds() {
    return MOST_ROUNDS;
  }

  @Override
  public int mostWords() {
    return Math.max(words(1), Math.max(words(2), words(3)));
  }

  @Override
  public int words(int round) {
    return round == 1
        ? Census.words(plan) + RegressionRules.pooledWords(plan)
        : Derivatives.numbers(size)
                * SumWriter.REAL_WORDS
                * (round > 2 && testsHazards() ? HazardsTest.POWERS : 1)
            + (round == 2 ? plan.sites() * SiteFacts.words(plan) : 0);
  }

  @Override
  public int mostStateBytes() {
    return (plan.rules().columnNames().size() + 1 + (testsHazards() ? 2 * size : 0))
            * RowCounts.ENTRY_BYTES
        + Predictor.derived(plan).size() * 4 * StateCodec.NUMBER_BYTES
        + (size + 4) * (size + plan.sites() + 4) * StateCodec.NUMBER_BYTES;
  }

  @Override
  public StateCodec<RegressionState> codec() {
    return StateCodec.json(RegressionState.class);
  }

  @Override
  public boolean shapedByLeastCell() {
    return false;
  }

  @Override
  public List<Release> releases() {
    AnalysisRules rules = plan.rules();
    return List.of(
        Release.ofRowCounts(rules),
        new Release(
            "round 1",
            "sum and sum of squares of the outcome and of each numeric term",
            2
                + 2
                    * (rules.covariates().stream().filter(Predictor::isPlainNumber).count()
                        + Predictor.derived(plan).size())),
        new Release(
            "round 1",
            "total exposure, and the saturated log-likelihood",
            rules.method() == AnalysisRules.Method.POISSON ? 2 : 0),
        new Release(
            "round 1",
            "whether each level occurs here",
            rules.covariates().stream().mapToInt(each -> each.levels().size()).sum()),
        new Release(
            "round 1",
            plan.hasFirstFormat()
                ? "rows of each level, and rows in which a number is not 0, or not 1"
                : "rows of each level, and a hashed histogram of each number",
            RegressionRules.pooledWords(plan)),
        new Release(
            "later rounds", "deviance and score at the coordinator's coefficients", 1L + size),
        new Release(
            "later rounds",
            "information matrix: weighted sums of the products of any two terms",
            Cholesky.entries(size)),
        new Release(
            "last round",
            "score and information again, weighted by the time of each event and by its square",
            testsHazards() ? 2L * Derivatives.numbers(size) : 0));
  }

  @Override
  public RegressionState first() {
    return new RegressionState(null, null, List.of(), null);
  }

  @Override
  public Site<RegressionState> at(SiteRows rows) {
    return new RegressionSite(plan, rows);
  }

  @Override
  public Progress<RegressionState> next(
      RegressionState state, int round, List<String> sites, SumReader sums) {
    return step(state, round, sites, sums, true);
  }

  @Override
  public Progress<RegressionState> nextUnscreened(
      RegressionState state, int round, List<String> sites, SumReader sums) {
    return step(state, round, sites, sums, false);
  }

  private Progress<RegressionState> step(
      RegressionState state, int round, List<String> sites, SumReader sums, boolean screened) {
    Census census = state.census();
    Newton newton = state.newton();
    if (census == null || newton == null) {
      return counted(sums, screened);
    }
    List<Predictor> predictors = Predictor.all(plan.rules(), sites);
    if (state.hazards() != null) {
      return new Done<>(
          new RegressionState(
              census, newton, state.sites(), HazardsTest.of(newton, predictors, sums)));
    }
    AnalysisRules.Method method = plan.rules().method();
    Derivatives here = new Derivatives(newton.terms().size(), sums);
    if (method == AnalysisRules.Method.LINEAR
        && round > 2
        && (census.rows().used() <= newton.terms().size()
            || here.deviance < PERFECT_FIT * census.rows().used())) {
      return new Failed<>(
          "the covariates give the outcome exactly, so there are no standard errors: leave out what it was computed from, or take more rows");
    }
    List<SiteFacts> facts =
        round == 2 && !plan.masked()
            ? sites.stream().map(any -> SiteFacts.read(plan, sums)).toList()
            : state.sites();
    // A Poisson job that an earlier release began has asked for its first step here.
    boolean isPoisson = method == AnalysisRules.Method.POISSON;
    if (screened && round == 2 && (!isPoisson || newton.trail() != null)) {
      Optional<String> failure = tables(census).failure(here);
      if (failure.isPresent()) {
        return new Failed<>(failure.get());
      } else if (isPoisson) {
        return new Next<>(new RegressionState(census, start(census), facts, null));
      }
    }
    Progress<RegressionState> step =
        newton
            .next(here, method, census.rows().used(), predictors, round == MOST_ROUNDS)
            .map(next -> new RegressionState(census, next, facts, null));
    if (!(step instanceof Done<RegressionState>(RegressionState fit))) {
      return step;
    }
    return testsHazards()
        ? new Next<>(new RegressionState(census, fit.newton(), facts, new HazardsTest(null)))
        : step;
  }

  private Newton start(Census census) {
    return Newton.start(census.fitted(plan), census.nullIntercept(plan.rules().method()));
  }

  private CrossTables tables(Census census) {
    return new CrossTables(
        plan.rules(), census, census.fitted(plan).stream().map(Predictor.all(plan)::get).toList());
  }

  private Progress<RegressionState> counted(SumReader sums, boolean screened) {
    Census census = Census.read(plan, sums);
    Optional<String> obstacle =
        Verdict.pooledFailure(
                plan.rules().poolsCells()
                    ? RegressionRules.pooled(plan, census.rows().used(), sums)
                    : List.of())
            .or(() -> census.obstacle(plan.rules()));
    if (obstacle.isPresent()) {
      return new Failed<>(obstacle.get());
    }
    // The sums of Poisson's first step hold no counts, so its tables take a round of their own.
    boolean countsFirst =
        screened
            && plan.rules().method() == AnalysisRules.Method.POISSON
            && !tables(census).isEmpty();
    Newton first = countsFirst ? start(census).withoutFirstStep() : start(census);
    return new Next<>(new RegressionState(census, first, List.of(), null));
  }

  @Override
  public Findings findings(RegressionState state, List<String> sites) {
    return new Estimates(plan, state, sites).regression();
  }

  /** A Cox regression has none: its baseline hazards stay at the sites. */
  @Override
  public Optional<FittedModel> model(RegressionState state, List<String> sites) {
    return plan.rules().method() == AnalysisRules.Method.COX
        ? Optional.empty()
        : Optional.of(new FittedGlm(plan.rules(), new Estimates(plan, state, sites), sites));
  }
}
