package io.tributary.coordinator.results;

import io.tributary.common.job.JobSpec;
import io.tributary.common.measures.Measure;
import io.tributary.coordinator.job.RoundRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Compares a job's model with the one that it continues, which round 0 has evaluated. */
final class ContinuedScores {
  private ContinuedScores() {}

  /** Only sites that scored both on as many records count. */
  static Optional<String> sentence(
      JobSpec job, RoundRecord.HeldOut before, RoundRecord.HeldOut after) {
    List<RoundRecord.SiteLoss> old = shared(before, after);
    List<RoundRecord.SiteLoss> now = shared(after, before);
    if (old.isEmpty()
        || Round.shown(job, loss(old)) == null
        || Round.shown(job, loss(now)) == null) {
      return Optional.empty();
    }
    boolean whole = examples(old) == before.exampleCount() && examples(now) == after.exampleCount();
    List<String> changes = new ArrayList<>();
    if (whole && before.scores() != null && after.scores() != null) {
      changes.add(
          change(
              Measure.headline(job).head(job),
              before.scores().headline(),
              after.scores().headline()));
    }
    changes.add(change(job.protectsRecords() ? "noisy loss" : "loss", loss(old), loss(now)));
    return Optional.of(
        "Compared with the model that it continues, "
            + String.join(" and ", changes)
            + (whole
                ? ", on this job's validation records."
                : ", at the %d sites that scored both.".formatted(old.size()))
            + " Records that the earlier model was trained on flatter it.");
  }

  private static String change(String name, double from, double to) {
    return String.format(Locale.ROOT, "the %s went from %.3f to %.3f", name, from, to);
  }

  private static List<RoundRecord.SiteLoss> shared(
      RoundRecord.HeldOut own, RoundRecord.HeldOut other) {
    Map<String, Long> counts = new HashMap<>();
    other.sites().forEach(site -> counts.put(site.site(), site.exampleCount()));
    return own.sites().stream()
        .filter(site -> site.loss() != null && site.exampleCount().equals(counts.get(site.site())))
        .toList();
  }

  private static long examples(List<RoundRecord.SiteLoss> sites) {
    return sites.stream().mapToLong(RoundRecord.SiteLoss::exampleCount).sum();
  }

  private static double loss(List<RoundRecord.SiteLoss> sites) {
    return sites.stream().mapToDouble(site -> site.loss() * site.exampleCount()).sum()
        / examples(sites);
  }
}
