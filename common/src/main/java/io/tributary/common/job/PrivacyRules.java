package io.tributary.common.job;

import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.Float32Encoding;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.MaskFormat;
import io.tributary.common.algorithm.UnweightedMean;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.algorithm.WeightedMean;
import io.tributary.common.config.Checks;
import io.tributary.common.config.Kinds;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.tls.SiteName;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/**
 * What a job promises of each record at each site: docs/reference/privacy.md.
 *
 * @param protect default none
 * @param epsilon of the whole job
 * @param delta below 1 / records of every site
 * @param masked whether the coordinator learns only the sum of the updates; absent if not
 * @param members the sites that open masked sums; default: all
 * @param sharedNoise whether each site adds only a part of the noise of the masked sums; absent if
 *     not
 * @param leastCell the fewest persons of a class, or in a cell of a solved table, counted over all
 *     sites; absent if they are not counted together
 * @param fixedSplit whether neither the seed nor a table's columns change the validation sets, so
 *     that the totals of two jobs are of the same records; absent if they do
 */
public record PrivacyRules(
    Protect protect,
    Double epsilon,
    Double delta,
    Boolean masked,
    List<String> members,
    Boolean sharedNoise,
    Integer leastCell,
    Boolean fixedSplit) {
  /** Of a committee, and of a masked sum. */
  public static final int FEWEST_MEMBERS = 3;

  /** Of a committee. */
  public static final int MOST_MEMBERS = 10;

  private static final long MASKED_MAX_WEIGHT = 65_536;

  /** Without masks. */
  public PrivacyRules(Protect protect, Double epsilon, Double delta) {
    this(protect, epsilon, delta, null, null, null, null, null);
  }

  /** What is protected. */
  public enum Protect {
    NONE,
    RECORD;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Checks that the numbers are there exactly if something is protected. */
  public PrivacyRules {
    protect = protect == null ? Protect.NONE : protect;
    masked = Boolean.TRUE.equals(masked) ? masked : null;
    sharedNoise = Boolean.TRUE.equals(sharedNoise) ? sharedNoise : null;
    if (sharedNoise != null && (masked == null || protect != Protect.RECORD)) {
      throw new IllegalArgumentException(
          "privacy.shared-noise needs privacy.protect: record and privacy.masked: true: add them, or leave it out");
    }
    fixedSplit = Boolean.TRUE.equals(fixedSplit) ? fixedSplit : null;
    if (leastCell != null) {
      Checks.range("privacy.least-cell", leastCell, 2, 1_000_000);
    }
    if ((leastCell != null || fixedSplit != null)
        && (masked == null || protect == Protect.RECORD)) {
      throw new IllegalArgumentException(
          "privacy.%s needs privacy.masked: true, and no privacy.protect: change those, or leave it out"
              .formatted(leastCell != null ? "least-cell" : "fixed-split"));
    }
    if (masked == null) {
      Checks.absent("privacy.members", members, "privacy.masked true");
    } else if (members != null) {
      Checks.range("the number of privacy.members", members.size(), FEWEST_MEMBERS, MOST_MEMBERS);
      if (members.stream()
              .filter(name -> name != null && SiteName.ifValid(name).isPresent())
              .distinct()
              .count()
          < members.size()) {
        throw new IllegalArgumentException(
            "privacy.members is " + members + " but must be names of sites, each once");
      }
      members = members.stream().sorted().toList();
    }
    if (protect == Protect.RECORD) {
      requireBounds(epsilon, delta, "privacy.protect record");
    } else if (epsilon != null || delta != null) {
      throw new IllegalArgumentException(
          "privacy.%s belongs to privacy.protect record only: add protect: record, or the job has no differential privacy"
              .formatted(epsilon != null ? "epsilon" : "delta"));
    }
  }

  /** Checks the two numbers of a job or of a budget. */
  public static void requireBounds(Double epsilon, Double delta, String owner) {
    Checks.required("privacy.epsilon", epsilon, owner);
    Checks.range("privacy.epsilon", epsilon, 0.01, 100);
    Checks.required("privacy.delta", delta, owner);
    Checks.range("privacy.delta", delta, 1e-12, 1e-3);
  }

  /** Refuses what would break the promise. */
  void requireFit(ModelConfig model, LocalTraining local, JobSpec.Keep keep, Integer stopAfter) {
    forbid(local.epochs() != null, "local.epochs", "batches are drawn by chance; set local.steps");
    forbid(
        keep == JobSpec.Keep.BEST,
        "keep: best",
        "it would follow the noise of the evaluations; leave it out (in a clone: --unset keep)");
    forbid(
        stopAfter != null,
        "stop-after",
        "it would follow the noise of the evaluations; leave it out (in a clone: --unset stop-after)");
    forbid(
        model instanceof TableConfig table
            && table.features().stream().anyMatch(feature -> feature.scale() != null),
        "scale: site",
        "one record would move all others; set range, or mean and deviation");
    forbid(
        model instanceof TransformerConfig transformer
            && Objects.requireNonNullElse(transformer.feedForward().balanceWeight(), 0.0) > 0,
        "the balance term of experts",
        "it mixes the records of a batch; set model.feed-forward.balance-weight: 0");
  }

  void requireFitForLeastCell(Method method, int rounds) {
    if (fixedSplit != null && method.isAnalysis()) {
      throw new IllegalArgumentException(
          "privacy.fixed-split is not for an analysis: leave it out");
    } else if (leastCell != null && method.isAnalysis()) {
      throw new IllegalArgumentException(
          "privacy.least-cell is for a model: an analysis has analysis.least-cell");
    } else if (method == Method.POOLED_TABLE && rounds != 1) {
      throw new IllegalArgumentException(
          "with privacy.least-cell, a table's linear model is fitted in one round: leave out rounds");
    }
  }

  private void forbid(boolean stated, String what, String why) {
    if (stated && protect == Protect.RECORD) {
      throw new IllegalArgumentException(what + " does not go with privacy.protect record: " + why);
    }
  }

  /** Refuses what a masked sum cannot do; returns the bounds of its updates. */
  static UpdateRules masked(UpdateRules update, AggregationRules aggregation, RoundRules round) {
    if (!(aggregation.rule() instanceof WeightedMean
        || aggregation.rule() instanceof UnweightedMean)) {
      throw new IllegalArgumentException(
          "aggregation.rule is "
              + aggregation.name()
              + ", which needs single updates, and privacy.masked hides them: use weighted-mean or"
              + " unweighted-mean");
    }
    if (!(update.encoding() instanceof Float32Encoding)) {
      throw new IllegalArgumentException(
          "update.encoding is "
              + update.encoding().name()
              + " but with privacy.masked every value has 5 bytes: leave it out");
    }
    if (round.quorum() < FEWEST_MEMBERS) {
      throw new IllegalArgumentException(
          "round.quorum is "
              + round.quorum()
              + " but must be at least 3 with privacy.masked: a smaller sum hides nothing from"
              + " those in it");
    }
    return update.maxWeight().equals(UpdateRules.DEFAULT.maxWeight())
        ? Kinds.with(update, "max-weight", MASKED_MAX_WEIGHT)
        : update;
  }

  static MaskFormat format(UpdateRules update, AggregationRules aggregation, RoundRules round) {
    return MaskFormat.forBounds(
        round.selectedSites(),
        aggregation.rule() instanceof UnweightedMean ? 1 : update.maxWeight(),
        update.maxAbs());
  }
}
