package io.tributary.common.job;

import io.tributary.common.model.KebabCase;
import io.tributary.common.model.ModelConfig;
import java.util.Arrays;

/**
 * What is learned.
 *
 * @deprecated Kept for release b11c14c. Use {@link Objective}.
 */
@Deprecated
public enum Task {
  LANGUAGE_MODEL,
  MASKED_LANGUAGE_MODEL,
  CLASSIFICATION,
  INFILLING,
  CUSTOM;

  public static Task of(ModelConfig model) {
    return nearest(Objective.of(model));
  }

  /** An objective that came later is {@link #CUSTOM}, as every model without text was. */
  static Task nearest(Objective objective) {
    return Arrays.stream(values())
        .filter(task -> task.name().equals(objective.name()))
        .findAny()
        .orElse(CUSTOM);
  }

  public boolean hidesTokens() {
    return Objective.valueOf(name()).hidesTokens();
  }

  @Override
  public String toString() {
    return KebabCase.of(this);
  }
}
