package io.tributary.common.algorithm;

import io.tributary.common.wire.Digest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ObjIntConsumer;

/**
 * The updates of one fold, open for reading, in their canonical order: by digest, then weight.
 * Whoever adds or breaks ties in this order cannot depend on which update arrived first.
 *
 * <p>A bounded number of them is open for the whole fold, any others for one read at a time.
 */
public final class UpdateTiles implements AutoCloseable {
  /** Updates that are held open at once. */
  static final int MAX_OPEN_UPDATES = 256;

  private final List<FoldInput> inputs;
  private final long valueCount;
  private final UpdateEncoding encoding;
  private final ByteBuffer bytes;
  private final List<UpdateReader> open = new ArrayList<>();
  private final Map<Digest, Double> knownNorms;
  private final RemoteMean remote; // null if the values are here
  private double[] measured; // the norms, once they are known
  private double[] factors; // null for all 1

  private UpdateTiles(List<FoldInput> inputs, Map<Digest, Double> knownNorms, RemoteMean remote) {
    this.inputs = inputs.stream().sorted(FoldInput.CANONICAL).toList();
    this.remote = remote;
    this.knownNorms = knownNorms;
    this.valueCount = 0;
    this.encoding = null;
    this.bytes = null;
  }

  /** Adds updates where they are kept. */
  @FunctionalInterface
  public interface RemoteMean {
    /** Their mean, with the bits that a fold finds. */
    double[] of(List<FoldInput> inputs, Counted[] counted) throws IOException;
  }

  /** The same for a {@link CheckedMean} too. */
  public static FoldCounts countsByNorms(
      Aggregator mean,
      FixedPoint format,
      List<FoldInput> inputs,
      Map<Digest, Double> norms,
      RemoteMean remote)
      throws IOException {
    UpdateTiles updates = new UpdateTiles(inputs, norms, remote);
    return updates.counts(mean.init(new Aggregator.Spec(format, updates, 1)).counted());
  }

  /** An update's L2 norm, with the bits that a fold finds. */
  public static double norm(float[] update) {
    return Math.sqrt(plusSquares(0, update, update.length));
  }

  private static double plusSquares(double before, float[] values, int length) {
    double squares = before;
    for (int from = 0; from < length; from += Blocks.VALUES) {
      squares += Blocks.squares(values, from, Math.min(length, from + Blocks.VALUES));
    }
    return squares;
  }

  /**
   * Opens updates.
   *
   * @param inputs in any order
   * @param valueCount of each update
   * @param bytes direct memory that every read may overwrite
   */
  UpdateTiles(List<FoldInput> inputs, long valueCount, UpdateEncoding encoding, ByteBuffer bytes)
      throws IOException {
    this.inputs = inputs.stream().sorted(FoldInput.CANONICAL).toList();
    this.valueCount = valueCount;
    this.knownNorms = Map.of();
    this.remote = null;
    this.encoding = encoding;
    this.bytes = bytes.duplicate().order(ByteOrder.LITTLE_ENDIAN);
    try {
      for (FoldInput input : this.inputs.subList(0, Math.min(count(), MAX_OPEN_UPDATES))) {
        open.add(input.update().open());
      }
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  /** How many; at least one. */
  public int count() {
    return inputs.size();
  }

  /** Weight of an update, at least 1. */
  public long weight(int update) {
    return inputs.get(update).weight();
  }

  /** Sum of the weights. */
  public long totalWeight() {
    return inputs.stream().mapToLong(FoldInput::weight).reduce(0, Math::addExact);
  }

  /** For how much each counted, by digest. */
  FoldCounts counts(Counted[] counted) {
    long mostWeight = 1;
    Map<Digest, Double> factors = new HashMap<>();
    for (int i = 0; i < counted.length; i++) {
      mostWeight = Math.max(mostWeight, counted[i].weight());
      factors.put(inputs.get(i).digest(), counted[i].factor());
    }
    return new FoldCounts(mostWeight, factors);
  }

  /** Values of each update. */
  public long valueCount() {
    return valueCount;
  }

  /**
   * Reads values {@code [at .. at + length)} of an update.
   *
   * @param into gets them from index 0
   * @throws IOException when the update ends before, or cannot be read
   */
  public void read(int update, long at, int length, float[] into) throws IOException {
    with(update, reader -> encoding.read(reader, valueCount, at, length, into, bytes));
    if (factors != null && factors[update] != 1) {
      double factor = factors[update];
      for (int i = 0; i < length; i++) {
        into[i] = (float) (into[i] * factor);
      }
    }
  }

  /** From now on each update is read times its factor; null for all 1. */
  void scaleBy(double[] each) {
    factors = each;
    measured = null;
  }

  /** The number behind the values of each update: see {@link Algorithm#note}. */
  double[] notes() throws IOException {
    double[] notes = new double[count()];
    for (int i = 0; i < notes.length; i++) {
      with(
          i,
          reader ->
              reader.read(
                  encoding.byteCount(valueCount), bytes.clear().limit(Algorithm.NOTE_BYTES)));
      notes[i] = bytes.getDouble(0);
    }
    return notes;
  }

  /** The L2 norm of each update, from one pass over them. */
  double[] norms() throws IOException {
    if (!knownNorms.isEmpty()) {
      return inputs.stream().mapToDouble(input -> knownNorms.get(input.digest())).toArray();
    }
    if (measured != null) {
      return measured.clone();
    }
    double[] norms = new double[count()];
    float[] tile = new float[Blocks.passValues(Aggregator.TILE_VALUES)];
    for (int i = 0; i < norms.length; i++) {
      double squares = 0;
      for (long at = 0; at < valueCount; at += tile.length) {
        int length = (int) Math.min(tile.length, valueCount - at);
        read(i, at, length, tile);
        squares = plusSquares(squares, tile, length);
      }
      norms[i] = Math.sqrt(squares);
    }
    measured = norms.clone();
    return norms;
  }

  /** Gives several means of the updates side by side, tile by tile, from one pass over them. */
  void means(Aggregator.Spec spec, List<Counted[]> counts, ObjIntConsumer<double[][]> tiles)
      throws IOException {
    double[][] means = new double[counts.size()][spec.tileValues()];
    if (remote != null) {
      for (int mean = 0; mean < means.length; mean++) {
        means[mean] = remote.of(inputs, counts.get(mean));
      }
      tiles.accept(means, means[0].length);
      return;
    }
    List<Aggregator.TileFold> folds =
        counts.stream().map(counted -> WeightedMean.fold(spec, counted)).toList();
    float[] tile = new float[spec.tileValues()];
    for (long at = 0; at < valueCount; at += tile.length) {
      int length = (int) Math.min(tile.length, valueCount - at);
      folds.forEach(fold -> fold.begin(length));
      for (int i = 0; i < count(); i++) {
        read(i, at, length, tile);
        for (Aggregator.TileFold fold : folds) {
          fold.accumulate(i, tile);
        }
      }
      for (int mean = 0; mean < means.length; mean++) {
        folds.get(mean).finish(means[mean]);
      }
      tiles.accept(means, length);
    }
  }

  private interface Reading {
    void of(UpdateReader reader) throws IOException;
  }

  private void with(int update, Reading reading) throws IOException {
    if (update < open.size()) {
      reading.of(open.get(update));
      return;
    }
    try (UpdateReader reader = inputs.get(update).update().open()) {
      reading.of(reader);
    }
  }

  @Override
  public void close() throws IOException {
    IOException failure = null;
    for (UpdateReader reader : open) {
      try {
        reader.close();
      } catch (IOException e) {
        if (failure == null) {
          failure = e;
        } else {
          failure.addSuppressed(e);
        }
      }
    }
    open.clear();
    if (failure != null) {
      throw failure;
    }
  }
}
