package io.tributary.common.job;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * The settings that {@code job new} takes from data, without noise. A job does not record how it
 * was written, so a statement of epsilon names all such settings that the job has.
 */
public final class DraftedSettings {
  private DraftedSettings() {}

  /** Names them for people. */
  public static List<String> of(JobSpec job) {
    List<String> settings = new ArrayList<>();
    if (job.data().features() != null && !job.data().features().isEmpty()) {
      settings.add("the features with their scaling, categories and fill values");
    }
    switch (job.objective()) {
      case CLASSIFICATION, MULTI_LABEL, TOKEN_CLASSIFICATION -> settings.add("the classes");
      case REGRESSION -> settings.add("the label's range, or its mean and deviation");
      case LANGUAGE_MODEL -> {
        if (job.model().base() != null) {
          settings.add("the context length");
        }
      }
      case MASKED_LANGUAGE_MODEL, INFILLING, CUSTOM, STATISTICS, ANALYSIS, COMPARISON -> {}
    }
    return settings;
  }

  /** What goes with a statement of epsilon; empty without such settings. */
  public static Optional<String> caveat(Collection<String> settings) {
    return settings.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "Epsilon does not cover settings that came from the data. If `job new` drafted the job, it took these from the data: "
                + String.join("; ", settings)
                + ".");
  }
}
