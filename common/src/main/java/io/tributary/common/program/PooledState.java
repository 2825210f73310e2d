package io.tributary.common.program;

import io.tributary.common.head.Coefficients;
import io.tributary.common.head.HeadSolver;
import io.tributary.common.head.HeadSums;
import io.tributary.common.head.SolverScratch;
import io.tributary.common.head.StoredFields;
import io.tributary.common.job.JobSpec;
import io.tributary.common.random.CounterRandom;
import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Where the solve of a table stands whose least cell applies to the totals. Going on without a site
 * leads back to the roll call.
 *
 * <pre>
 * ROLL_CALL ─► CLASSES ─► CELLS ─► CENSUS ─► GRADIENT … ─► SCORES
 * </pre>
 */
public final class PooledState implements SolverState {
  /** The most exchanges from one roll call on. */
  public static final int MAX_EXCHANGES = HeadSolver.MAX_EXCHANGES + 4;

  /** The formats have the same fields. Their number adds the two flags below to this one. */
  private static final int FORMAT = 1;

  private static final int WAITS = 1;
  private static final int UNSCORED = 2;

  private static final int PIECES = 3;

  private final JobSpec job;
  private final float[] enough; // 1 for a cell with enough persons
  private final float[] scores; // their words, in pieces
  private HeadSolver solver;
  private Coefficients first;
  private Stage.Kind next = Stage.Kind.ROLL_CALL;
  private int exchange = 1;
  private long seed;
  private boolean done;
  private boolean waits;
  private boolean unscored; // a total without some site's scores could be of fewer than three

  public PooledState(JobSpec job) {
    this.job = job;
    this.enough = new float[cells(job)];
    this.scores = new float[PIECES * SummedScores.wordCount(classes(job))];
    this.solver = newSolver(job);
    this.first =
        Coefficients.of(
            Exchanges.layer(job).shape(), new float[Exchanges.layer(job).shape().size()]);
  }

  private static HeadSolver newSolver(JobSpec job) {
    return new HeadSolver(
        Exchanges.layer(job).shape(), Exchanges.continueHead(job), SolverScratch.IN_MEMORY);
  }

  public static int classes(JobSpec job) {
    return job.data().classNames() == null ? 0 : job.data().classNames().size();
  }

  /**
   * Counts the classes, each category's values, and each number's knots, tails and missing value.
   */
  public static int cells(JobSpec job) {
    return classes(job)
        + job.data().features().stream()
            .mapToInt(feature ->
                feature.categorical()
                    ? feature.values().size()
                    : feature.knots() == null ? 0 : feature.knots().size() + 3)
            .sum();
  }

  /** Returns what a site adds at the roll call: one count in each half of a word. */
  public static long atRollCall(boolean requiresAnything, boolean withholdsScores) {
    return (requiresAnything ? 1 : 0) + (withholdsScores ? 1L << Integer.SIZE : 0);
  }

  /** A site notices by it that two solves have other sites. */
  private static long seedOf(JobSpec job, List<String> sites) {
    return CounterRandom.deriveSeed(job.seed(), CounterRandom.streamOf(sites.toString()));
  }

  /** Says why a job cannot be solved if so many classes have enough persons. */
  public static Optional<String> failure(JobSpec job, long classes) {
    return classes(job) == 0 || classes >= 2
        ? Optional.empty()
        : Optional.of(
            "even all sites together have fewer than %d training rows of a class, so exact sums would show them: add sites or data, or use differential privacy"
                .formatted(job.privacy().leastCell()));
  }

  public Optional<String> failure() {
    return next == Stage.Kind.CELLS
        ? failure(job, IntStream.range(0, classes(job)).filter(i -> enough[i] > 0).count())
        : Optional.empty();
  }

  @Override
  public void store(StoredFields fields) throws IOException {
    int flags = fields.count(FORMAT + (waits ? WAITS : 0) + (unscored ? UNSCORED : 0)) - FORMAT;
    if (flags < 0 || flags > WAITS + UNSCORED) {
      throw new IOException("the state of the table's solver is of a newer version of Tributary");
    }
    waits = (flags & WAITS) != 0;
    unscored = (flags & UNSCORED) != 0;
    next = fields.choice(next);
    exchange = fields.count(exchange);
    seed = fields.whole(seed);
    done = fields.count(done ? 1 : 0) > 0;
    fields.floats(enough);
    fields.floats(scores);
    first = fields.vector(first);
    solver.store(fields);
  }

  public Stage stage() {
    Stage stage =
        new Stage(
            next,
            done ? 2 : 1,
            exchange,
            List.of(),
            List.of(),
            new Stage.Pool(
                seed, IntStream.range(0, enough.length).mapToObj(i -> enough[i] > 0).toList()));
    return next == Stage.Kind.GRADIENT || next == Stage.Kind.CENSUS
        ? stage.withOffsets(solver.offsets(), solver.standardization())
        : stage;
  }

  /** Whether a site of a roll call requires anything, so that no site is left out unasked. */
  public boolean waits() {
    return waits;
  }

  public Optional<HeadState.Solve> solve() {
    return done
        ? Optional.of(new HeadState.Solve(solver.phase(), solver.exchanges(), solver.ridge()))
        : Optional.empty();
  }

  public Optional<BitSet> untrained() {
    return solver.hasSolution() ? Optional.of(solver.untrained()) : Optional.empty();
  }

  public Optional<SummedScores> scores() {
    long[] words = new long[scores.length / PIECES];
    for (int i = 0; done && i < scores.length; i++) {
      words[i / PIECES] |= (long) scores[i] << (i % PIECES * StoredFields.PIECE_BITS);
    }
    return done && !unscored
        ? Optional.of(SummedScores.read(words, classes(job)))
        : Optional.empty();
  }

  /** Forgets a solve that has lost a site, and returns the head that it began with. */
  public Coefficients restart() {
    solver = newSolver(job);
    Arrays.fill(enough, 0);
    next = Stage.Kind.ROLL_CALL;
    exchange = 1;
    return first;
  }

  /** Takes the total of an exchange, and returns the next head. */
  public Coefficients advance(Coefficients offered, List<String> sites, long[] total) {
    exchange++;
    switch (next) {
      case ROLL_CALL -> {
        first = offered;
        seed = seedOf(job, sites);
        waits |= (int) total[0] != 0;
        unscored = total[0] >>> Integer.SIZE != 0;
        next = Stage.Kind.CLASSES;
      }
      case CLASSES, CELLS -> {
        for (int i = 0; i < total.length; i++) {
          enough[i] = total[i] >= job.privacy().leastCell() ? 1 : 0;
        }
        next = next == Stage.Kind.CLASSES ? Stage.Kind.CELLS : Stage.Kind.CENSUS;
      }
      case SCORES -> {
        for (int i = 0; i < scores.length; i++) {
          scores[i] =
              (float)
                  ((total[i / PIECES] >>> (i % PIECES * StoredFields.PIECE_BITS))
                      & ((1 << StoredFields.PIECE_BITS) - 1));
        }
        done = true;
      }
      default -> {
        Coefficients head =
            solver.next(
                offered,
                HeadSums.read(Exchanges.layer(job).shape(), next == Stage.Kind.CENSUS, total));
        next =
            solver.phase().isOver()
                ? Stage.Kind.SCORES
                : solver.phase() == HeadSolver.Phase.CENSUS
                    ? Stage.Kind.CENSUS
                    : Stage.Kind.GRADIENT;
        done = unscored && next == Stage.Kind.SCORES;
        return head;
      }
    }
    return offered;
  }
}
