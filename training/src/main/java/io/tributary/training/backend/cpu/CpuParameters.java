package io.tributary.training.backend.cpu;

import io.tributary.common.model.ModelTensors;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.backend.Parameters;
import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.Weight;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.kernels.Panels;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Trained tensors that are read and written where the caller has them, in its flat vectors. A
 * base's matrix and its change are read from a copy of their sum.
 */
final class CpuParameters implements Parameters {
  private record Copy(Matrix from, Matrix into) {}

  private final Storage.Borrowed values = new Storage.Borrowed();
  private final Storage.Borrowed gradient = new Storage.Borrowed();
  private final List<Copy> copies = new ArrayList<>();
  private final boolean copied;
  private final boolean inPanels;
  private final boolean bfloat16;

  /**
   * None yet.
   *
   * @param copied true for generation, which copies the values once and has no gradient
   * @param inPanels whether generation has our own kernel
   * @param bfloat16 whether the layers round their matrices, which the copies then do once for all
   */
  CpuParameters(boolean copied, boolean inPanels, boolean bfloat16) {
    this.inPanels = inPanels;
    this.copied = copied;
    this.bfloat16 = bfloat16;
  }

  @Override
  public Weight declare(TensorSpec tensor, @Nullable Tensor base) {
    Matrix current =
        base == null ? Matrix.within(values, tensor) : ((Matrix) base).changedBy(values, tensor);
    if (!copied
        && base != null
        && current.rows > 1
        && tensor.name().endsWith(ModelTensors.weight(""))) {
      // Otherwise every matmul of both passes would add the change to the base anew.
      Matrix sum =
          bfloat16
              ? Matrix.allocate(current.rows, current.columns, true)
              : Matrix.packed(current.rows, current.columns, false);
      copies.add(new Copy(current, sum));
      return new Weight(sum, Matrix.within(gradient, tensor), false);
    }
    if (!copied) {
      return new Weight(current, Matrix.within(gradient, tensor), false);
    }
    // A tied head multiplies by the embedding's transpose.
    int transposed = tensor.name().equals(ModelTensors.TOKEN_EMBEDDING) ? current.columns : 0;
    Matrix own =
        inPanels && current.rows > 1
            ? Matrix.inPanels(current.rows, current.columns, transposed, Panels.Type.FLOAT32)
            : Matrix.allocate(current.rows, current.columns);
    copies.add(new Copy(current, own));
    return new Weight(own, null, false);
  }

  @Override
  public void load(float[] vector) {
    values.lend(vector);
    for (Copy copy : copies) {
      ComputeThreads.splitRows(
          copy.into.rows,
          copy.into.columns,
          (from, to) -> copy.into.rows(from, to - from).assign(copy.from.rows(from, to - from)));
    }
  }

  @Override
  public void startGradient(float[] vector) {
    ComputeThreads.splitValues(0, vector.length, (from, to) -> Arrays.fill(vector, from, to, 0));
    addGradientsTo(vector);
  }

  void addGradientsTo(float[] vector) {
    gradient.lend(vector);
  }

  @Override
  public void finishGradient() {
    // The layers have added to the caller's vector itself.
  }

  @Override
  public void release() {
    values.giveBack();
    gradient.giveBack();
  }

  void free() {
    copies.forEach(copy -> copy.into.free());
    copies.clear();
  }
}
