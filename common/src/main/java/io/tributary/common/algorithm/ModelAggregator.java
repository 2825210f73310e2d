package io.tributary.common.algorithm;

import io.tributary.common.algorithm.Aggregator.TileFold;
import io.tributary.common.store.FloatFile;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.common.tensor.TensorSpec.Role;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/**
 * Folds a base model and any number of updates into a new model, one tile at a time, by positional
 * reads: never mapped, because mapped pages count as resident.
 *
 * <pre>
 * for each tile of the model:  base tile ┐
 *   for each update:  its tile ──► accumulate ──► finish ──► step ──► new tile ──► output file
 *                                         state before ──► tile ┴──► state after
 * </pre>
 *
 * <p>Each update is opened once for the whole fold; of more than {@link
 * UpdateTiles#MAX_OPEN_UPDATES} the rest is opened for each tile, so neither memory nor open files
 * grow with the sites. Frozen tensors are copied from the base. Buffers take the rule's aggregate
 * as it is: any longer step would overshoot what the sites have measured. The inputs were checked
 * when they were accepted.
 */
public final class ModelAggregator {
  private final Layout layout;
  private final FixedPoint format;
  private final Aggregator aggregator;
  private final UpdateEncoding encoding;
  private final int tileValues;
  private final ByteBuffer bytes;
  private final float[] base;
  private final float[] delta;
  private final double[] aggregate;
  private final float[] result;
  private long modelChecksum;
  private long stateChecksum;

  /** Prepares to fold models of one layout; not thread-safe. */
  public ModelAggregator(
      Layout layout, FixedPoint format, Aggregator aggregator, UpdateEncoding encoding) {
    this(layout, format, aggregator, encoding, Aggregator.TILE_VALUES);
  }

  ModelAggregator(
      Layout layout,
      FixedPoint format,
      Aggregator aggregator,
      UpdateEncoding encoding,
      int tileValues) {
    this.layout = layout;
    this.format = format;
    this.aggregator = aggregator;
    this.encoding = encoding;
    this.tileValues = tileValues;
    this.bytes =
        ByteBuffer.allocateDirect(
            Math.max(
                tileValues * Float.BYTES, Math.max(encoding.unitBytes(), Algorithm.NOTE_BYTES)));
    this.base = new float[tileValues];
    this.delta = new float[tileValues];
    this.aggregate = new double[tileValues];
    this.result = new float[tileValues];
  }

  /** Writes the new model: the base plus the aggregate. */
  public FoldCounts fold(Path baseModel, List<FoldInput> inputs, Path output) throws IOException {
    return fold(baseModel, inputs, output, ServerStep.AVERAGING);
  }

  /**
   * Writes the new model, and the state of the server's optimizer after it.
   *
   * @param baseModel little-endian floats in layout order
   * @param inputs at least one
   * @param output is overwritten; neither forced nor renamed
   * @param step from the aggregate to the new values
   * @return for how much each update counted
   * @throws AggregationRefusedException when the rule does not apply to these updates
   */
  public FoldCounts fold(Path baseModel, List<FoldInput> inputs, Path output, ServerStep step)
      throws IOException {
    if (inputs.isEmpty()) {
      throw new IllegalArgumentException(
          "there is no update to aggregate: a round needs at least one");
    }
    int most = Math.min(tileValues, aggregator.tileValues(inputs.size()));
    try (UpdateTiles updates = new UpdateTiles(inputs, layout.trainableCount(), encoding, bytes)) {
      Algorithm.Weighing weighing = step.algorithm().weigh(step.round(), updates, shares(updates));
      updates.scaleBy(weighing.factors());
      TileFold rule = aggregator.init(new Aggregator.Spec(format, updates, most));
      TileFold intoVector =
          weighing.intoVector() == null ? null : new CoefficientSum(weighing.intoVector(), 1, most);
      double[] added = new double[intoVector == null ? 0 : most];
      apply(
          baseModel,
          (role, at, length, into, state) -> {
            // Where a rule may bound updates, it has measured them with their factors.
            boolean plain =
                role != Role.PARAMETER && step.algorithm().needs(Algorithm.Need.PLAIN_MEAN);
            updates.scaleBy(plain ? null : weighing.factors());
            accumulate(rule, updates, at, length);
            rule.finish(into);
            if (role != Role.PARAMETER) {
              return;
            }
            for (int i = 0; weighing.gain() != 1 && i < length; i++) {
              into[i] *= weighing.gain();
            }
            if (intoVector != null) {
              accumulate(intoVector, updates, at, length);
              intoVector.finish(added);
              for (int i = 0; i < length; i++) {
                double vector = weighing.kept() * state[0][i] + added[i];
                state[0][i] = (float) vector;
                into[i] += weighing.fromVector() * vector;
              }
            }
          },
          most,
          output,
          step);
      return updates.counts(rule.counted());
    }
  }

  /** The share of each update in a mean without bounds. */
  private double[] shares(UpdateTiles updates) {
    boolean alike = aggregator instanceof UnweightedMean;
    double total = alike ? updates.count() : (double) updates.totalWeight();
    double[] shares = new double[updates.count()];
    Arrays.setAll(shares, i -> (alike ? 1 : updates.weight(i)) / total);
    return shares;
  }

  /** An {@link Aggregate} that may move the same tile of the state on. */
  private interface Tiles {
    void read(Role role, long at, int length, double[] into, float[][] state) throws IOException;
  }

  /** The one update that a round's updates become. */
  @FunctionalInterface
  public interface Aggregate {
    /** Gives some of its values; they are asked for in order. */
    void read(long at, int length, double[] into) throws IOException;
  }

  /** As {@link #fold}, for an aggregate that no rule computes: a masked sum. */
  public void apply(Path baseModel, Aggregate source, Path output, ServerStep step)
      throws IOException {
    apply(
        baseModel,
        (role, at, length, into, state) -> source.read(at, length, into),
        tileValues,
        output,
        step);
  }

  private void apply(Path baseModel, Tiles source, int most, Path output, ServerStep step)
      throws IOException {
    try (FloatFile model = FloatFile.open(baseModel);
        FloatFile before = stateBefore(step);
        FloatFile after =
            step.stateAfter().isPresent() ? FloatFile.create(step.stateAfter().get()) : null;
        FloatFile out = FloatFile.create(output)) {
      float[][] state =
          new float[ServerStep.stateVectors(step.optimizer(), step.algorithm())][most];
      modelChecksum = 0;
      stateChecksum = 0;
      long updateAt = 0; // values of the update before this tensor: frozen ones are not in it
      for (int i = 0; i < layout.tensors().size(); ) {
        boolean trainable = layout.tensors().get(i).trainable();
        Role role = layout.tensors().get(i).role();
        long start = layout.tensors().get(i).offset();
        long end = start;
        for (; i < layout.tensors().size(); i++) { // neighbours of a kind share their tiles
          TensorSpec tensor = layout.tensors().get(i);
          if (tensor.trainable() != trainable || tensor.role() != role) {
            break;
          }
          end = tensor.end();
        }
        for (long at = start; at < end; at += most) {
          int length = (int) Math.min(most, end - at);
          model.read(at, base, 0, length);
          if (trainable) {
            long updateTile = updateAt + at - start;
            readState(step, before, updateTile, length, state);
            source.read(role, updateTile, length, aggregate, state);
            if (role == Role.PARAMETER) {
              step.optimizer().step(base, aggregate, state, length, step.learningRate(), result);
            } else {
              average(role, length);
            }
            for (int vector = 0; vector < state.length; vector++) {
              stateChecksum +=
                  write(after, stateAt(step, vector, updateTile), state[vector], length);
            }
          }
          modelChecksum += write(out, at, trainable ? result : base, length);
          if (step.algorithm().needs(Algorithm.Need.SENT_VECTOR)) {
            stateChecksum += write(after, at, trainable ? result : base, length);
          }
        }
        updateAt += trainable ? end - start : 0;
      }
    }
  }

  /**
   * A stale or compressed update can take more from a variance than it has: then the value stays.
   * At 0, batch norm would divide by almost nothing.
   */
  private void average(Role role, int length) {
    for (int i = 0; i < length; i++) {
      float mean = (float) (base[i] + aggregate[i]);
      result[i] = role == Role.VARIANCE && mean < 0 ? base[i] : mean;
    }
  }

  /** Writes a tile, and returns its checksum. */
  private static long write(FloatFile file, long at, float[] tile, int length) throws IOException {
    file.write(at, tile, 0, length);
    return FloatFile.checksum(at, tile, 0, length);
  }

  /** The {@link FloatFile#checksum} of the last model that was written. */
  public long modelChecksum() {
    return modelChecksum;
  }

  /** The same of the optimizer's state after it. */
  public long stateChecksum() {
    return stateChecksum;
  }

  private void accumulate(TileFold tiles, UpdateTiles updates, long at, int length)
      throws IOException {
    tiles.begin(length);
    for (int i = 0; i < updates.count(); i++) {
      if (tiles.needs(i)) {
        updates.read(i, at, length, delta);
        tiles.accumulate(i, delta);
      }
    }
  }

  /** Opens the state that the round before left; null if there is none. */
  private FloatFile stateBefore(ServerStep step) throws IOException {
    if (step.stateBefore().isEmpty()) {
      return null;
    }
    FloatFile opened = FloatFile.open(step.stateBefore().get());
    int vectors = ServerStep.stateVectors(step.optimizer(), step.algorithm());
    long expected = stateAt(step, vectors, 0) * Float.BYTES;
    long actual = opened.sizeBytes();
    if (actual < expected) { // the state of a head's solver may follow

      opened.close();
      throw new IOException(
          "%s has %s bytes but %s state vectors of %s values need %s"
              .formatted(
                  step.stateBefore().get(), actual, vectors, layout.trainableCount(), expected));
    }
    return opened;
  }

  /** Reads a tile of each state vector, or fills it with its initial value. */
  private void readState(ServerStep step, FloatFile before, long at, int length, float[][] state)
      throws IOException {
    for (int vector = 0; vector < state.length; vector++) {
      if (before == null) {
        Arrays.fill(state[vector], 0, length, step.optimizer().initialState(vector));
      } else {
        before.read(stateAt(step, vector, at), state[vector], 0, length);
      }
    }
  }

  /** The place of a value in a file of state vectors, one after the other. */
  private long stateAt(ServerStep step, int vector, long at) {
    long first = step.algorithm().needs(Algorithm.Need.SENT_VECTOR) ? layout.parameterCount() : 0;
    return first + (long) vector * layout.trainableCount() + at;
  }
}
