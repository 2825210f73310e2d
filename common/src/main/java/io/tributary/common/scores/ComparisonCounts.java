package io.tributary.common.scores;

import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * All that a site reports of a comparison. Its lists have an entry for each model, in the job's
 * order.
 *
 * @param records that every model has scored
 * @param validationSet whether these are only the validation set of a model that was trained here
 * @param trainedOn how many of them a model may have been trained on
 * @param scores those that are over enough records
 */
@NullMarked
public record ComparisonCounts(
    long records,
    boolean validationSet,
    List<Long> trainedOn,
    SortedMap<ComparedScore, List<PairedSums>> scores) {
  public ComparisonCounts {
    trainedOn = List.copyOf(trainedOn);
    scores = Collections.unmodifiableSortedMap(new TreeMap<>(scores));
  }

  /** Throws an {@link IllegalArgumentException} unless so many models can have given it. */
  public void requirePossible(int models) {
    boolean possible =
        trainedOn.size() == models
            && trainedOn.stream().allMatch(count -> count >= 0 && count <= records)
            && !scores.isEmpty()
            && scores.entrySet().stream()
                .allMatch(score ->
                    score.getValue() != null
                        && score.getValue().size() == models
                        && score.getValue().stream()
                            .allMatch(sums -> sums != null && sums.arePossible(score.getKey())));
    if (!possible) {
      throw new IllegalArgumentException("these are no counts of " + models + " models");
    }
  }
}
