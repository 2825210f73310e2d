package io.tributary.training.samediff;

import io.tributary.common.model.ImageSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.bytedeco.javacpp.FloatPointer;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.linalg.api.concurrency.AffinityManager.Location;
import org.nd4j.linalg.api.ndarray.INDArray;
import org.nd4j.linalg.factory.Nd4j;

/**
 * A convolution or a large product by the maths library, for a network whose rows and parameters
 * are Java arrays. Confined to one thread.
 */
public final class NativeLayer implements AutoCloseable {
  private final List<INDArray> arrays = new ArrayList<>();
  private final NativeCall forward;
  private final NativeCall backward;
  private final NativeCall backwardToInputs; // null where one call does both
  private final INDArray x;
  private final INDArray w;
  private final INDArray y; // then the gradient by it
  private final INDArray dx;
  private final INDArray dw;

  /** y = x · W. */
  public NativeLayer(int batch, int inputs, int outputs) {
    forward = NativeCall.matrixProduct(false, false);
    backward = NativeCall.matrixProduct(true, false);
    backwardToInputs = NativeCall.matrixProduct(false, true);
    x = array(batch, inputs);
    w = array(inputs, outputs);
    y = array(batch, outputs);
    dx = array(x.shape());
    dw = array(w.shape());
  }

  /** A convolution that keeps width and height. */
  public NativeLayer(int batch, ImageSize picture, int side, int channels) {
    // Kernel, strides, padding, dilation; "same"; channels last; weights as height, width, in, out.
    long[] how = {side, side, 1, 1, 0, 0, 1, 1, 1, 1, 0};
    forward = new NativeCall("conv2d", how);
    backward = new NativeCall("conv2d_bp", how);
    backwardToInputs = null;
    x = array(batch, picture.height(), picture.width(), picture.channels());
    w = array(side, side, picture.channels(), channels);
    y = array(batch, picture.height(), picture.width(), channels);
    dx = array(x.shape());
    dw = array(w.shape());
  }

  private INDArray array(long... shape) {
    arrays.add(Nd4j.zeros(DataType.FLOAT, shape));
    return arrays.get(arrays.size() - 1);
  }

  /** How many it has. */
  public int weights() {
    return (int) w.length();
  }

  /** Takes the weights from a place of the flat parameters. */
  public void load(float[] parameters, int first) {
    host(w).put(parameters, first, weights());
  }

  /** Computes all rows of the batch. */
  public void forward(float[][] inputs, float[][] outputs) {
    put(inputs, x);
    forward.run(y, x, w);
    get(y, outputs);
  }

  /** The gradients of the last forward pass; that by the inputs unless null is given for it. */
  public void backward(float[][] byOutputs, float[][] byInputs, float[] gradient, int first) {
    put(byOutputs, y);
    if (backwardToInputs == null) {
      backward.run(List.of(dx, dw), x, w, y);
    } else {
      backward.run(dw, x, y);
      if (byInputs != null) {
        backwardToInputs.run(dx, y, w);
      }
    }
    host(dw).get(gradient, first, weights());
    if (byInputs != null) {
      get(dx, byInputs);
    }
  }

  private static void put(float[][] rows, INDArray array) {
    FloatPointer into = host(array);
    long width = array.length() / rows.length;
    for (int r = 0; r < rows.length; r++) {
      into.position(r * width).put(rows[r], 0, (int) width);
    }
  }

  private static void get(INDArray array, float[][] rows) {
    FloatPointer from = host(array);
    for (int r = 0; r < rows.length; r++) {
      from.position((long) r * rows[r].length).get(rows[r]);
    }
  }

  /** With a GPU, the host's copy is made the valid one. */
  private static FloatPointer host(INDArray array) {
    Nd4j.getExecutioner().commit();
    Nd4j.getAffinityManager().ensureLocation(array, Location.HOST);
    Nd4j.getAffinityManager().tagLocation(array, Location.HOST);
    return new FloatPointer(array.data().pointer()).position(0);
  }

  @Override
  public void close() {
    Stream.of(forward, backward, backwardToInputs)
        .filter(Objects::nonNull)
        .forEach(NativeCall::close);
    arrays.forEach(INDArray::close);
  }
}
