package io.tributary.common.program;

import io.tributary.common.algorithm.MaskFormat;
import io.tributary.common.analysis.SumFormat;
import io.tributary.common.head.HeadSolver;
import io.tributary.common.head.HeadSums;
import io.tributary.common.head.HeadUpload;
import io.tributary.common.head.SolverScratch;
import io.tributary.common.job.JobSpec;
import io.tributary.common.masks.MaskedSum;
import io.tributary.common.masks.SummedValues;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Solves a head from the sites' sums, and trains any adapters between two solves. */
public record SolvingProgram(JobSpec job) implements RoundProgram {
  /** A solve samples at most this many sites, unless the cohort is larger. */
  private static final int SAMPLED_SITES = 200;

  @Override
  public boolean has(Trait trait) {
    return switch (trait) {
      case EXTRA_STEPS, DISCARDS_STEPS, ENCODES_RECORDS, COUNTS_CLASSES, POOLED_HEAD, CONVERGES ->
          true;
      case LOCAL_STEPS -> !Exchanges.areAllOf(job);
      case SINGLE_PASS -> Exchanges.areAllOf(job);
      case KEEPS_CLASSES -> Exchanges.continueHead(job);
      case EXACT_TABLE_MODEL -> Exchanges.sumTableExactly(job);
      case SHARED_NOISE, POOLED_CELLS -> false;
    };
  }

  @Override
  public boolean sends(Payload payload) {
    return payload == Payload.HEAD_SUMS || (payload == Payload.UPDATE && has(Trait.LOCAL_STEPS));
  }

  @Override
  public List<Release> releases() {
    Release sums =
        new Release(
            Payload.HEAD_SUMS,
            maxExchanges(),
            Math.max(values(true).bytes(), values(false).bytes()));
    return Exchanges.areAllOf(job)
        ? List.of(sums)
        : List.of(new TrainingProgram(job).releases().get(0), sums);
  }

  private int maxExchanges() {
    return HeadSolver.MAX_EXCHANGES * (Exchanges.areAllOf(job) ? job.rounds() : 2);
  }

  @Override
  public int maxSequence() {
    return job.rounds() + maxExchanges();
  }

  @Override
  public int maxSites() {
    return Math.max(job.round().cohort(), SAMPLED_SITES);
  }

  @Override
  public long stateValues() {
    return job.sizes().serverStateValues() + new HeadState(job, SolverScratch.IN_MEMORY).length();
  }

  public HeadUpload upload(boolean census) {
    return new HeadUpload(Exchanges.layer(job).shape(), census, maxSites());
  }

  private SummedValues values(boolean census) {
    SumFormat format = new SumFormat(maxSites());
    int count = upload(census).count();
    // Release f0be87fc tells sums from updates by their length, so a word of zeros keeps them
    // apart.
    boolean likeUpdate = (long) count * MaskFormat.VALUE_BYTES == job.sizes().updateBytes();
    return new SummedValues(format.masks(), count + format.values(likeUpdate ? 1 : 0));
  }

  @Override
  public RoundStep step(int sequence, Stage stage) {
    return stage.isExchange()
        ? RoundStep.ofSums(
            sequence, stage, Payload.HEAD_SUMS, values(stage.isCensus()), sites(sequence, stage))
        : new TrainingProgram(job).step(sequence, stage);
  }

  /**
   * A solve keeps the sites of its census, because its steps must descend one function. Under
   * secure aggregation a later census keeps those of the first solve: two sums of the same vectors,
   * one without some site, would give that site's own.
   */
  private RoundStep.SiteRule sites(int sequence, Stage stage) {
    if (sequence == 1 || (stage.isCensus() && !job.masksUpdates())) {
      return new RoundStep.Present(maxSites());
    }
    boolean waits = HeadState.waitsForSites(job, stage.round());
    return new RoundStep.SameAs(stage.isCensus() && !waits ? 1 : sequence - 1, waits);
  }

  @Override
  public boolean isOpenToClasses(RoundStep next, boolean classesKnown) {
    return next.sequence() > 1 && next.isExchange() && !classesKnown && !job.masksUpdates();
  }

  @Override
  public Optional<String> objection(int sequence, Stage offered) {
    boolean trains =
        has(Trait.LOCAL_STEPS) && offered.round() >= 1 && offered.round() <= job.rounds();
    Optional<String> ofKind =
        switch (offered.kind()) {
          case CENSUS, GRADIENT -> Optional.empty();
          case TRAINING, TUNING ->
              trains
                  ? Optional.empty()
                  : Optional.of("the job trains in no round " + offered.round());
          case CENTRE, SCALE, BIAS, UNBIASED_GRADIENT, SPREAD ->
              Optional.of("only a noisy head has such an exchange");
          case ROLL_CALL, CLASSES, CELLS, SCORES ->
              Optional.of("only a job with privacy.least-cell has such an exchange");
        };
    return offered.objectionToOffsets(job).or(() -> ofKind);
  }

  @Override
  public Position after(int sequence, Checkpoint checkpoint) throws IOException {
    HeadState solver = new HeadState(job, SolverScratch.IN_MEMORY);
    new SolverCheckpoint(job, checkpoint, solver).load();
    return new Position(
        step(sequence + 1, solver.after(sequence)),
        solver.endedBy(sequence),
        Optional.empty(),
        solver.untrained());
  }

  @Override
  public Written advance(RoundStep step, Checkpoint from, Uploads uploads, Path model, Path state)
      throws IOException {
    try (SolverScratch scratch = new SolverScratch(state.resolveSibling("solver.scratch"))) {
      HeadState solver = new HeadState(job, scratch);
      return new SolverCheckpoint(job, from, solver)
          .advance(
              step,
              uploads,
              model,
              state,
              head ->
                  solver.advance(
                      step.sequence(), head, uploads.total().map(sum -> total(step, sum))));
    }
  }

  private HeadSums total(RoundStep step, MaskedSum opened) {
    return upload(step.stage().isCensus())
        .total(index -> {
          try {
            return opened.sum(index);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }
}
