package io.tributary.common.program;

import io.tributary.common.config.Kinds;
import io.tributary.common.masks.SummedValues;
import java.util.Optional;

/**
 * One round of the ledger.
 *
 * @param sequence its number in the ledger and the log, from 1
 * @param stage its place among the job's own rounds
 * @param bytes of an upload, without the trailer of secure aggregation
 * @param summed the format of uploads that are added as whole numbers; empty for plain updates
 */
public record RoundStep(
    int sequence,
    Stage stage,
    Payload payload,
    long bytes,
    Optional<SummedValues> summed,
    SiteRule sites) {
  /** Which sites a step asks. */
  public sealed interface SiteRule {}

  /** A cohort is drawn, and a quorum of it is enough. */
  public record Cohort() implements SiteRule {}

  /** All sites that are there, up to a bound. */
  public record Present(int max) implements SiteRule {}

  /**
   * Exactly those of an earlier step. Without one of them, the step has no total. One that waits
   * ends so only if the coordinator goes on without that site.
   */
  public record SameAs(int sequence, boolean waits) implements SiteRule {}

  /** Exactly those that answered the roll call. Without one of them, the job is paused. */
  public record RollCall() implements SiteRule {}

  static RoundStep ofSums(
      int sequence, Stage stage, Payload payload, SummedValues values, SiteRule sites) {
    return new RoundStep(sequence, stage, payload, values.bytes(), Optional.of(values), sites);
  }

  /** Returns the step in a job that has gone back so. */
  public RoundStep after(Retreat retreat) {
    return retreat.count() == 0 || isExchange()
        ? this
        : new RoundStep(
            sequence, Kinds.with(stage, "retreat", retreat), payload, bytes, summed, sites);
  }

  /** Returns the job's round. */
  public int round() {
    return stage.round();
  }

  /** Returns how many of the job's rounds are complete before it. */
  public int roundsDone() {
    return Math.max(0, round() - 1);
  }

  public boolean isExchange() {
    return payload.isExchange();
  }
}
