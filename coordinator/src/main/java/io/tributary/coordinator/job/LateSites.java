package io.tributary.coordinator.job;

import io.tributary.coordinator.round.Attendance;
import io.tributary.coordinator.round.SiteState.Late;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Says how much of the data a job has lost to its deadline, or to tasks that stood still. */
@NullMarked
final class LateSites {
  private final Map<String, Long> validationSizes = new HashMap<>();
  private final Map<String, Integer> missedRounds = new TreeMap<>();
  private final Map<String, String> reasons = new TreeMap<>();
  private int rounds;

  void add(RoundRecord record) {
    if (record.heldOut() != null) {
      record.heldOut().sites().stream()
          .filter(site -> site.exampleCount() != null)
          .forEach(site -> validationSizes.put(site.site(), site.exampleCount()));
    }
    if (!record.outcome().equals("committed")) {
      return;
    }
    rounds++;
    for (RoundRecord.Site site : record.sites()) {
      // Over-selection leaves sites out by design.
      if (site.state().equals("late")
          && site.reason() != null
          && !new Late(site.reason()).wasSurplus()) {
        missedRounds.merge(site.site(), 1, Integer::sum);
        reasons.putIfAbsent(site.site(), site.reason()); // later ones follow from the first
      }
    }
  }

  /** A site that never trained has told only the size of its validation set, or not even that. */
  Optional<String> loss(Map<String, Long> trainingSizes) {
    if (missedRounds.isEmpty()) {
      return Optional.empty();
    }
    Map<String, Long> sizes =
        trainingSizes.keySet().containsAll(missedRounds.keySet()) ? trainingSizes : validationSizes;
    double lost =
        missedRounds.entrySet().stream()
            .mapToDouble(site -> (double) site.getValue() * sizes.getOrDefault(site.getKey(), 0L))
            .sum();
    String share =
        sizes.keySet().containsAll(missedRounds.keySet())
            ? String.format(
                Locale.ROOT,
                "about %.1f %%",
                100 * lost / rounds / sizes.values().stream().mapToLong(size -> size).sum())
            : "an unknown part";
    return Optional.of(
        "The rounds lost %s of the training data to sites that were late: %s.%s"
            .formatted(
                share,
                Attendance.listed(reasons),
                reasons.values().stream().map(Late::new).anyMatch(Late::missedDeadline)
                    ? " Without round.deadline-millis, a round waits for every site that makes progress."
                    : ""));
  }

  long largestValidationSet() {
    return validationSizes.values().stream().mapToLong(size -> size).max().orElse(0);
  }
}
