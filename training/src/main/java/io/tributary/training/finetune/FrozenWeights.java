package io.tributary.training.finetune;

import io.tributary.common.model.TransformerConfig;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.pretrained.Checkpoint;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * A base model's tensors as float32, once in a process however many engines use them. The last one
 * to close frees them.
 */
final class FrozenWeights implements AutoCloseable {
  /** Stored rows that are read, and transposed, at once. */
  private static final int BLOCK = 64;

  private static final Map<String, FrozenWeights> LOADED =
      new HashMap<>(); // guarded by itself, as users is

  private final String digest;
  private final Map<String, Matrix> tensors = new ConcurrentHashMap<>();
  private int users;

  private FrozenWeights(String digest) {
    this.digest = digest;
  }

  /** Those that a model needs; what another engine has loaded is not read again. */
  static FrozenWeights of(TransformerConfig model) {
    synchronized (LOADED) {
      FrozenWeights weights = LOADED.computeIfAbsent(model.base().digest(), FrozenWeights::new);
      weights.users++;
      try (Checkpoint checkpoint = Checkpoint.of(model.base())) {
        weights.load(checkpoint, checkpoint.whole(model));
        return weights;
      } catch (RuntimeException | Error e) {
        weights.close();
        throw e;
      }
    }
  }

  private void load(Checkpoint checkpoint, TransformerConfig whole) {
    Map<String, List<Checkpoint.Part>> parts =
        checkpoint.parts(whole).stream().collect(Collectors.groupingBy(Checkpoint.Part::ours));
    for (TensorSpec tensor : whole.wholeLayout().tensors()) {
      if (whole.isInBase(tensor.name()) && !tensors.containsKey(tensor.name())) {
        Matrix matrix = Matrix.allocate(tensor);
        for (Checkpoint.Part part : parts.get(tensor.name())) {
          Matrix into = matrix.columns(part.firstColumn(), part.columns());
          switch (part.form()) {
            case PLAIN -> read(checkpoint, part.theirs(), into);
            case TRANSPOSED -> readTransposed(checkpoint, part.theirs(), into);
            case ADDED_ROW -> {
              Matrix first = Matrix.allocate(1, into.columns);
              read(checkpoint, part.theirs(), first);
              into.add(first);
              first.free();
            }
          }
        }
        tensors.put(tensor.name(), matrix);
      }
    }
  }

  private static void read(Checkpoint checkpoint, String name, Matrix into) {
    float[] block = new float[Math.min(BLOCK, into.rows) * into.columns];
    for (int first = 0; first < into.rows; first += BLOCK) {
      int count = Math.min(BLOCK, into.rows - first);
      checkpoint.read(name, (long) first * into.columns, block, count * into.columns);
      for (int row = 0; row < count; row++) {
        into.put(first + row, block, row * into.columns);
      }
    }
  }

  private static void readTransposed(Checkpoint checkpoint, String name, Matrix into) {
    float[] block = new float[BLOCK * into.rows];
    for (int first = 0; first < into.columns; first += BLOCK) {
      Matrix stripe = into.columns(first, Math.min(BLOCK, into.columns - first));
      checkpoint.read(name, (long) first * into.rows, block, stripe.columns * into.rows);
      transpose(block, stripe);
    }
  }

  private static void transpose(float[] block, Matrix stripe) {
    float[] values = new float[stripe.columns];
    for (int row = 0; row < stripe.rows; row++) {
      for (int i = 0; i < values.length; i++) {
        values[i] = block[i * stripe.rows + row];
      }
      stripe.put(row, values);
    }
  }

  /** Never to be changed. */
  Matrix get(String name) {
    return tensors.get(name);
  }

  @Override
  public void close() {
    synchronized (LOADED) {
      if (--users == 0) {
        LOADED.remove(digest);
        tensors.values().forEach(Matrix::free);
        tensors.clear();
      }
    }
  }
}
