package io.tributary.common.analysis.regression;

import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.Cholesky;
import io.tributary.common.analysis.Distributions;
import io.tributary.common.analysis.EventCoding;
import io.tributary.common.analysis.Moments;
import io.tributary.common.analysis.result.ChiSquaredTest;
import io.tributary.common.analysis.result.Regression;
import io.tributary.common.config.Kinds;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.AnalysisRules.Method;
import io.tributary.common.model.AnalysisRules.Variable;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Turns a converged fit into the figures that are published, in the job's units. */
final class Estimates {
  private static final double OVERDISPERSED = 1.5;

  private final AnalysisPlan plan;
  private final Method method;
  private final List<String> sites;
  private final List<RegressionState.SiteFacts> facts;
  private final Census census;
  private final Newton fit;
  private final Newton.Trail trail;
  private final List<Predictor> predictors;
  private final int size;
  private final long df;
  private final Moments outcome;
  private final double[][] root;
  private final List<ChiSquaredTest> hazards;

  Estimates(AnalysisPlan plan, RegressionState state, List<String> sites) {
    this.plan = plan;
    this.sites = sites;
    method = plan.rules().method();
    facts = state.sites();
    hazards = Optional.ofNullable(state.hazards()).map(HazardsTest::tests).orElse(List.of());
    census = Objects.requireNonNull(state.census());
    fit = Objects.requireNonNull(state.newton());
    trail = Objects.requireNonNull(fit.trail());
    predictors = Predictor.all(plan.rules(), sites);
    size = fit.terms().size();
    df = census.rows().used() - size;
    outcome = method == Method.LINEAR ? census.outcome() : new Moments(0, 1);
    root = fit.basis().stream().map(Vectors::array).toArray(double[][]::new);
  }

  Regression regression() {
    boolean linear = method == Method.LINEAR;
    long n = census.rows().used();
    double unit = outcome.scale() * outcome.scale();
    double deviance = trail.deviance() * unit;
    double scaledDispersion = linear ? trail.deviance() / df : 1;
    List<double[]> errors =
        IntStream.range(0, size).mapToObj(i -> Vectors.combined(root, unscaling(i), size)).toList();
    List<List<Double>> covariance =
        errors.stream()
            .map(one ->
                errors.stream().map(other -> scaledDispersion * Vectors.dot(one, other)).toList())
            .toList();
    double confidence = plan.rules().confidenceLevel();
    double width =
        linear ? Distributions.studentWidth(confidence, df) : Distributions.normalWidth(confidence);
    double logLikelihood =
        linear
            ? -n / 2.0 * (StrictMath.log(2 * Math.PI * deviance / n) + 1)
            : census.saturated() - deviance / 2;
    Map<String, String> references = new LinkedHashMap<>();
    List<String> aliased = new ArrayList<>();
    List<String> warnings = new ArrayList<>(census.rows().warning().stream().toList());
    EventCoding.warning(plan.rules()).ifPresent(warnings::add);
    describeTerms(references, aliased, warnings);
    describeHazards(warnings);
    if (method == Method.POISSON && df > 0 && deviance > OVERDISPERSED * df) {
      warnings.add(
          String.format(
              Locale.ROOT,
              "the deviance is %.1f times its degrees of freedom: if the counts are overdispersed, the intervals are too narrow",
              deviance / df));
    }
    Map<String, Long> bySite = new LinkedHashMap<>();
    for (int s = 0; s < facts.size(); s++) {
      bySite.put(sites.get(s), facts.get(s).rows());
      if (facts.get(s).rows() == 0) {
        warnings.add(sites.get(s) + " has no complete row, and adds nothing");
      }
    }
    List<Regression.Term> terms =
        IntStream.range(0, size)
            .mapToObj(i -> term(i, Math.sqrt(covariance.get(i).get(i)), width))
            .toList();
    return new Regression(
        formula(),
        Kinds.with(census.rows(), "used-by-site", bySite),
        references,
        linear ? "t" : "z",
        Map.of(
                Method.LOGISTIC,
                "odds ratio",
                Method.POISSON,
                "rate ratio",
                Method.COX,
                "hazard ratio")
            .get(method),
        terms,
        aliased,
        covariance,
        linear || method == Method.POISSON
            ? null
            : Long.valueOf(Math.round(census.outcome().mean() * n)),
        logLikelihood,
        2 * (size + (linear ? 1 : 0) - logLikelihood),
        method == Method.COX
            ? null
            : new Regression.Deviance(
                deviance,
                df,
                trail.nullDeviance() * unit,
                n - 1,
                scaledDispersion * unit,
                trail.nullDeviance() > 0 ? 1 - trail.deviance() / trail.nullDeviance() : 0),
        tests(),
        termTests(),
        hazards,
        warnings);
  }

  /**
   * Returns the pooled moments of a covariate that the model takes as it is, or as its logarithm.
   */
  Optional<Moments> moments(Variable covariate) {
    return predictors.stream()
        .filter(each -> each.factors().size() == 1 && each.column().equals(covariate.name()))
        .filter(each -> each.level() == null)
        .findFirst()
        .map(each -> each.scaling(census));
  }

  Predictor predictor(int term) {
    return predictors.get(fit.terms().get(term));
  }

  /** A coefficient in the job's units, as a combination of the standardised ones. */
  private double[] unscaling(int term) {
    double[] factors = new double[size];
    for (int j = 0; j < size; j++) {
      Moments by = predictor(j).scaling(census);
      factors[j] =
          (j == term ? 1 : predictor(term).kind() == Predictor.Kind.INTERCEPT ? -by.mean() : 0)
              * outcome.scale()
              / by.scale();
    }
    return factors;
  }

  private Regression.Term term(int i, double error, double width) {
    Predictor of = predictor(i);
    double estimate =
        Vectors.dot(unscaling(i), Vectors.array(fit.beta()))
            + (of.kind() == Predictor.Kind.INTERCEPT ? outcome.mean() : 0);
    double statistic = estimate / error;
    double lower = estimate - width * error;
    double upper = estimate + width * error;
    return new Regression.Term(
        of.name(),
        of.column(),
        of.level(),
        estimate,
        error,
        statistic,
        method == Method.LINEAR
            ? Distributions.studentP(statistic, df)
            : Distributions.normalP(statistic),
        lower,
        upper,
        method == Method.LINEAR
            ? null
            : new Regression.Ratio(
                StrictMath.exp(estimate), StrictMath.exp(lower), StrictMath.exp(upper)));
  }

  private List<ChiSquaredTest> tests() {
    int tested = method == Method.COX ? size : size - 1;
    if (method == Method.LINEAR || tested == 0) {
      return List.of();
    }
    ChiSquaredTest ratio =
        Distributions.chiSquared(
            "likelihood ratio", trail.nullDeviance() - trail.deviance(), tested);
    if (method != Method.COX) {
      return List.of(ratio);
    }
    double[] white = fit.inBasis(Vectors.array(fit.beta()));
    return List.of(
        ratio,
        Distributions.chiSquared("Wald", Vectors.dot(white, white), size),
        Distributions.chiSquared("score", trail.scoreTest(), size));
  }

  private List<ChiSquaredTest> termTests() {
    return fit.byTerm(predictors).entrySet().stream()
        .filter(term ->
            method != Method.LINEAR
                && term.getValue().size() > 1
                && predictor(term.getValue().get(0)).kind() == Predictor.Kind.DERIVED)
        .map(term -> wald(term.getKey(), term.getValue()))
        .toList();
  }

  private ChiSquaredTest wald(String name, List<Integer> places) {
    Cholesky covariance =
        new Cholesky(
            places.size(),
            places.stream()
                .flatMapToDouble(i ->
                    places.stream()
                        .filter(j -> j <= i)
                        .mapToDouble(j -> Vectors.dot(root[i], root[j])))
                .toArray());
    return Distributions.chiSquared(
        name,
        covariance.inverseForm(places.stream().mapToDouble(fit.beta()::get).toArray()),
        covariance.kept().size());
  }

  private void describeHazards(List<String> warnings) {
    List<String> doubtful =
        hazards.stream().filter(test -> test.p() < 0.05).map(ChiSquaredTest::name).toList();
    if (!doubtful.isEmpty()) {
      warnings.add(
          "the test of proportional hazards has p < 0.05 ("
              + String.join(", ", doubtful)
              + "): an effect may change with time, and its hazard ratio is then an average");
    }
    if (plan.rules().proportionalHazardsTest() != null
        && hazards.size() <= fit.byTerm(predictors).size()) {
      warnings.add(
          "proportional hazards cannot be tested for every term, because the events have too few different times");
    }
  }

  /** Says what became of each predictor that has no estimate, or that some site lacks. */
  private void describeTerms(
      Map<String, String> references, List<String> aliased, List<String> warnings) {
    List<Integer> fitted = census.fitted(plan);
    for (int i = 0; i < predictors.size(); i++) {
      Predictor each = predictors.get(i);
      if (census.lacking().get(i) == sites.size()) {
        aliased.add(each.name());
        warnings.add(
            each.name()
                + " occurs at no site"
                + (each.place() == 0
                    ? ": the next level is the reference"
                    : ", and has no estimate"));
        continue;
      }
      if (!fitted.contains(i)) {
        if (each.level() != null) {
          references.put(each.column(), each.level());
        }
      } else if (!fit.terms().contains(i)) {
        aliased.add(each.name());
        warnings.add(
            each.name()
                + " is constant"
                + (method == Method.COX ? " within each site," : "")
                + " or collinear with earlier terms, and has no estimate");
      }
      if (census.lacking().get(i) > 0) {
        warnings.add(each.name() + " does not occur at " + lacking(i));
      }
    }
  }

  private String lacking(int predictor) {
    return facts.isEmpty()
        ? census.lacking().get(predictor) + " of the " + sites.size() + " sites"
        : IntStream.range(0, facts.size())
            .filter(s -> facts.get(s).lacking().contains(predictor))
            .mapToObj(sites::get)
            .collect(Collectors.joining(", "));
  }

  private String formula() {
    AnalysisRules rules = plan.rules();
    StringJoiner right = new StringJoiner(" + ").setEmptyValue("1");
    rules.covariates().stream().map(Factor::formula).forEach(right::add);
    Interaction.of(rules)
        .forEach(
            pair -> right.add(Factor.formula(pair.first()) + ":" + Factor.formula(pair.second())));
    if (method == Method.COX) {
      return "Surv(%s, %s) ~ %s + strata(site)"
          .formatted(rules.time(), rules.event().name(), right);
    }
    if (rules.showsSites()) {
      right.add(Predictor.SITE_COLUMN);
    }
    if (rules.exposure() != null) {
      right.add("offset(log(" + rules.exposure() + "))");
    }
    if (rules.offset() != null) {
      right.add("offset(" + rules.offset() + ")");
    }
    return Factor.formula(rules.outcome()) + " ~ " + right;
  }
}
