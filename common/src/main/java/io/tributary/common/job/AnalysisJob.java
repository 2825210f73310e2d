package io.tributary.common.job;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.MaskFormat;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.analysis.AnalysisFormat;
import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.SumFormat;
import io.tributary.common.analysis.methods.Analyses;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.config.Checks;
import io.tributary.common.config.Kinds;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.tls.SiteName;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks a job with an analysis, and derives the keys that it does not state: its model is the
 * analysis's state.
 */
final class AnalysisJob {
  static final LocalTraining LOCAL = LocalTraining.ofSteps(1, 1, 1);

  /** Every site has weight 1, so that receipts and log tell nothing of its size. */
  static final UpdateRules UPDATE = new UpdateRules(1.0, 1L, null);

  private final AnalysisFormat format;
  private final AnalysisPlan plan;

  AnalysisJob(
      AnalysisRules rules, RoundRules round, PrivacyRules privacy, long seed, ModelSpec model) {
    Checks.required("analysis", rules, "objective: analysis");
    Checks.required("round.cohort", round, "an analysis, as the number of its sites,");
    Checks.range("round.cohort of an analysis", round.cohort(), 1, SumFormat.MAX_SITES);
    format = AnalysisFormat.of(rules, model == null ? null : model.external());
    plan =
        AnalysisPlan.of(
            rules, round.cohort(), privacy != null && privacy.masked() != null, seed, format);
    require(
        round.quorum() == round.selectedSites(),
        "an analysis needs every site in every round: leave out round.quorum and round.over-selection");
    require(
        privacy == null || privacy.protect() == PrivacyRules.Protect.NONE,
        "an analysis is exact and adds no noise: leave out privacy.protect");
    // Two sites cannot mask their sums, and have no other way to a curve.
    boolean poolsUnderMasks =
        rules.poolsCells() && rules.method() != AnalysisRules.Method.KAPLAN_MEIER;
    require(
        !plan.masked() || round.cohort() >= PrivacyRules.FEWEST_MEMBERS,
        "round.cohort is %s, but secure aggregation needs %s sites, or each could subtract its own sums from the total: add sites, or leave out privacy.masked%s"
            .formatted(
                round.cohort(),
                PrivacyRules.FEWEST_MEMBERS,
                poolsUnderMasks ? " and analysis.cells" : ""));
    require(
        !poolsUnderMasks || plan.masked(),
        "analysis.cells is pooled, which needs privacy.masked: true");
    require(
        !rules.poolsCells() || !rules.showsSites(),
        "analysis.cells is pooled, but site-effects and by-site show each site's own counts: leave one of them out");
    if (rules.sites() != null) {
      require(
          rules.sites().size() == round.cohort()
              && rules.sites().stream().allMatch(site -> SiteName.ifValid(site).isPresent()),
          "analysis.sites is %s but must be the names of %s sites, as round.cohort says"
              .formatted(rules.sites(), round.cohort()));
    }
    if (rules.complete() != null) {
      var unusedChecked = rules.complete().stream().map(AnalysisRules.Variable::named).toList();
    }
    Set<String> names = new HashSet<>();
    for (AnalysisRules.Variable variable : rules.variables()) {
      if (!names.add(variable.name())) {
        throw new AnalysisRules.RepeatedColumn(variable.name());
      }
    }
    Checks.range(
        "the number of sums of this analysis",
        Analyses.of(plan).mostWords(),
        1,
        SumFormat.MAX_WORDS);
  }

  long mostAnswerBytes() {
    return (long) new SumFormat(plan.sites()).values(Analyses.of(plan).mostWords())
        * MaskFormat.VALUE_BYTES;
  }

  /** A copy of a job with other keys still has the derived ones of the original. */
  private static boolean isDerived(ModelSpec model) {
    return model != null && AnalysisState.isOne(model.external()) && model.initialWeights() == null;
  }

  int rounds(Integer stated, ModelSpec model) {
    return fixed("rounds", isDerived(model) ? null : stated, Analyses.of(plan).mostRounds());
  }

  ModelSpec model(ModelSpec stated) {
    ExternalConfig.Tensor state =
        new ExternalConfig.Tensor("state", List.of(AnalysisState.floats(plan)), null, null, null);
    return fixed(
        "model",
        isDerived(stated) ? null : stated,
        Kinds.create(
            ModelSpec.class,
            Map.of("external", new ExternalConfig(format.program(), List.of(state)))));
  }

  /** The one value that a key of training has in an analysis. */
  static <T> T fixed(String key, T stated, T value) {
    require(
        stated == null || stated.equals(value),
        key + " is set but an analysis has no use for it: leave it out");
    return value;
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new IllegalArgumentException(otherwise);
    }
  }
}
