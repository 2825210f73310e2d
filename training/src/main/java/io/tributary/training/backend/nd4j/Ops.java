package io.tributary.training.backend.nd4j;

import io.tributary.training.backend.Transpose;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.linalg.api.ndarray.INDArray;
import org.nd4j.linalg.api.ops.DynamicCustomOp;
import org.nd4j.linalg.api.ops.Op;
import org.nd4j.linalg.api.ops.OpContext;
import org.nd4j.linalg.api.ops.impl.transforms.any.Assign;
import org.nd4j.linalg.api.ops.impl.transforms.floating.RSqrt;
import org.nd4j.linalg.api.ops.impl.transforms.same.Sign;
import org.nd4j.linalg.api.ops.impl.transforms.strict.Erf;
import org.nd4j.linalg.api.ops.impl.transforms.strict.Exp;
import org.nd4j.linalg.api.ops.impl.transforms.strict.Log;
import org.nd4j.linalg.api.ops.impl.transforms.strict.Sigmoid;
import org.nd4j.linalg.api.ops.impl.transforms.strict.SoftPlus;
import org.nd4j.linalg.api.ops.impl.transforms.strict.Tanh;
import org.nd4j.linalg.factory.Nd4j;

/**
 * Every ND4J operation that this back end calls. Each writes its last argument, which may also be
 * the first, and the arithmetic ones broadcast the second. {@code lab/cuda/operations.tsv} lists
 * them with their types, and a script looks each one up in the CUDA library.
 */
final class Ops {
  /** Functions of each value. */
  enum Function {
    ERF(Erf::new),
    EXP(Exp::new),
    LOG(Log::new),
    RSQRT(RSqrt::new),
    SIGMOID(Sigmoid::new),
    SIGN(Sign::new),
    SOFTPLUS(SoftPlus::new),
    TANH(Tanh::new);

    @SuppressWarnings("ImmutableEnumChecker") // a constructor has no state
    private final BiFunction<INDArray, INDArray, Op> op;

    Function(BiFunction<INDArray, INDArray, Op> op) {
      this.op = op;
    }
  }

  /** An operation with its argument list, which {@code Nd4j.exec} would build for each call. */
  private record Call(DynamicCustomOp op, OpContext context) {}

  private record Signature(String name, List<DataType> types) {}

  private final Buffers buffers;
  private final Transfers transfers;
  private final Map<String, Call> calls = new HashMap<>();
  private final Map<Signature, Long> counts = new HashMap<>();
  private long knownOnes;

  Ops(Buffers buffers, Transfers transfers) {
    this.buffers = buffers;
    this.transfers = transfers;
  }

  /** Each operation that was called, with the types of its inputs and its output. */
  Set<String> called() {
    return counts.keySet().stream()
        .map(
            each ->
                each.types.stream()
                    .map(DataType::name)
                    .collect(Collectors.joining(",", each.name + "\t", "")))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Calls so far. */
  long count() {
    return counts.values().stream().mapToLong(Long::longValue).sum();
  }

  /** Copies between any strides, and between bfloat16 and float32. */
  void copy(INDArray from, INDArray into) {
    transform(new Assign(from, into), from, into);
  }

  void apply(Function function, INDArray x, INDArray result) {
    transform(function.op.apply(x, result), x, result);
  }

  void fill(double value, INDArray result) {
    run("assign", result, result, transfers.constant(value));
  }

  void add(INDArray a, INDArray b, INDArray result) {
    run("add", result, a, b);
  }

  void add(INDArray a, double b, INDArray result) {
    add(a, transfers.constant(b), result);
  }

  void subtract(INDArray a, INDArray b, INDArray result) {
    run("subtract", result, a, b);
  }

  void multiply(INDArray a, INDArray b, INDArray result) {
    run("multiply", result, a, b);
  }

  void multiply(INDArray a, double b, INDArray result) {
    multiply(a, transfers.constant(b), result);
  }

  void divide(INDArray a, INDArray b, INDArray result) {
    run("divide", result, a, b);
  }

  /** max(x, 0). */
  void relu(INDArray x, INDArray result) {
    run("maximum", result, x, transfers.constant(0));
  }

  /**
   * Writes or adds scale · a · b, of matrices or of equally many in a batch.
   *
   * <p>cuBLAS writes column-major results, and ND4J would copy a row-major one there and back. So
   * this asks for the transposed result, bᵀ · aᵀ, whose columns are our rows.
   */
  void matmul(
      INDArray a, INDArray b, Transpose transpose, double scale, boolean accumulate, INDArray c) {
    OpContext context = call("matmul").context;
    context.setIArguments(
        transpose == Transpose.SECOND ? 0 : 1, transpose == Transpose.FIRST ? 0 : 1, 0);
    context.setTArguments(scale, accumulate ? 1 : 0);
    run("matmul", c.rank() == 2 ? c.permute(1, 0) : c.permute(0, 2, 1), b, a);
  }

  /** Writes scale · the sum of each row of (m, n) into (m, 1). */
  void rowSums(INDArray x, double scale, INDArray result) {
    matmul(x, ones(x.size(1)), Transpose.NEITHER, scale, false, result);
  }

  /** Adds the sum of each column of (m, n) to (1, n). */
  void addColumnSums(INDArray x, INDArray result) {
    matmul(ones(x.size(0)), x, Transpose.FIRST, 1, true, result);
  }

  /** Sums are matmuls with ones, because ND4J's reductions keep an index for every shape. */
  private INDArray ones(long count) {
    if (knownOnes < count) {
      knownOnes = 0; // a full device may fail the next line, after the old ones are freed
      fill(1, buffers.take("ones", count, 1));
      knownOnes = count;
    }
    return buffers.take("ones", count, 1);
  }

  /** Writes the largest value of each row of (m, n) into (m, 1). */
  void rowMaxima(INDArray x, INDArray result) {
    OpContext context = call("reduce_max").context;
    context.setIArguments(1);
    context.setBArguments(true); // keep the dimension
    run("reduce_max", result, x);
  }

  /** The softmax of each row of a dense matrix, in place. */
  void softmax(INDArray x) {
    call("softmax").context.setIArguments(1);
    run("softmax", x, x);
  }

  /** Writes row indices[i] of a dense table into row i of a dense matrix of the same type. */
  void gather(INDArray table, INDArray indices, INDArray result) {
    OpContext context = call("gather").context;
    context.setIArguments(0);
    context.setBArguments(false); // checking the indices would read a result on the host
    run("gather", result, table, indices);
  }

  /** Writes (m, n) zeros, with a one in column indices[i] of row i. */
  void oneHot(INDArray indices, INDArray result) {
    OpContext context = call("onehot").context;
    context.setIArguments(-1, result.size(1));
    context.setTArguments(1, 0);
    run("onehot", result, indices);
  }

  private Call call(String name) {
    return calls.computeIfAbsent(
        name,
        any ->
            new Call(DynamicCustomOp.builder(name).build(), Nd4j.getExecutioner().buildContext()));
  }

  private void run(String name, INDArray result, INDArray... inputs) {
    Call call = call(name);
    call.context.purge(); // or libnd4j keeps the handles of all arrays that it was ever given
    call.context.setInputArrays(List.of(inputs));
    call.context.setOutputArrays(List.of(result));
    Nd4j.getExecutioner().exec(call.op, call.context);
    note(name, Stream.concat(Stream.of(inputs), Stream.of(result)));
  }

  private void transform(Op op, INDArray x, INDArray result) {
    if (!x.equalShapes(result)) { // native code would write beyond the result
      throw new IllegalArgumentException(
          "the shapes of %s differ: %s and %s"
              .formatted(op.opName(), Arrays.toString(x.shape()), Arrays.toString(result.shape())));
    }
    Nd4j.getExecutioner().exec(op);
    note(op.getClass().getSimpleName(), Stream.of(x, result));
  }

  private void note(String name, Stream<INDArray> arrays) {
    counts.merge(new Signature(name, arrays.map(INDArray::dataType).toList()), 1L, Long::sum);
  }

  void free() {
    for (Call call : calls.values()) {
      try {
        call.context.close();
      } catch (Exception e) {
        throw new IllegalStateException("a native argument list could not be freed", e);
      }
    }
    calls.clear();
  }
}
