package io.tributary.common.program;

import io.tributary.common.analysis.SumFormat;
import io.tributary.common.head.LastLayer;
import io.tributary.common.head.StoredFields;
import io.tributary.common.job.JobClasses;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.Objective;
import io.tributary.common.masks.MaskedSum;
import io.tributary.common.masks.SummedValues;
import io.tributary.common.store.FloatFile;
import io.tributary.common.tensor.TensorSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Counts the persons of each class, label or tag in a masked sum, before another program fits
 * anything to them. Every later step tells the sites which have enough, and they leave out the
 * others. Masks do not hide the model, in which a class of one text would spell that text out.
 */
public record CountingProgram(RoundProgram inner) implements RoundProgram {
  /** The classes are counted again whenever a solve begins anew without a lost site. */
  private static final int MAX_COUNTS = 10;

  /** About one in a thousand. With less, a few validation records would decide the loss. */
  private static final float MUTED_BIAS = -7;

  /** Whether a job trains a model with classes, labels or tags that Tributary reads itself. */
  public static boolean learnsClasses(JobSpec job) {
    return job.rounds() > 0
        && job.model().external() == null
        && !new JobClasses(job).names().isEmpty();
  }

  /** Whether this is the job's program. A solved table counts its classes with its other cells. */
  public static boolean runs(JobSpec job) {
    return job.privacy() != null
        && job.privacy().leastCell() != null
        && job.method() != Method.POOLED_TABLE
        && learnsClasses(job);
  }

  @Override
  public JobSpec job() {
    return inner.job();
  }

  private int outputs() {
    return job().data().classNames().size();
  }

  @Override
  public boolean has(Trait trait) {
    return trait == Trait.EXTRA_STEPS || inner.has(trait);
  }

  @Override
  public boolean sends(Payload payload) {
    return payload == Payload.CLASS_COUNTS || inner.sends(payload);
  }

  @Override
  public List<Release> releases() {
    return Stream.concat(
            inner.releases().stream(),
            Stream.of(new Release(Payload.CLASS_COUNTS, MAX_COUNTS, counts().bytes())))
        .toList();
  }

  @Override
  public Optional<Release> headSums() {
    return inner.headSums();
  }

  @Override
  public int maxSequence() {
    return inner.maxSequence() + MAX_COUNTS;
  }

  /** All sites are counted, also if each round samples a few. */
  @Override
  public int maxSites() {
    return new SolvingProgram(job()).maxSites();
  }

  @Override
  public int maxEvaluations() {
    return inner.maxEvaluations();
  }

  @Override
  public long stateValues() {
    return inner.stateValues() + new Counted().length();
  }

  public static SumFormat format(JobSpec job) {
    return new SumFormat(new SolvingProgram(job).maxSites());
  }

  private SummedValues counts() {
    return new SummedValues(format(job()).masks(), format(job()).values(outputs()));
  }

  @Override
  public RoundStep step(int sequence, Stage stage) {
    return stage.kind() != Stage.Kind.CLASSES
        ? inner.step(sequence, stage)
        : RoundStep.ofSums(
            sequence,
            stage,
            Payload.CLASS_COUNTS,
            counts(),
            sequence == 1
                ? new RoundStep.Present(maxSites())
                : new RoundStep.SameAs(sequence - 1, true));
  }

  @Override
  public Optional<String> objection(int sequence, Stage offered) {
    if (offered.kind() == Stage.Kind.CLASSES) {
      return offered.offsets().isEmpty()
          ? Optional.empty()
          : Optional.of("a count of classes has no logit offsets");
    }
    return sequence == 1 || offered.pool().enough().size() != outputs()
        ? Optional.of("a job with privacy.least-cell must count its classes first")
        : inner.objection(sequence, offered);
  }

  @Override
  public Position after(int sequence, Checkpoint checkpoint) throws IOException {
    Counted counted = read(checkpoint);
    int own = sequence - counted.steps;
    Position position = inner.after(own, ofInner(own, checkpoint));
    Stage next = position.next().stage();
    boolean justCounted = sequence > 0 && counted.newest == sequence;
    // A class may be small among the sites that are left for a new beginning of the first solve.
    boolean beginsAnew = next.isCensus() && next.round() == 1 && has(Trait.SINGLE_PASS);
    if (!justCounted && (own == 0 || beginsAnew)) {
      return new Position(
          step(sequence + 1, new Stage(Stage.Kind.CLASSES, next.round(), 0)),
          Optional.empty(),
          Optional.empty());
    }
    Stage told = next.told(counted.enough());
    return new Position(
        step(sequence + 1, told),
        position.solve(),
        failure(told.leftOut()).map(Ending::new).or(position::ending),
        position.untrained().or(() -> Optional.of(told.leftOut())));
  }

  /** A new softmax needs two classes to tell apart. */
  private Optional<String> failure(BitSet leftOut) {
    JobSpec job = job();
    JobClasses classes = new JobClasses(job);
    BitSet left = classes.withOutput(output -> !leftOut.get(output));
    boolean needsTwo =
        job.objective() == Objective.CLASSIFICATION && job.model().initialWeights() == null;
    return left.cardinality() >= (needsTwo ? 2 : 1)
        ? Optional.empty()
        : Optional.of(
            "even all sites together have training records of fewer than %d persons for %s, so the model would show them: add sites or data, or use differential privacy"
                .formatted(
                    job.privacy().leastCell(),
                    JobClasses.listed(classes.named(classes.allBut(left)))));
  }

  @Override
  public Written advance(RoundStep step, Checkpoint from, Uploads uploads, Path model, Path state)
      throws IOException {
    Counted counted = read(from);
    Written written;
    if (step.payload() == Payload.CLASS_COUNTS) {
      counted.take(step.sequence(), uploads.total());
      written =
          new Written(
              muted(counted, from.model(), model), copy(from.state(), state, inner.stateValues()));
    } else {
      int own = step.sequence() - counted.steps;
      written =
          inner.advance(
              inner.step(own, step.stage()), ofInner(own - 1, from), uploads, model, state);
    }
    try (FloatFile after =
        FloatFile.open(state, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      return new Written(
          written.model(), written.state() + counted.write(after, inner.stateValues()));
    }
  }

  /**
   * Copies the model, and returns the copy's checksum. A few local steps would not teach a new head
   * that a class never occurs, so its bias says that from the start.
   */
  private long muted(Counted counted, Path from, Path to) throws IOException {
    JobSpec job = job();
    long checksum = copy(Optional.of(from), to, job.modelConfig().layout().parameterCount());
    boolean knowsClasses =
        job.model().initialWeights() != null
            || (job.model().base() != null && job.model().base().classifier());
    TensorSpec bias = LastLayer.outputBias(job.modelConfig()).orElse(null);
    if (knowsClasses || job.method().solvesHead() || bias == null || bias.size() != outputs()) {
      return checksum;
    }
    try (FloatFile model = FloatFile.open(to, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      float[] values = new float[outputs()];
      model.read(bias.offset(), values, 0, values.length);
      checksum -= FloatFile.checksum(bias.offset(), values, 0, values.length);
      for (int i = 0; i < values.length; i++) {
        values[i] = counted.enough[i] > 0 ? values[i] : MUTED_BIAS;
      }
      model.write(bias.offset(), values, 0, values.length);
      return checksum + FloatFile.checksum(bias.offset(), values, 0, values.length);
    }
  }

  private static long copy(Optional<Path> from, Path to, long values) throws IOException {
    try (FloatFile after = FloatFile.create(to);
        FloatFile before = from.isPresent() ? FloatFile.open(from.get()) : null) {
      return before == null ? 0 : before.copyTo(after, values);
    }
  }

  /** The inner program has a state only after a step of its own. */
  private Checkpoint ofInner(int ownSteps, Checkpoint whole) {
    return new Checkpoint(
        whole.model(), whole.state().filter(any -> ownSteps > 0 && inner.stateValues() > 0));
  }

  private Counted read(Checkpoint checkpoint) throws IOException {
    Counted counted = new Counted();
    if (checkpoint.state().isPresent()) {
      try (FloatFile state = FloatFile.open(checkpoint.state().get())) {
        counted.read(state, inner.stateValues());
      }
    }
    return counted;
  }

  /** What follows the inner program's state in the same file. */
  private final class Counted implements SolverState {
    private static final int FORMAT = 1;

    private final float[] enough = new float[outputs()]; // 1 for a class with enough persons
    private int steps; // that were counts
    private int newest; // the sequence of the last count that had a total

    @Override
    public void store(StoredFields fields) throws IOException {
      if (fields.count(FORMAT) != FORMAT) {
        throw new IOException("the counts of the classes are of a newer version of Tributary");
      }
      steps = fields.count(steps);
      newest = fields.count(newest);
      fields.floats(enough);
    }

    void take(int sequence, Optional<MaskedSum> total) throws IOException {
      steps++;
      if (total.isPresent()) {
        newest = sequence;
        long[] persons = format(job()).join(total.get().sums());
        for (int i = 0; i < enough.length; i++) {
          enough[i] = persons[i] >= job().privacy().leastCell() ? 1 : 0;
        }
      }
    }

    List<Boolean> enough() {
      return IntStream.range(0, enough.length).mapToObj(i -> enough[i] > 0).toList();
    }
  }
}
