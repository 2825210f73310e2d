package io.tributary.common.program;

import io.tributary.common.head.Coefficients;
import io.tributary.common.head.HeadShape;
import io.tributary.common.head.HeadSolver;
import io.tributary.common.head.NoisyHeadSolver;
import io.tributary.common.head.NoisyQuery;
import io.tributary.common.head.NoisyUpload;
import io.tributary.common.head.NoisyVersion;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.masks.SummedValues;
import io.tributary.common.tensor.Layout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Solves a head from the sites' noisy sums, trains any adapters by DP-SGD, and calibrates the head.
 */
public record NoisyHeadProgram(JobSpec job) implements RoundProgram {

  @Override
  public boolean has(Trait trait) {
    return switch (trait) {
      case EXTRA_STEPS, ENCODES_RECORDS, COUNTS_CLASSES, CONVERGES -> true;
      case LOCAL_STEPS -> !Exchanges.areAllOf(job);
      case SINGLE_PASS -> Exchanges.areAllOf(job);
      case KEEPS_CLASSES -> Exchanges.continueHead(job);
      case SHARED_NOISE -> Exchanges.shareNoise(job);
      case DISCARDS_STEPS, POOLED_HEAD, EXACT_TABLE_MODEL, POOLED_CELLS -> false;
    };
  }

  @Override
  public boolean sends(Payload payload) {
    return payload == Payload.NOISY_HEAD_SUMS
        || (payload == Payload.NOISY_UPDATE && has(Trait.LOCAL_STEPS));
  }

  @Override
  public List<Release> releases() {
    Release sums =
        new Release(
            Payload.NOISY_HEAD_SUMS, NoisySchedule.of(job).exchanges(), values(true).bytes());
    return Exchanges.areAllOf(job)
        ? List.of(sums)
        : List.of(new TrainingProgram(job).releases().get(0), sums);
  }

  @Override
  public int maxSequence() {
    return NoisySchedule.of(job).length();
  }

  /** The fewer sites a sum may have, the more records fit into a whole value. */
  @Override
  public int maxSites() {
    return Exchanges.shareNoiseSafely(job)
        ? Math.max(job.round().cohort(), PrivacyRules.MOST_MEMBERS)
        : new SolvingProgram(job).maxSites();
  }

  @Override
  public long stateValues() {
    return job.sizes().serverStateValues() + stateOf(newSolver()).length();
  }

  public NoisyUpload upload() {
    return new NoisyUpload(
        Exchanges.layer(job).shape(),
        maxSites(),
        Exchanges.shareNoiseSafely(job) ? NoisyUpload.Form.WHOLE : NoisyUpload.Form.DIGITS);
  }

  private SummedValues values(boolean census) {
    return new SummedValues(upload().masks(), upload().count(census));
  }

  /** Noise hides the difference of two sums, so each exchange takes whoever is there. */
  @Override
  public RoundStep step(int sequence, Stage stage) {
    return stage.isExchange()
        ? RoundStep.ofSums(
            sequence,
            stage,
            Payload.NOISY_HEAD_SUMS,
            values(stage.isCensus()),
            new RoundStep.Present(maxSites()))
        : new TrainingProgram(job).step(sequence, stage);
  }

  @Override
  public Layout initialLayout() {
    return Exchanges.beginWithAGuess(job)
        ? Exchanges.layer(job).zeroed()
        : job.modelConfig().layout();
  }

  @Override
  public boolean isOpenToClasses(RoundStep next, boolean classesKnown) {
    return next.sequence() == 2 && !job.masksUpdates();
  }

  /** The coordinator chooses what an exchange asks, but not which steps are exchanges. */
  @Override
  public Optional<String> objection(int sequence, Stage offered) {
    Stage planned = NoisySchedule.of(job).stage(sequence, job.rounds());
    boolean fits =
        planned.isExchange()
            ? Stream.of(NoisyQuery.values())
                    .anyMatch(query -> query.name().equals(offered.kind().name()))
                && offered.isCensus() == planned.isCensus()
                && offered.hasStandardization(job)
            : new Stage(offered.kind(), offered.round(), offered.exchange()).equals(planned);
    Optional<String> ofStep =
        fits ? Optional.empty() : Optional.of("the task is not step " + sequence + " of this job");
    return offered.objectionToOffsets(job).or(() -> ofStep);
  }

  @Override
  public Position after(int sequence, Checkpoint checkpoint) throws IOException {
    NoisySchedule schedule = NoisySchedule.of(job);
    Stage next = schedule.stage(sequence + 1, job.rounds());
    NoisyHeadSolver solver = newSolver();
    new SolverCheckpoint(job, checkpoint, stateOf(solver)).load();
    if (next.isExchange()) {
      next = next.asking(solver.query(), solver.standardization().values());
    }
    next = next.withOffsets(solver.offsets(), solver.standardization());
    boolean endsSolve = schedule.unitsOf(sequence) > 0 && next.exchange() <= 1;
    return new Position(
        step(sequence + 1, next),
        endsSolve
            ? Optional.of(
                new HeadState.Solve(
                    HeadSolver.Phase.SOLVED, schedule.stage(sequence, job.rounds()).exchange(), 0))
            : Optional.empty(),
        Optional.empty(),
        solver.unseen());
  }

  @Override
  public Written advance(RoundStep step, Checkpoint from, Uploads uploads, Path model, Path state)
      throws IOException {
    NoisyHeadSolver solver = newSolver();
    HeadShape shape = Exchanges.layer(job).shape();
    long[] total = step.isExchange() ? uploads.total().orElseThrow().sums() : new long[0];
    return new SolverCheckpoint(job, from, stateOf(solver))
        .advance(
            step,
            uploads,
            model,
            state,
            head ->
                Coefficients.of(
                    shape,
                    solver.next(head.toArray(), upload().read(step.stage().isCensus(), total))));
  }

  private NoisyHeadSolver newSolver() {
    return new NoisyHeadSolver(
        Exchanges.layer(job).shape(),
        job.objective() == Objective.TOKEN_CLASSIFICATION,
        Exchanges.continueHead(job),
        NoisySchedule.of(job).exchanges(),
        Exchanges.noisyVersion(job));
  }

  private SolverState stateOf(NoisyHeadSolver solver) {
    int format = Exchanges.noisyVersion(job) == NoisyVersion.FIRST ? 2 : 3;
    return fields -> {
      if (fields.count(format) != format) {
        throw new IOException("the state of the head's solver is of another version of Tributary");
      }
      solver.store(fields);
    };
  }
}
