package io.tributary.coordinator.job;

import io.tributary.common.job.JobSpec;
import io.tributary.coordinator.round.HeldOutLoss;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Which round of a job has the best model, and which one's is the finished model. Both follow from
 * the job's records alone, so a restart comes to the same.
 *
 * <p>Two rounds are compared on the sites that reported in both: a round is not better because a
 * difficult site was away.
 */
public final class BestRound {
  private final JobSpec job;
  private RoundRecord best;
  private RoundRecord latest;

  /** Begins with these records, oldest first. */
  public BestRound(JobSpec job, List<RoundRecord> records) {
    this.job = job;
    records.forEach(this::add);
  }

  /** Takes the next record. */
  public void add(RoundRecord record) {
    if (record.heldOut() != null) {
      latest = record;
      if (record.heldOut().loss() != null
          && (best == null || loss(record, best) < loss(best, record))) {
        best = record;
      }
    }
  }

  private double loss(RoundRecord of, RoundRecord beside) {
    Set<String> others =
        reports(beside).map(RoundRecord.SiteLoss::site).collect(Collectors.toSet());
    List<HeldOutLoss> shared =
        reports(of)
            .filter(site -> others.contains(site.site()))
            .map(site -> new HeldOutLoss(site.loss() * site.exampleCount(), site.exampleCount()))
            .toList();
    return shared.isEmpty() ? of.heldOut().loss() : HeldOutLoss.together(shared, job).loss();
  }

  private static Stream<RoundRecord.SiteLoss> reports(RoundRecord record) {
    return record.heldOut().sites().stream().filter(site -> site.loss() != null);
  }

  /** The record of the model that a completed job keeps; of any other job, of its newest. */
  public Optional<RoundRecord> kept(boolean completed) {
    return Optional.ofNullable(
        completed && job.keep() == JobSpec.Keep.BEST && best != null ? best : latest);
  }

  /** Whether the loss has not improved for as many rounds as the job waits. */
  boolean isExhausted() {
    return job.stopAfter() != null
        && best != null
        && latest.round() - best.round() >= job.stopAfter();
  }

  /** What people should know if the last round of a completed job is not its best; else null. */
  public String remark(boolean completed) {
    if (!completed || best == null || best.round() == latest.round()) {
      return null;
    }
    String losses =
        String.format(
                Locale.ROOT,
                "round %d had the best held-out loss, %.4f",
                best.round(),
                best.heldOut().loss())
            + (latest.heldOut().loss() == null
                ? ""
                : String.format(
                    Locale.ROOT,
                    " beside %.4f of round %d",
                    latest.heldOut().loss(),
                    latest.round()));
    return losses
        + (job.keep() == JobSpec.Keep.BEST
            ? ": its model is the finished one"
            : ": the last round counts, unless the job says keep: best");
  }
}
