package io.tributary.training.backend.nd4j;

import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.backend.Parameters;
import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.Weight;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The trained tensors as views of one flat array, and their gradients of another. So a step has one
 * upload of parameters and one download of the gradient, however many layers there are.
 */
final class Nd4jParameters implements Parameters {
  private static final float[] NONE = {};

  /** A tensor whose value is that of the base plus a trained change. */
  private record Sum(Nd4jTensor base, Nd4jTensor change, Nd4jTensor value) {}

  private final Buffers buffers = new Buffers();
  private final Transfers transfers;
  private final Ops ops;
  private final int count;
  private final boolean trains;
  private final List<Sum> sums = new ArrayList<>();
  private float[] callersGradient = NONE;

  Nd4jParameters(Transfers transfers, Ops ops, int count, boolean trains) {
    this.transfers = transfers;
    this.ops = ops;
    this.count = count;
    this.trains = trains;
  }

  @Override
  public Weight declare(TensorSpec tensor, @Nullable Tensor base) {
    Nd4jTensor value = within(values(), tensor);
    if (base != null) {
      // A job may train fewer positions than the base has.
      Nd4jTensor rows = Nd4jTensor.array(base.rows(0, (int) value.size(0)));
      Sum sum = new Sum(rows, value, buffers.take("sum." + tensor.name(), value.shape()));
      sums.add(sum);
      value = sum.value;
    }
    return new Weight(value, trains ? within(gradient(), tensor) : null, false);
  }

  private static Nd4jTensor within(Nd4jTensor flat, TensorSpec tensor) {
    int columns = tensor.shape().get(tensor.shape().size() - 1);
    return flat.slice(0, tensor.offset(), tensor.size()).reshape(tensor.size() / columns, columns);
  }

  private Nd4jTensor values() {
    return buffers.take("values", count);
  }

  private Nd4jTensor gradient() {
    return buffers.take("gradient", count);
  }

  @Override
  public void load(float[] values) {
    transfers.upload(values, values());
    for (Sum sum : sums) {
      ops.copy(sum.base, sum.value);
      ops.add(sum.value, sum.change, sum.value);
    }
  }

  @Override
  public void startGradient(float[] vector) {
    callersGradient = vector;
    ops.fill(0, gradient());
  }

  @Override
  public void finishGradient() {
    transfers.download(gradient(), callersGradient);
  }

  @Override
  public void release() {
    callersGradient = NONE;
  }

  void free() {
    buffers.free();
  }
}
