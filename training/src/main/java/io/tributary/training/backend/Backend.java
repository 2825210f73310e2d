package io.tributary.training.backend;

import io.tributary.training.engine.LogitLoss;
import java.util.List;
import java.util.Optional;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The tensor operations of one engine, for one model and one thread. They are coarse, so that the
 * CPU can fuse its loops and a GPU gets few calls. Each writes into tensors that its caller gives
 * it, and all sums are float32.
 */
public interface Backend extends AutoCloseable {
  BackendKind kind();

  // Memory.

  /** Names where and how its weights lie. Back ends with the same name can share them. */
  String device();

  /** A tensor with undefined values, which the caller frees. */
  Tensor allocate(int rows, int columns, boolean bfloat16);

  /** The same for a weight that is written once, and may be packed for matmul. */
  default Tensor allocateFrozen(int rows, int columns, boolean bfloat16) {
    return allocate(rows, columns, bfloat16);
  }

  /** What takes that weight's place once it is written. */
  default Tensor finishFrozen(Tensor written) {
    return written;
  }

  /** A {@link KeyValueCache}'s layer, whose rows have the keys and then the values. */
  default Tensor allocateCache(int positions, int columns) {
    return allocate(positions, columns, false);
  }

  /**
   * How many rows a step of generation can add at little cost, without changing any other's bits.
   */
  default int spareRows(int rows) {
    return 0;
  }

  /** Whether a frozen layer's matrix should lie (out, in), and not (in, out). */
  default boolean transposesFrozen() {
    return true;
  }

  /** A tensor with undefined values, which is valid until its name is asked for again. */
  Tensor scratch(String name, int rows, int columns);

  /** The trained tensors of this back end's model. */
  Parameters parameters();

  /** Writes a tensor from the first values of an array, row by row. */
  void write(float[] values, Tensor into);

  /** Gives each row with its index. The array is valid during that call. */
  void read(Tensor tensor, ObjIntConsumer<float[]> eachRow);

  // Linear algebra.

  void clear(Tensor tensor);

  void copy(Tensor from, Tensor into);

  /**
   * Adds to a sum of the same shape. An addend of one row is added to each row, and a sum of one
   * row gets all rows.
   */
  void add(Tensor addend, Tensor sum);

  /** Multiplies value by value. Factors of one row apply to each row. The result may be x. */
  void multiply(Tensor x, Tensor factors, Tensor result);

  /** Writes a matmul, or adds it to the result. */
  void matmul(Matmul operands, boolean accumulate, Tensor result);

  /**
   * A linear layer: result = start + the sum of the matmuls.
   *
   * @param terms first that with the layer's matrix, whose scale is 1, and then perhaps LoRA's
   * @param start the result itself, one row for all rows, or null for zeros
   */
  void linear(List<Matmul> terms, @Nullable Tensor start, Tensor result);

  /**
   * The same within a training step, where a frozen matrix may be rounded to int8.
   *
   * @param keepsCopy whether there is memory for the rounded matrix. Otherwise it is rounded in
   *     each call, to the same bits
   */
  default void frozenLinear(
      List<Matmul> terms, @Nullable Tensor start, boolean keepsCopy, Tensor result) {
    linear(terms, start, result);
  }

  /** The embedding lookup: writes row {@code rows[i]} of the table to row i, or adds it there. */
  void gatherRows(Tensor table, int[] rows, boolean accumulate, Tensor result);

  /** The lookup's backward pass: adds row i of the values to row {@code rows[i]} of the table. */
  void scatterAddRows(Tensor values, int[] rows, Tensor table);

  // Layers.

  /** Normalizes each row of the input (N, d) into the output (N, d). */
  void norm(Normalization norm, Tensor input, Tensor output);

  /** Turns the output's gradient into the input's, in place, and adds to those of gain and bias. */
  void normBackward(Normalization norm, Tensor gradient);

  /** RMSNorm of each head of (N, heads · s), in place. */
  void headNorm(Normalization norm, Tensor heads);

  /** As {@link #normBackward}, for {@link #headNorm}. */
  void headNormBackward(Normalization norm, Tensor gradient);

  /** Prepares attention for one micro-batch. It is valid until the next call. */
  AttentionOps attention(List<Sequence> sequences);

  /** The activation of a feed-forward layer: SwiGLU or GELU. */
  void activation(Activation kind, Tensor input, Tensor output);

  /** Writes the input's gradient, and the output again, which is cheaper than keeping it. */
  void activationBackward(
      Activation kind, Tensor input, Tensor output, Tensor gradOutput, Tensor gradInput);

  /** The activation in a head's hidden layer: tanh, ReLU, SiLU or GELU. */
  void headActivation(Activation kind, Tensor input, Tensor output);

  /** Turns the output's gradient into the input's, in place. */
  void headActivationBackward(Activation kind, Tensor input, Tensor gradient);

  // Losses. Each returns the sum over the rows, and turns the logits into scale · their gradient.

  /** Softmax cross-entropy of logits (rows, classes), with one class for each row. */
  double crossEntropy(Tensor logits, int[] targets, float scale);

  /** A row's loss is the mean over its logits; the targets are (rows, classes), row by row. */
  double logitLoss(LogitLoss loss, Tensor logits, float[] targets, float scale);

  /** Scores logits (rows, classes) where they lie, and may overwrite them. */
  void score(Tensor logits, int[] targets, TargetScores each);

  /** Empty where DP-SGD must compute one record at a time. */
  default Optional<RecordPacking> recordPacking() {
    return Optional.empty();
  }

  /** Gives the scratch tensors back to a GPU that is full. The parameters stay. */
  default void freeScratch() {}

  /** Frees the scratch tensors and the parameters. */
  @Override
  void close();
}
