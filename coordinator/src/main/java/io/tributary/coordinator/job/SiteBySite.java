package io.tributary.coordinator.job;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.NullMarked;

/**
 * Compares two checkpoints of a language model so that each site counts alike. The pooled loss
 * would follow the largest site.
 */
@NullMarked
final class SiteBySite {
  /** Prose has a far higher loss in one answer, even where a few stock answers are right. */
  private static final double MAX_LOSS_OF_EXACT_ANSWER = 20;

  private static final double MIN_EXACT_SHARE = 0.1;

  private record Pair(RoundRecord.SiteLoss earlier, RoundRecord.SiteLoss later) {}

  private final List<Pair> sites;

  private SiteBySite(List<Pair> sites) {
    this.sites = sites;
  }

  /** Empty unless some site has scored as many tokens in both. */
  static Optional<SiteBySite> of(RoundRecord earlier, RoundRecord later) {
    Map<String, RoundRecord.SiteLoss> before = new HashMap<>();
    earlier.heldOut().sites().forEach(site -> before.put(site.site(), site));
    List<Pair> shared = new ArrayList<>();
    for (RoundRecord.SiteLoss site : later.heldOut().sites()) {
      RoundRecord.SiteLoss own = before.get(site.site());
      if (own != null
          && own.loss() != null
          && site.loss() != null
          && site.exampleCount().equals(own.exampleCount())) {
        shared.add(new Pair(own, site));
      }
    }
    return shared.isEmpty() ? Optional.empty() : Optional.of(new SiteBySite(shared));
  }

  /**
   * The loss of exact answers rises as a model grows sure of its few errors, while more answers
   * still turn right. So there the later one wins, unless it has clearly fewer right.
   */
  boolean favoursLater() {
    List<Pair> counted =
        sites.stream()
            .filter(site ->
                site.earlier().rightAnswers() != null && site.later().rightAnswers() != null)
            .toList();
    return sites.stream().mapToDouble(site -> site.later().loss() - site.earlier().loss()).sum() < 0
        || (haveExactAnswers(counted)
            && !loseAnswers(counted)
            && counted.stream().noneMatch(site -> loseAnswers(List.of(site))));
  }

  private static boolean haveExactAnswers(List<Pair> counted) {
    double answers = sum(counted, site -> (double) site.later().rightAnswers().total());
    return sum(counted, site -> (double) site.later().rightAnswers().right())
            >= MIN_EXACT_SHARE * answers
        && sum(counted, site -> site.later().loss() * site.later().exampleCount())
            < MAX_LOSS_OF_EXACT_ANSWER * answers;
  }

  /** Whether their count falls by more than two binomial standard deviations. */
  private static boolean loseAnswers(List<Pair> counted) {
    double answers = sum(counted, site -> (double) site.later().rightAnswers().total());
    double before = sum(counted, site -> (double) site.earlier().rightAnswers().right());
    double after = sum(counted, site -> (double) site.later().rightAnswers().right());
    double share = (before + after) / (2 * answers);
    return before - after > 2 * Math.sqrt(answers * share * (1 - share));
  }

  private static double sum(List<Pair> counted, ToDoubleFunction<Pair> value) {
    return counted.stream().mapToDouble(value).sum();
  }
}
