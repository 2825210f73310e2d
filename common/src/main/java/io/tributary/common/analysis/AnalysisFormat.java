package io.tributary.common.analysis;

import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.AnalysisRules.Method;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.store.Sha256;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The versions of an analysis's states and sums. A stored job keeps its format, so that it can be
 * finished and replayed. A new job gets the oldest that serves it.
 */
public enum AnalysisFormat {
  /** Merges the intervals of a curve, and under pooled cells finds only rare zeros and ones. */
  V1(1),
  /** Computes curves on the whole grid, finds any rare value, and has more keys. */
  V2(2),
  /** For curves: counts as at risk only those who are followed beyond a time. */
  V3(3),
  /** For trees: has {@code unseen} and {@code tune}, and takes more covariates and classes. */
  V4(4);

  private static final int MAX_COVARIATES_IN_V1 = 200;
  private static final int MAX_CLASSES_IN_V1 = 20;

  private final int number;
  private final String program;

  AnalysisFormat(int number) {
    this.number = number;
    this.program = Sha256.hex(("tributary analysis " + number).getBytes(StandardCharsets.UTF_8));
  }

  int number() {
    return number;
  }

  /** The digest that names this format as a job's {@code model.external.program}. */
  public String program() {
    return program;
  }

  /** The format of a model; empty unless it is the state of an analysis. */
  public static Optional<AnalysisFormat> of(@Nullable ModelConfig model) {
    return Stream.of(values())
        .filter(format ->
            model instanceof ExternalConfig external && external.program().equals(format.program))
        .findFirst();
  }

  /** The format of a job, which names a model if it was stored or offered. */
  public static AnalysisFormat of(AnalysisRules rules, @Nullable ModelConfig stated) {
    if (needsV4(rules)) {
      return V4;
    }
    Optional<AnalysisFormat> kept =
        of(stated).filter(old -> old != V4 && (old != V1 || !hasKeysOfV2(rules)));
    if (rules.method() == Method.KAPLAN_MEIER) {
      return kept.orElse(V3);
    }
    boolean faultyInV1 = rules.poolsCells() && rules.method() != Method.TREES;
    return kept.orElse(faultyInV1 || hasKeysOfV2(rules) ? V2 : V1);
  }

  private static boolean needsV4(AnalysisRules rules) {
    return rules.method() == Method.TREES
        && (rules.trees().tune() != null
            || isTooLargeForV1(rules)
            || rules.covariates().stream().anyMatch(each -> each.unseen() != null));
  }

  /** Whether trees have more covariates or classes than sites without format 4 take. */
  private static boolean isTooLargeForV1(AnalysisRules trees) {
    return trees.covariates().size() > MAX_COVARIATES_IN_V1
        || trees.outcome().levels().size() > MAX_CLASSES_IN_V1;
  }

  private static boolean hasKeysOfV2(AnalysisRules rules) {
    return rules.complete() != null
        || rules.interactions() != null
        || rules.proportionalHazardsTest() != null
        || (rules.method() == Method.TABLE_ONE && rules.group() != null)
        || rules.variables().stream().anyMatch(each -> each.log() != null || each.knots() != null);
  }
}
