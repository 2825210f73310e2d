package io.tributary.training.backend.nd4j;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.RotaryAngles;
import io.tributary.training.backend.Sequence;
import io.tributary.training.backend.Transpose;
import java.util.List;

/**
 * Rotary position embeddings for one micro-batch: x · cos + rotateHalf(x) · sin, where rotateHalf
 * turns a head (a, b) into (−b, a). That is a matmul with a fixed matrix.
 */
final class Nd4jRotary {
  private final Buffers buffers;
  private final Ops ops;
  private final int size;
  private final Nd4jTensor cosines; // (N, 1, s)
  private final Nd4jTensor sines; // (N, 1, s)
  private final Nd4jTensor rotateHalf; // (s, s)

  Nd4jRotary(
      TransformerConfig config,
      RotaryAngles angles,
      boolean local,
      List<Sequence> sequences,
      Buffers buffers,
      Transfers transfers,
      Ops ops) {
    this.buffers = buffers;
    this.ops = ops;
    this.size = config.rotaryWidth();
    int half = size / 2;
    int rows = Sequence.rows(sequences);
    float[] cos = new float[rows * size];
    float[] sin = new float[rows * size];
    for (Sequence sequence : sequences) {
      for (int i = 0; i < sequence.tokens().length; i++) {
        float[] both = angles.at(sequence.firstPosition() + i, local);
        int start = (sequence.firstRow() + i) * size;
        for (int at = start; at < start + size; at += half) {
          System.arraycopy(both, 0, cos, at, half);
          System.arraycopy(both, half, sin, at, half);
        }
      }
    }
    float[] matrix = new float[size * size];
    for (int i = 0; i < half; i++) {
      matrix[(half + i) * size + i] = -1;
      matrix[i * size + half + i] = 1;
    }
    String layers = local ? "local." : "";
    this.cosines = transfers.upload(layers + "cosines", cos, rows, 1, size);
    this.sines = transfers.upload(layers + "sines", sin, rows, 1, size);
    this.rotateHalf = transfers.upload(layers + "rotate-half", matrix, size, size);
  }

  /** Rotates (N, heads · s) in place. */
  void rotate(Nd4jTensor x, boolean inverse) {
    long rows = x.size(0);
    long heads = x.size(1) / size;
    Nd4jTensor dense = buffers.take("rotary.dense", x.shape());
    ops.copy(x, dense);
    ops.matmul(
        buffers.take("rotary.dense", rows * heads, size),
        rotateHalf,
        Transpose.NEITHER,
        inverse ? -1 : 1,
        false,
        buffers.take("rotary.rotated", rows * heads, size));
    Nd4jTensor straight = buffers.take("rotary.dense", rows, heads, size);
    Nd4jTensor rotated = buffers.take("rotary.rotated", rows, heads, size);
    ops.multiply(straight, cosines, straight);
    ops.multiply(rotated, sines, rotated);
    ops.add(dense, rotated.reshape(x.shape()), x);
  }
}
