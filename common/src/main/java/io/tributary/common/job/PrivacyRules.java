package io.tributary.common.job;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.config.Checks;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TransformerConfig;
import java.util.Locale;
import java.util.Objects;

/**
 * What a job promises of each record at each site: docs/privacy.md.
 *
 * @param protect default none
 * @param epsilon of the whole job
 * @param delta below 1 / records of every site
 */
public record PrivacyRules(Protect protect, Double epsilon, Double delta) {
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
    if (protect == Protect.RECORD) {
      requireBounds(epsilon, delta, "privacy.protect record");
    } else {
      Checks.absent("privacy.epsilon", epsilon, "privacy.protect record");
      Checks.absent("privacy.delta", delta, "privacy.protect record");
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
    forbid(
        local.epochs() != null, "local.epochs", "batches are drawn by chance; state local.steps");
    forbid(
        keep == JobSpec.Keep.BEST,
        "keep: best",
        "it would follow the noise of the evaluations; leave it out");
    forbid(
        stopAfter != null,
        "stop-after",
        "it would follow the noise of the evaluations; leave it out");
    forbid(
        model instanceof TableConfig table
            && table.features().stream().anyMatch(feature -> feature.scale() != null),
        "scale: site",
        "one record would move all others; state range, or mean and deviation");
    forbid(
        model instanceof TransformerConfig transformer
            && Objects.requireNonNullElse(transformer.feedForward().balanceWeight(), 0.0) > 0,
        "the balance term of experts",
        "it mixes the records of a batch; state model.feed-forward.balance-weight: 0");
  }

  private void forbid(boolean stated, String what, String why) {
    if (stated && protect == Protect.RECORD) {
      throw new IllegalArgumentException(what + " does not go with privacy.protect record: " + why);
    }
  }
}
