package io.tributary.coordinator.views;

import io.tributary.common.program.Trait;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.job.SiteRounds;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.ledger.UploadRow;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the sites whose data is in a checkpoint. Others may have sent what was then discarded. */
final class ModelSites {
  private ModelSites() {}

  /** Returns each with its rounds, given the records up to the checkpoint's. */
  static SortedMap<String, Integer> of(
      Ledger ledger, JobRow job, @Nullable String digest, List<RoundRecord> records, int rounds) {
    SiteRounds recorded = SiteRounds.of(records);
    SortedMap<String, Integer> sites = new TreeMap<>(recorded.bySite());
    if (Trait.EXTRA_STEPS.holdsFor(job.spec())) {
      Set<String> used = inSteps(ledger, job, digest);
      sites
          .entrySet()
          .removeIf(site ->
              !used.contains(site.getKey())
                  && (site.getValue() == 0 || !Trait.LOCAL_STEPS.holdsFor(job.spec())));
      used.forEach(site -> sites.putIfAbsent(site, 0));
    } else if (recorded.rounds()
        < rounds) { // the newest round gets its record once it is evaluated
      folded(ledger, job, rounds).forEach(site -> sites.merge(site, 1, Integer::sum));
    }
    return sites;
  }

  /**
   * An exact solve that is given up puts the earlier model back, so the steps between two equal
   * digests do not count. A noisy solve discards nothing.
   */
  private static Set<String> inSteps(Ledger ledger, JobRow job, @Nullable String digest) {
    List<String> digests = ledger.models(job.runId()).stream().map(ModelRow::digest).toList();
    Set<String> sites = new HashSet<>();
    for (int step = digest == null ? 0 : digests.lastIndexOf(digest); step > 0; step--) {
      step = Trait.DISCARDS_STEPS.holdsFor(job.spec()) ? digests.indexOf(digests.get(step)) : step;
      folded(ledger, job, step).forEach(sites::add);
    }
    return sites;
  }

  private static Stream<String> folded(Ledger ledger, JobRow job, int sequence) {
    return ledger.uploads(job.runId(), sequence).stream()
        .filter(upload -> upload.state() == UploadRow.State.FOLDED)
        .map(upload -> upload.site().value());
  }
}
