package io.tributary.common.program;

import io.tributary.common.head.Coefficients;
import io.tributary.common.head.HeadShape;
import io.tributary.common.head.HeadSolver;
import io.tributary.common.head.HeadSums;
import io.tributary.common.head.StoredFields;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.KebabCase;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.BitSet;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Where a job with a solved head stands. It shares a file with the server optimizer's state, so it
 * is stored, signed and replayed as that is.
 *
 * <pre>
 * with adapters:  solve ─► round 1 ─► … ─► last round, which ends with a second solve
 * head-only:      each round is a solve, which ends at once unless the data has changed
 * </pre>
 */
public final class HeadState implements SolverState {

  private final JobSpec job;
  private final HeadSolver solver;
  private int round; // of the last exchange
  private int exchanges; // in all solves
  private int lastSequence; // of an exchange

  /** How a solve has ended. One from noisy sums has a ridge of 0. */
  public record Solve(HeadSolver.Phase outcome, int exchanges, double ridge) {
    /** Whether a round's record tells of a new head. Release f0be87fc recorded only the reason. */
    public static boolean gaveHead(@Nullable String outcome, String reason) {
      return outcome == null
          ? reason.contains("the head was solved in ")
          : outcome.equals(KebabCase.of(HeadSolver.Phase.SOLVED));
    }

    public boolean isAmiss() {
      return outcome == HeadSolver.Phase.LACKS_CLASSES || outcome == HeadSolver.Phase.CUT_SHORT;
    }

    public String sentence() {
      return switch (outcome) {
        case SOLVED ->
            ridge == 0
                ? "the head was fitted in " + exchanges + " exchanges of noisy sums"
                : "the head was fitted in %d exchanges, with a ridge of %s"
                    .formatted(
                        exchanges,
                        BigDecimal.valueOf(ridge)
                            .round(new MathContext(3))
                            .stripTrailingZeros()
                            .toPlainString());
        case NO_BETTER -> "the head stays, because fitting it again gave no better one";
        case LACKS_CLASSES -> "the head stays, because a site with much of a class was away";
        default ->
            exchanges < HeadSolver.MAX_EXCHANGES
                ? "the head was not fitted to the end, because a site was lost"
                : "the head has not converged in " + exchanges + " exchanges";
      };
    }
  }

  /** The state before the first exchange. */
  public HeadState(JobSpec job, UnaryOperator<Coefficients> scratch) {
    this.job = job;
    this.solver =
        new HeadSolver(Exchanges.layer(job).shape(), Exchanges.continueHead(job), scratch);
    this.round = Exchanges.areAllOf(job) ? 1 : 0;
  }

  @Override
  public void store(StoredFields fields) throws IOException {
    int format = Exchanges.continueHead(job) ? 3 : Exchanges.needSecondVersion(job) ? 2 : 1;
    if (fields.count(format) != format) {
      throw new IOException("the state of the head's solver is of a newer version of Tributary");
    }
    round = fields.count(round);
    exchanges = fields.count(exchanges);
    lastSequence = fields.count(lastSequence);
    solver.store(fields);
  }

  /** Returns what follows the model of a sequence. After the last round, that is one too many. */
  public Stage after(int sequence) {
    Stage next = stageAfter(sequence);
    HeadShape shape = Exchanges.layer(job).shape();
    // Adapters would push absent classes down too. Only a softmax with biases leaves them out by
    // itself.
    return next.isExchange() || shape.loss() != HeadShape.Loss.SOFTMAX || !shape.hasBias()
        ? next.withOffsets(solver.offsets(), solver.standardization())
        : next;
  }

  /**
   * A head-only job has no other way to its first head. So its masked solve waits for a lost site,
   * and lacks a total only once the others have agreed to begin anew without it.
   */
  static boolean waitsForSites(JobSpec job, int round) {
    return job.masksUpdates() && Exchanges.areAllOf(job) && round == 1;
  }

  /** Returns the outputs without a training record, once a head is solved. */
  public Optional<BitSet> untrained() {
    return solver.hasSolution() ? Optional.of(solver.untrained()) : Optional.empty();
  }

  private Stage stageAfter(int sequence) {
    int trained = sequence - exchanges;
    if (!solver.phase().isOver()) {
      Stage.Kind kind =
          solver.phase() == HeadSolver.Phase.CENSUS ? Stage.Kind.CENSUS : Stage.Kind.GRADIENT;
      return new Stage(kind, round, solver.exchanges() + 1);
    } else if (Exchanges.areAllOf(job)) {
      return new Stage(Stage.Kind.CENSUS, round + 1, 1);
    } else if (trained == job.rounds() && round == 0) {
      return new Stage(Stage.Kind.CENSUS, trained, 1);
    }
    // A new head that could not be solved is trained with the adapters.
    return new Stage(
        solver.hasSolution() || Exchanges.continueHead(job)
            ? Stage.Kind.TUNING
            : Stage.Kind.TRAINING,
        trained + 1,
        0);
  }

  /** Returns the solve that the model of a sequence has ended, if any. */
  public Optional<Solve> endedBy(int sequence) {
    return sequence == lastSequence && solver.phase().isOver()
        ? Optional.of(new Solve(solver.phase(), solver.exchanges(), solver.ridge()))
        : Optional.empty();
  }

  /**
   * Takes the exchange with this sequence, and returns the next head.
   *
   * @param total of the sites' sums; empty if one of the solve's sites is missing
   */
  public Coefficients advance(int sequence, Coefficients offered, Optional<HeadSums> total) {
    round = after(sequence - 1).round();
    exchanges++;
    lastSequence = sequence;
    if (solver.phase().isOver()) {
      solver.solveAgain();
    }
    if (total.isEmpty()) {
      boolean agreed = waitsForSites(job, round);
      return agreed && solver.phase() == HeadSolver.Phase.CENSUS
          ? offered
          : solver.interrupted(offered, agreed || !job.masksUpdates());
    } else if (Exchanges.areAllOf(job) && solver.hasSolved(total.get())) {
      solver.keep();
      return offered;
    }
    return solver.next(offered, total.get());
  }
}
