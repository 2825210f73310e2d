package io.tributary.simulation.study;

import io.tributary.common.job.Scores;
import io.tributary.common.model.KebabCase;
import io.tributary.coordinator.job.RoundRecord;
import java.util.Objects;
import java.util.OptionalDouble;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A number by which runs are compared. */
public enum Score {
  LOSS,
  ACCURACY,
  BALANCED_ACCURACY,
  AUC,
  RMSE,
  /** The mean of the sites' own accuracies: a small site counts like a large one. */
  SITE_ACCURACY,
  /** The same if each site always gave the more frequent answer of its held-out rows. */
  SITE_MAJORITY,
  /** Until {@code evaluate.target-accuracy} was reached. */
  ROUNDS,
  /** Of entities, or of several labels for a text. */
  F1;

  /** Of one evaluation; null if it has none. */
  @Nullable Double of(RoundRecord.HeldOut judged) {
    Scores all = judged.scores();
    return switch (this) {
      case LOSS -> judged.loss();
      case ACCURACY -> all == null ? null : all.accuracy();
      case BALANCED_ACCURACY -> all == null ? null : all.balancedAccuracy();
      case AUC -> all == null ? null : all.auc();
      case RMSE -> all == null ? null : all.rmse();
      case SITE_ACCURACY -> ofSites(judged, Scores::accuracy);
      case SITE_MAJORITY -> ofSites(judged, Scores::majorityAccuracy);
      case F1 -> all == null ? null : all.f1();
      case ROUNDS -> null;
    };
  }

  private static @Nullable Double ofSites(
      RoundRecord.HeldOut judged, Function<Scores, Double> score) {
    OptionalDouble mean =
        judged.sites().stream()
            .map(site -> site.scores() == null ? null : score.apply(site.scores()))
            .filter(Objects::nonNull)
            .mapToDouble(value -> value)
            .average();
    return mean.isPresent() ? mean.getAsDouble() : null;
  }

  public boolean lowerIsBetter() {
    return this == LOSS || this == RMSE || this == ROUNDS;
  }

  @Override
  public String toString() {
    return KebabCase.of(this);
  }
}
