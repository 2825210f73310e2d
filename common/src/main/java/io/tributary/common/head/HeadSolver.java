package io.tributary.common.head;

import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Solves a head: from the total of each exchange it makes the head to offer in the next. One solver
 * serves all solves of a job, and its steps are pure.
 *
 * <pre>
 * CENSUS ─► SEARCHING for the ridge ─► REFINING at the best one ─► SOLVED, or NO_BETTER
 *    └─► LACKS_CLASSES
 * </pre>
 */
public final class HeadSolver {
  /** A solve ends after so many exchanges, with the best head that it has. */
  public static final int MAX_EXCHANGES = 100;

  /** The search ends after so many, which leaves the rest for refining. */
  private static final int MAX_SEARCHING = 70;

  // The expected gains below which a head is good enough to judge its ridge by, and to be kept.
  private static final double ROUGH = 2e-3;
  private static final double EXACT = 1e-7;

  // Many classes converge slowly, so after so many exchanges a larger gain is left.
  private static final int PATIENCE = 30;
  private static final double NEARLY_EXACT = 1e-5;

  /** An exchange of a large head is costly, and smaller gains change next to no answer. */
  private static final double ENOUGH = 3e-4;

  /**
   * By so much log-likelihood another ridge must validate better. Without it, a few easy validation
   * records would choose an overconfident head.
   */
  private static final double MARGIN = 0.25;

  /** Where a solve stands. The order is stored. */
  public enum Phase {
    CENSUS,
    SEARCHING,
    REFINING,
    SOLVED,
    /** The head from before this solve validates at least as well, and stays. */
    NO_BETTER,
    /** It stays because the sites that answer lack much of a class that it has learned. */
    LACKS_CLASSES,
    /** The solve has ended before it converged. */
    CUT_SHORT;

    public boolean isOver() {
      return this != CENSUS && this != SEARCHING && this != REFINING;
    }
  }

  private final HeadShape shape;
  private final FeatureSpace space;
  private final Descent descent;
  private final @Nullable ContinuedHead continued;
  private final UnaryOperator<Coefficients> scratch;
  private final RidgeSearch search = new RidgeSearch();
  private Phase phase = Phase.CENSUS;
  private int exchanges;
  private long records;
  private long validationRecords;
  private final float[] counts; // of each class in the census
  private Coefficients best; // standardized

  // Of the head from before this solve. Its counts are zeros unless it was solved.
  private Coefficients earlier;
  private float[] earlierCounts;
  private double earlierLoss;
  private boolean beatsEarlier; // the last head that was accepted

  public HeadSolver(HeadShape shape) {
    this(shape, false, SolverScratch.IN_MEMORY);
  }

  /** One that continues stays close to the first head that it is offered. */
  public HeadSolver(HeadShape shape, boolean continues, UnaryOperator<Coefficients> scratch) {
    this.continued = continues ? new ContinuedHead(shape) : null;
    this.scratch = scratch;
    this.shape = shape;
    this.space = new FeatureSpace(shape);
    this.descent = new Descent(shape, space, scratch);
    this.counts = new float[shape.outputs()];
    this.earlierCounts = new float[shape.outputs()];
    this.best = Coefficients.zeros(shape);
    this.earlier = best;
  }

  /** Writes or reads all that it knows. */
  public void store(StoredFields fields) throws IOException {
    phase = fields.choice(phase);
    exchanges = fields.count(exchanges);
    records = fields.whole(records);
    validationRecords = fields.whole(validationRecords);
    earlierLoss = fields.real(earlierLoss);
    beatsEarlier = fields.count(beatsEarlier ? 1 : 0) > 0;
    fields.floats(counts);
    fields.floats(earlierCounts);
    best = fields.vector(best);
    earlier = fields.vector(earlier);
    search.store(fields);
    space.store(fields);
    descent.store(fields);
    if (continued != null) {
      continued.store(fields);
    }
  }

  public Phase phase() {
    return phase;
  }

  /** Returns how many exchanges this solve has had. */
  public int exchanges() {
    return exchanges;
  }

  public double ridge() {
    return search.ridge();
  }

  /** Returns what sites add to the logits in the next exchange; empty for a new head. */
  public List<Float> offsets() {
    return continued == null ? List.of() : continued.offsets();
  }

  /** A head without a bias takes the offsets along this centre. */
  public Standardization standardization() {
    return continued == null
        ? new Standardization(shape, new float[shape.width()], 1)
        : continued.standardization();
  }

  /** Returns the outputs that no training record of the solved head has. */
  public BitSet untrained() {
    BitSet none = new BitSet();
    for (int i = 0; i < earlierCounts.length; i++) {
      none.set(i, earlierCounts[i] == 0);
    }
    return none;
  }

  /** Begins another solve, for an encoder or sites that may have changed. */
  public void solveAgain() {
    phase = Phase.CENSUS;
    exchanges = 0;
  }

  /**
   * Solves in one process.
   *
   * @param sums gives the total for a head, and is told whether a census is wanted
   */
  public float[] solve(float[] start, BiFunction<float[], Boolean, HeadSums> sums) {
    solveAgain();
    float[] head = start;
    while (!phase.isOver()) {
      head =
          next(
                  Coefficients.of(shape, head),
                  sums.apply(standardization().shifted(head, offsets()), phase == Phase.CENSUS))
              .toArray();
    }
    return head;
  }

  /** Whether a census shows the records on which the head has been solved already. */
  public boolean hasSolved(HeadSums census) {
    return phase == Phase.CENSUS && Arrays.equals(earlierCounts, countsOf(census));
  }

  /** Ends the solve at its census, and leaves the head as it is. */
  public void keep() {
    exchanges++;
    phase = Phase.NO_BETTER;
  }

  /** Takes the total for the offered head, and returns the head to offer next, or to keep. */
  public Coefficients next(Coefficients offered, HeadSums sums) {
    if (phase != Phase.CENSUS
        && (sums.records != records || sums.validationRecords != validationRecords)) {
      return interrupted(offered, true); // a site's data has changed
    }
    exchanges++;
    Coefficients next = phase == Phase.CENSUS ? begin(offered, sums) : step(offered, sums);
    return phase.isOver() || exchanges < MAX_EXCHANGES ? next : cutShort();
  }

  /**
   * Takes an exchange that lacked a site. A head that is being refined is kept, since it is nearly
   * done and knows that site's classes.
   *
   * @param mayRestart whether the solve may begin anew with the sites that are left
   */
  public Coefficients interrupted(Coefficients offered, boolean mayRestart) {
    exchanges++;
    if (phase == Phase.CENSUS) {
      phase = Phase.CUT_SHORT;
      return offered;
    } else if (phase == Phase.REFINING && beatsEarlier) {
      return solved();
    } else if (!mayRestart || exchanges >= MAX_SEARCHING) {
      return cutShort();
    }
    phase = Phase.CENSUS;
    return earlier;
  }

  /** Whether a solve has converged, now or before. */
  public boolean hasSolution() {
    return Dense.dot(earlierCounts, earlierCounts) > 0;
  }

  private float[] countsOf(HeadSums census) {
    float[] found = new float[counts.length];
    for (int i = 0; i < found.length; i++) {
      found[i] =
          shape.loss() == HeadShape.Loss.SQUARED
              ? (float) census.records
              : (float) census.byOutput[i];
    }
    return found;
  }

  private Coefficients begin(Coefficients offered, HeadSums census) {
    System.arraycopy(countsOf(census), 0, counts, 0, counts.length);
    if (IntStream.range(0, counts.length).anyMatch(i -> counts[i] < earlierCounts[i] / 2)) {
      phase = Phase.LACKS_CLASSES;
      return offered;
    }
    records = census.records;
    validationRecords = census.validationRecords;
    earlier = offered;
    earlierLoss = census.validationLoss;
    beatsEarlier = false;
    space.measure(census);
    search.begin();
    if (continued != null) {
      continued.begin(hasSolution() ? continued.start() : offered, census, counts);
    }
    best =
        scratch.apply(
            (hasSolution() || continued != null ? standardized(offered) : constantHead(census))
                .centred());
    descent.begin(census, best, continued != null);
    phase = validationRecords > 0 ? Phase.SEARCHING : Phase.REFINING;
    return raw(best);
  }

  /** Returns the head that answers the classes' shares, or the mean. */
  private Coefficients constantHead(HeadSums census) {
    Coefficients zeros = Coefficients.zeros(shape);
    if (!shape.hasBias()) {
      return zeros;
    }
    return zeros.mapRows((output, row) -> {
      double sum = census.byOutput[output];
      row[shape.width()] =
          (float)
              switch (shape.loss()) {
                case SOFTMAX -> StrictMath.log(sum + 0.5);
                case LOGISTIC -> StrictMath.log((sum + 0.5) / (records - sum + 0.5));
                case SQUARED -> shape.logitOf(sum / records, 1e-6);
              };
      return row;
    });
  }

  private Coefficients step(Coefficients offered, HeadSums sums) {
    Optional<Coefficients> shorter =
        descent.acceptOrShorten(scratch.apply(standardized(offered)), sums, ridge());
    if (shorter.isPresent()) {
      return raw(shorter.get());
    }
    beatsEarlier = sums.validationLoss <= earlierLoss;
    Descent.Trial trial = descent.next(sums, ridge());
    if (phase == Phase.SEARCHING
        && (trial.gain() < (descent.isBlind() ? EXACT : ROUGH) || exchanges >= MAX_SEARCHING)) {
      return raw(nextRidge(sums));
    } else if (phase == Phase.SEARCHING || !isRefined(trial)) {
      return raw(trial.head());
    } else if (hasSolution() && !beatsEarlier) {
      phase = Phase.NO_BETTER;
      return earlier;
    }
    return solved();
  }

  private boolean isRefined(Descent.Trial trial) {
    if (shape.isLarge() && !descent.isBlind()) {
      return trial.gain() < ENOUGH || exchanges >= MAX_SEARCHING + PATIENCE / 2;
    }
    return trial.gain() < (exchanges < PATIENCE ? EXACT : NEARLY_EXACT);
  }

  /** Judges the ridge by the head that was just accepted, and returns the next head to try. */
  private Coefficients nextRidge(HeadSums sums) {
    // Half a squared error is a log-likelihood in units of the errors' variance.
    double unit =
        shape.loss() == HeadShape.Loss.SQUARED ? 2 * sums.validationLoss / validationRecords : 1;
    boolean isBest = search.improves(sums.validationLoss, MARGIN * unit);
    // Validation may hardly see an added class, and would then choose a ridge that learns nothing.
    boolean addsClasses =
        continued != null
            && ClassOffsets.added(continued.start()).stream().anyMatch(i -> counts[i] > 0);
    if (exchanges >= MAX_SEARCHING || !search.advance(!addsClasses)) {
      search.settle();
      phase = Phase.REFINING;
    }
    if (isBest) {
      best = descent.head();
      return descent.next(sums, ridge()).head();
    }
    descent.jumpTo(best);
    return best;
  }

  private Coefficients solved() {
    phase = Phase.SOLVED;
    earlierCounts = counts.clone();
    return finished();
  }

  private Coefficients cutShort() {
    phase = Phase.CUT_SHORT;
    return beatsEarlier ? finished() : earlier;
  }

  private Coefficients finished() {
    Coefficients head = raw(descent.head());
    return continued == null ? head : continued.finished(head);
  }

  private Coefficients standardized(Coefficients head) {
    return space.standardized(continued == null ? head : head.plus(-1, continued.start()));
  }

  private Coefficients raw(Coefficients found) {
    return continued == null ? space.raw(found) : space.raw(found).plus(1, continued.start());
  }
}
