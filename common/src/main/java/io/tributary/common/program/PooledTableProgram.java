package io.tributary.common.program;

import io.tributary.common.analysis.SumFormat;
import io.tributary.common.config.Kinds;
import io.tributary.common.head.HeadSums;
import io.tributary.common.job.FixedSplit;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.masks.MaskedSum;
import io.tributary.common.masks.SummedValues;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Solves a table's model at sites whose own cells are too small. Everything that depends on their
 * outcomes leaves in masked sums. See docs/design/small-sites.md.
 */
public record PooledTableProgram(JobSpec job) implements RoundProgram {
  /** A solve that begins later waits for a lost site, which bounds what a job can ask. */
  private static final int LAST_RESTART = PooledState.MAX_EXCHANGES;

  /** Returns a solved table's job in this form; empty if its other keys rule that out. */
  public static Optional<JobSpec> of(JobSpec job, int leastCell, List<String> sites) {
    List<String> members = job.privacy() == null ? null : job.privacy().members();
    try {
      return Optional.of(
          Kinds.with(
              job,
              "privacy",
              new PrivacyRules(
                  null, null, null, true, members, null, leastCell, FixedSplit.holdsFor(job))));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  @Override
  public boolean has(Trait trait) {
    return trait == Trait.POOLED_CELLS || new SolvingProgram(job).has(trait);
  }

  @Override
  public boolean sends(Payload payload) {
    return payload == Payload.HEAD_SUMS;
  }

  @Override
  public List<Release> releases() {
    return List.of(
        new Release(
            Payload.HEAD_SUMS,
            maxSequence(),
            Stream.of(Stage.Kind.values())
                .mapToLong(kind -> values(kind).bytes())
                .max()
                .orElseThrow()));
  }

  @Override
  public int maxSequence() {
    return LAST_RESTART + 2 * PooledState.MAX_EXCHANGES;
  }

  @Override
  public int maxSites() {
    return new SolvingProgram(job).maxSites();
  }

  @Override
  public long stateValues() {
    return job.sizes().serverStateValues() + new PooledState(job).length();
  }

  /** A site's loss under a trained classifier would count its few cases. */
  @Override
  public boolean hasFirstLoss() {
    return job.model().initialWeights() == null || PooledState.classes(job) == 0;
  }

  public SumFormat format() {
    return new SumFormat(maxSites());
  }

  private SummedValues values(Stage.Kind kind) {
    int words =
        switch (kind) {
          case CLASSES -> PooledState.classes(job);
          case CELLS -> PooledState.cells(job);
          case CENSUS, GRADIENT ->
              HeadSums.wordCount(Exchanges.layer(job).shape(), kind == Stage.Kind.CENSUS);
          case SCORES -> SummedScores.wordCount(PooledState.classes(job));
          default -> 0;
        };
    return new SummedValues(format().masks(), format().values(words + 1)); // no upload is empty
  }

  @Override
  public RoundStep step(int sequence, Stage stage) {
    return step(sequence, stage, false);
  }

  private RoundStep step(int sequence, Stage stage, boolean waits) {
    return RoundStep.ofSums(
        sequence,
        stage,
        Payload.HEAD_SUMS,
        values(stage.kind()),
        // A solve that waits begins anew only with the sites that have agreed to that.
        stage.kind() == Stage.Kind.ROLL_CALL && !waits
            ? new RoundStep.Present(maxSites())
            : new RoundStep.SameAs(
                sequence - 1, waits || sequence - stage.exchange() >= LAST_RESTART));
  }

  @Override
  public Optional<String> objection(int sequence, Stage offered) {
    boolean known =
        switch (offered.kind()) {
          case ROLL_CALL, CLASSES, CELLS, CENSUS, GRADIENT, SCORES -> true;
          default -> false;
        };
    return known && offered.pool().enough().size() == PooledState.cells(job)
        ? offered.objectionToOffsets(job)
        : Optional.of("a job with privacy.least-cell has no such task");
  }

  @Override
  public Position after(int sequence, Checkpoint checkpoint) throws IOException {
    PooledState solver = new PooledState(job);
    new SolverCheckpoint(job, checkpoint, solver).load();
    return new Position(
        step(sequence + 1, solver.stage(), solver.waits()),
        solver.solve(),
        solver.failure().map(Ending::new),
        solver.untrained(),
        solver.scores());
  }

  @Override
  public Written advance(RoundStep step, Checkpoint from, Uploads uploads, Path model, Path state)
      throws IOException {
    Optional<MaskedSum> total = uploads.total();
    // Only the roll call uses the last word of an upload.
    long[] values =
        new long
            [values(step.stage().kind()).count()
                - (step.stage().kind() == Stage.Kind.ROLL_CALL ? 0 : format().values(1))];
    for (int i = 0; total.isPresent() && i < values.length; i++) {
      values[i] = total.get().sum(i);
    }
    PooledState solver = new PooledState(job);
    return new SolverCheckpoint(job, from, solver)
        .advance(
            step,
            uploads,
            model,
            state,
            head ->
                total.isEmpty()
                    ? solver.restart()
                    : solver.advance(head, uploads.sites(), format().join(values)));
  }
}
