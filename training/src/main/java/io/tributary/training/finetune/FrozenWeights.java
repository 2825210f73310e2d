package io.tributary.training.finetune;

import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.finetune.Workspace.Weight;
import io.tributary.training.pretrained.Checkpoint;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * A base model's tensors, once in a process however many engines use them. The last one to close
 * frees them.
 */
final class FrozenWeights implements AutoCloseable {
  /** Stored rows that are read, and transposed, at once. */
  private static final int BLOCK = 64;

  private static final Map<String, FrozenWeights> LOADED =
      new HashMap<>(); // guarded by itself, as users is

  private final String digest;
  private final Map<Key, Weight> tensors = new ConcurrentHashMap<>();
  private int users;

  /**
   * A tensor is kept in the form that its user needs.
   *
   * @param trained whether a change is added to it, so that it must lie as in our layout
   */
  private record Key(String name, boolean trained) {}

  private FrozenWeights(String digest) {
    this.digest = digest;
  }

  /** Those that a model needs; what another engine has loaded is not read again. */
  static FrozenWeights of(TransformerConfig model) {
    synchronized (LOADED) {
      FrozenWeights weights = LOADED.computeIfAbsent(model.base().digest(), FrozenWeights::new);
      weights.users++;
      try (Checkpoint checkpoint = Checkpoint.of(model.base())) {
        weights.load(checkpoint, checkpoint.whole(model), model.layout());
        return weights;
      } catch (RuntimeException | Error e) {
        weights.close();
        throw e;
      }
    }
  }

  private void load(Checkpoint checkpoint, TransformerConfig whole, Layout trained) {
    Map<String, List<Checkpoint.Part>> parts =
        checkpoint.parts(whole).stream().collect(Collectors.groupingBy(Checkpoint.Part::ours));
    for (TensorSpec tensor : whole.wholeLayout().tensors()) {
      Key key = new Key(tensor.name(), trained.find(tensor.name()).isPresent());
      if (whole.isInBase(tensor.name()) && !tensors.containsKey(key)) {
        tensors.put(key, load(checkpoint, tensor, parts.get(tensor.name()), key));
      }
    }
  }

  private static Weight load(
      Checkpoint checkpoint, TensorSpec tensor, List<Checkpoint.Part> parts, Key key) {
    boolean bfloat16 =
        Processor.usesKernels()
            && parts.stream()
                .allMatch(
                    part ->
                        part.form() != Checkpoint.Form.ADDED_ROW
                            && checkpoint.isBfloat16(part.theirs()));
    int columns = Matrix.width(tensor);
    int rows = tensor.size() / columns;
    if (!key.trained()
        && parts.stream().allMatch(part -> part.form() == Checkpoint.Form.TRANSPOSED)) {
      Matrix stored = Matrix.allocate(/* rows= */ columns, /* columns= */ rows, bfloat16);
      parts.forEach(
          part -> read(checkpoint, part.theirs(), stored.rows(part.firstColumn(), part.columns())));
      return new Weight(stored, null, true);
    }
    if (!key.trained()
        && parts.size() == 1
        && tensor.name().endsWith(ModelTensors.weight(""))) { // GPT-2's, for the sake of generation
      Matrix turned = Matrix.allocate(/* rows= */ columns, /* columns= */ rows, bfloat16);
      readTransposed(checkpoint, parts.get(0).theirs(), turned);
      return new Weight(turned, null, true);
    }
    Matrix matrix = Matrix.allocate(rows, columns, bfloat16);
    for (Checkpoint.Part part : parts) {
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
    return new Weight(matrix, null, false);
  }

  private static void read(Checkpoint checkpoint, String name, Matrix into) {
    float[] block = new float[Math.min(BLOCK, into.rows) * into.columns];
    for (int first = 0; first < into.rows; first += BLOCK) {
      int count = Math.min(BLOCK, into.rows - first);
      checkpoint.read(name, (long) first * into.columns, block, count * into.columns);
      into.rows(first, count).putAll(block);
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
  Weight get(TensorSpec tensor) {
    return tensors.get(new Key(tensor.name(), tensor.trainable()));
  }

  @Override
  public void close() {
    synchronized (LOADED) {
      if (--users == 0) {
        LOADED.remove(digest);
        tensors.values().forEach(weight -> weight.value().free());
        tensors.clear();
      }
    }
  }
}
