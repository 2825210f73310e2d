package io.tributary.training.backend.nd4j;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bytedeco.javacpp.BooleanPointer;
import org.bytedeco.javacpp.LongPointer;
import org.bytedeco.javacpp.Pointer;
import org.bytedeco.javacpp.PointerPointer;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.linalg.api.ops.DynamicCustomOp;
import org.nd4j.nativeblas.NativeOps;
import org.nd4j.nativeblas.OpaqueContext;
import org.nd4j.nativeblas.OpaqueDataBuffer;

/**
 * Calls ND4J's operations through its C interface. {@code lab/cuda/operations.tsv} lists them with
 * their types, and a script looks each one up in the CUDA library.
 */
final class Kernels {
  /** ND4J numbers its element-wise operations within these families. */
  private enum Family {
    ANY,
    SAME,
    FLOAT,
    STRICT,
    PAIRWISE,
    SCALAR
  }

  /** An element-wise operation, with its number in ND4J's {@code legacy_ops.h}. */
  enum Function {
    CONVERT(Family.ANY, 0),
    SIGN(Family.SAME, 1),
    RSQRT(Family.FLOAT, 3),
    EXP(Family.STRICT, 23),
    LOG(Family.STRICT, 24),
    SIGMOID(Family.STRICT, 26),
    SOFTPLUS(Family.STRICT, 28),
    TANH(Family.STRICT, 29),
    ERF(Family.STRICT, 45),
    ADD(Family.PAIRWISE, 0),
    DIVIDE(Family.PAIRWISE, 2),
    MULTIPLY(Family.PAIRWISE, 3),
    SUBTRACT(Family.PAIRWISE, 6),
    ADD_SCALAR(Family.SCALAR, 0),
    MULTIPLY_BY_SCALAR(Family.SCALAR, 2),
    SUBTRACT_FROM_SCALAR(Family.SCALAR, 5),
    MAX_WITH_SCALAR(Family.SCALAR, 6);

    private final Family family;
    private final int number;

    Function(Family family, int number) {
      this.family = family;
      this.number = number;
    }
  }

  private record Signature(String name, DataType input, DataType output) {}

  private record Argument(OpaqueDataBuffer values, LongPointer shape) implements AutoCloseable {
    @Override
    public void close() {
      Natives.OPS.deleteDataBuffer(values);
    }
  }

  private static final int MAX_SHAPE_INFO = 12;

  private final Device device;
  private final NativeOps natives = Natives.OPS;
  private final List<LongPointer> shapes =
      Stream.generate(() -> new LongPointer(MAX_SHAPE_INFO)).limit(3).toList();
  private final Map<String, Long> hashes = new HashMap<>();
  private final Map<Signature, Long> counts = new HashMap<>();

  Kernels(Device device) {
    this.device = device;
  }

  /** Each operation that was called, with the types of its input and its output. */
  Set<String> called() {
    return counts.keySet().stream()
        .map(each -> each.name + "\t" + each.input + "," + each.output)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Calls so far. */
  long count() {
    return counts.values().stream().mapToLong(Long::longValue).sum();
  }

  /**
   * A function of one value ignores the second operand. ND4J copies the shapes to the device
   * itself.
   */
  void elementwise(Function function, Nd4jTensor first, Nd4jTensor second, Nd4jTensor result) {
    PointerPointer<?> context = device.launchContext();
    int number = function.number;
    try (Argument x = argument(0, first);
        Argument y = argument(1, second);
        Argument z = argument(2, result)) {
      switch (function.family) {
        case ANY ->
            natives.execTransformAny(
                context, number, x.values, x.shape, null, z.values, z.shape, null, null);
        case SAME ->
            natives.execTransformSame(
                context, number, x.values, x.shape, null, z.values, z.shape, null, null);
        case FLOAT ->
            natives.execTransformFloat(
                context, number, x.values, x.shape, null, z.values, z.shape, null, null);
        case STRICT ->
            natives.execTransformStrict(
                context, number, x.values, x.shape, null, z.values, z.shape, null, null);
        case PAIRWISE ->
            natives.execPairwiseTransform(
                context, number, x.values, x.shape, null, y.values, y.shape, null, z.values,
                z.shape, null, null);
        case SCALAR ->
            natives.execScalar(
                context, number, x.values, x.shape, null, z.values, z.shape, null, y.values,
                y.shape, null, null);
      }
    }
    finished(function.name(), first, result);
  }

  /** Runs a named operation along the second axis of a matrix. A reduction keeps that axis. */
  void alongRows(String name, Nd4jTensor input, Nd4jTensor result) {
    PointerPointer<?> launch = device.launchContext();
    long hash = hashes.computeIfAbsent(name, any -> DynamicCustomOp.builder(name).build().opHash());
    OpaqueContext context = natives.createGraphContext(1);
    try (Argument x = argument(0, input);
        Argument z = argument(1, result);
        LongPointer axis = new LongPointer(new long[] {1});
        BooleanPointer keepsAxis = new BooleanPointer(true)) {
      natives.setGraphContextInputBuffer(context, 0, x.values, x.shape, null);
      natives.setGraphContextOutputBuffer(context, 0, z.values, z.shape, null);
      natives.setGraphContextIArguments(context, axis, 1);
      natives.setGraphContextBArguments(context, keepsAxis, 1);
      int status = natives.execCustomOp2(launch, hash, context);
      finished(name, input, result);
      if (status != 0) {
        throw new IllegalStateException("ND4J's " + name + " failed with the status " + status);
      }
    } catch (RuntimeException e) {
      throw Natives.translated(e);
    } finally {
      natives.deleteGraphContext(context);
    }
  }

  /** Copies rows between two tensors of one type. */
  void move(RowMoves moves, Nd4jTensor from, Nd4jTensor into) {
    Objects.checkFromIndexSize(0, moves.from().extent(), from.extent());
    Objects.checkFromIndexSize(0, moves.into().extent(), into.extent());
    try (Argument x = argument(0, from);
        Argument z = argument(1, into)) {
      natives.pullRows(
          device.launchContext(),
          x.values,
          x.shape,
          null,
          z.values,
          z.shape,
          null,
          moves.order().length(),
          table(moves.order()),
          table(moves.from().shapeInfo()),
          table(moves.from().starts()),
          table(moves.into().shapeInfo()),
          table(moves.into().starts()));
    }
    finished("pullRows", from, into);
  }

  private static LongPointer table(Nd4jTensor integers) {
    return new LongPointer(integers.pointer());
  }

  private Argument argument(int position, Nd4jTensor tensor) {
    return new Argument(tensor.handle(), shapes.get(position).put(tensor.shapeInfo()));
  }

  private void finished(String name, Nd4jTensor input, Nd4jTensor output) {
    Natives.check();
    counts.merge(new Signature(name, input.dataType(), output.dataType()), 1L, Long::sum);
  }

  void close() {
    shapes.forEach(Pointer::close);
  }
}
