package io.tributary.training.finetune;

import io.tributary.common.model.ModelTensors;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.backend.Backend;
import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.Weight;
import io.tributary.training.pretrained.checkpoint.Checkpoint;
import io.tributary.training.pretrained.checkpoint.Checkpoint.Form;
import io.tributary.training.pretrained.checkpoint.Checkpoint.Part;
import java.util.List;

/**
 * Reads a base model's tensors into a back end, a block at a time. One of ours may have several
 * parts in the checkpoint, as qkv has the queries, the keys and the values.
 */
final class TensorReader {
  /** Stored rows that are read, and transposed, at once. */
  private static final int BLOCK = 64;

  private final Checkpoint checkpoint;
  private final Backend backend;

  TensorReader(Checkpoint checkpoint, Backend backend) {
    this.checkpoint = checkpoint;
    this.backend = backend;
  }

  /**
   * Reads one. A frozen linear layer's matrix lies as the back end wants it.
   *
   * @param trained whether a change is added to it, so that it must lie as in our layout
   */
  Weight read(TensorSpec tensor, List<Part> parts, boolean trained) {
    boolean bfloat16 =
        parts.stream()
            .allMatch(
                part -> part.form() != Form.ADDED_ROW && checkpoint.isBfloat16(part.theirs()));
    boolean storedTransposed = parts.stream().allMatch(part -> part.form() == Form.TRANSPOSED);
    boolean isMatrix = parts.size() == 1 && tensor.name().endsWith(ModelTensors.weight(""));
    boolean transposed = !trained && backend.transposesFrozen() && (storedTransposed || isMatrix);
    int columns = tensor.shape().get(tensor.shape().size() - 1);
    int rows = tensor.size() / columns;
    Tensor value =
        trained
            ? backend.allocate(rows, columns, bfloat16)
            : backend.allocateFrozen(
                transposed ? columns : rows, transposed ? rows : columns, bfloat16);
    try {
      for (Part part : parts) {
        Tensor into =
            transposed
                ? value.rows(part.firstColumn(), part.columns())
                : value.columns(part.firstColumn(), part.columns());
        if (part.form() == Form.ADDED_ROW) {
          addFirstRow(part.theirs(), into);
        } else if ((part.form() == Form.TRANSPOSED) == transposed) {
          readAsStored(part.theirs(), into);
        } else {
          readTransposed(part.theirs(), into);
        }
      }
      return new Weight(trained ? value : backend.finishFrozen(value), null, transposed);
    } catch (RuntimeException | Error e) {
      value.free();
      throw e;
    }
  }

  /** Reads a gain that is stored less 1. The sum needs float32. */
  Weight readPlusOne(Part part) {
    float[] gains = new float[part.columns()];
    checkpoint.read(part.theirs(), 0, gains, gains.length);
    for (int i = 0; i < gains.length; i++) {
      gains[i] += 1;
    }
    Tensor value = backend.allocate(1, gains.length, false);
    backend.write(gains, value);
    return new Weight(value, null, false);
  }

  private void addFirstRow(String name, Tensor sum) {
    Tensor first = backend.scratch("added-row", 1, sum.columns());
    readAsStored(name, first);
    backend.add(first, sum);
  }

  private void readAsStored(String name, Tensor into) {
    float[] block = new float[Math.min(BLOCK, into.rows()) * into.columns()];
    for (int first = 0; first < into.rows(); first += BLOCK) {
      int count = Math.min(BLOCK, into.rows() - first);
      checkpoint.read(name, (long) first * into.columns(), block, count * into.columns());
      backend.write(block, into.rows(first, count));
    }
  }

  private void readTransposed(String name, Tensor into) {
    int rows = into.rows();
    float[] stored = new float[Math.min(BLOCK, into.columns()) * rows];
    float[] block = new float[stored.length];
    for (int first = 0; first < into.columns(); first += BLOCK) {
      int count = Math.min(BLOCK, into.columns() - first);
      checkpoint.read(name, (long) first * rows, stored, count * rows);
      transpose(stored, count, rows, block);
      backend.write(block, into.columns(first, count));
    }
  }

  /** In bands, because rows that lie a power of two apart push each other out of the cache. */
  private static void transpose(float[] from, int rows, int columns, float[] into) {
    for (int left = 0; left < columns; left += BLOCK) {
      int end = Math.min(columns, left + BLOCK);
      for (int row = 0; row < rows; row++) {
        for (int column = left; column < end; column++) {
          into[column * rows + row] = from[row * columns + column];
        }
      }
    }
  }
}
