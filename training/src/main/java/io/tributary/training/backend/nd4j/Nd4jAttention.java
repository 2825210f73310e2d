package io.tributary.training.backend.nd4j;

import static io.tributary.training.backend.nd4j.Nd4jTensor.array;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.AttentionOps;
import io.tributary.training.backend.AttentionOptions;
import io.tributary.training.backend.KeyValueCache;
import io.tributary.training.backend.RotaryAngles;
import io.tributary.training.backend.Sequence;
import io.tributary.training.backend.Tensor;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Attention for one micro-batch. It uploads indices, masks and angles once, for all layers. The
 * sequences of a training step are one padded batch, and each generated text is a batch of its own.
 */
final class Nd4jAttention implements AttentionOps {
  /** Added to a score that must get no weight. It is finite, so that it never makes a NaN. */
  private static final float MASKED = -1e30f;

  private final TransformerConfig config;
  private final List<Sequence> sequences;
  private final int maxScores;
  private final Buffers buffers;
  private final Transfers transfers;
  private final Ops ops;
  private final LargeMatmuls matmuls;
  private final @Nullable Nd4jRotary rotary;
  private final @Nullable Nd4jRotary localRotary;
  private final List<Nd4jTensor> localMasks = new ArrayList<>(); // one for each batch, or none
  private final List<BatchedAttention> batches = new ArrayList<>();

  Nd4jAttention(
      TransformerConfig config,
      RotaryAngles angles,
      List<Sequence> sequences,
      int maxScores,
      Buffers buffers,
      Transfers transfers,
      Ops ops,
      LargeMatmuls matmuls) {
    this.config = config;
    this.sequences = sequences;
    this.maxScores = maxScores;
    this.buffers = buffers;
    this.transfers = transfers;
    this.ops = ops;
    this.matmuls = matmuls;
    this.rotary =
        config.rotaryWidth() == 0
            ? null
            : new Nd4jRotary(config, angles, false, sequences, buffers, transfers, ops);
    this.localRotary =
        new AttentionOptions(config).localRotaryBase().isEmpty()
            ? rotary
            : new Nd4jRotary(config, angles, true, sequences, buffers, transfers, ops);
    if (generates()) {
      sequences.forEach(sequence -> batches.add(withCache(sequence)));
    } else {
      batches.add(together());
    }
  }

  private boolean generates() {
    return sequences.get(0).cache() != null;
  }

  private BatchedAttention together() {
    if (sequences.stream().anyMatch(sequence -> sequence.firstPosition() > 0)) {
      throw new IllegalArgumentException("on ND4J, sequences cannot share their beginning");
    }
    int[] lengths = sequences.stream().mapToInt(each -> each.tokens().length).toArray();
    int length = paddedLength();
    PaddedRows rows = new PaddedRows("batch", lengths, length, transfers, ops);
    Nd4jTensor mask =
        config.causal() ? causalMask("batch", 0, length, length) : paddingMask(lengths, length);
    addLocalMask("batch.local", 0, length, length);
    return new BatchedAttention(config, rows, rows, mask, maxScores, buffers, ops, matmuls);
  }

  private BatchedAttention withCache(Sequence sequence) {
    String name = "text" + batches.size();
    int count = sequence.tokens().length;
    int seen = sequence.firstPosition() + count;
    int length = Nd4jBackend.paddedLength(seen);
    addLocalMask(name + ".local", sequence.firstPosition(), count, length);
    return new BatchedAttention(
        config,
        new PaddedRows(name, new int[] {count}, count, transfers, ops),
        new PaddedRows(name + ".cache", new int[] {seen}, length, transfers, ops),
        causalMask(name, sequence.firstPosition(), count, length),
        maxScores,
        buffers,
        ops,
        matmuls);
  }

  /** (T, S), made on the device: how far each key is ahead of each query. */
  private Nd4jTensor distances(String name, int firstPosition, int queries, int keys) {
    Nd4jTensor mask = buffers.take(name + ".mask", queries, keys);
    ops.fill(0, mask);
    ops.add(mask, transfers.range(name + ".keys", 0, 1, keys), mask);
    ops.subtract(mask, transfers.range(name + ".queries", firstPosition, queries, 1), mask);
    return mask;
  }

  /** (1, T, S). Padding comes last, so no real query sees it. */
  private Nd4jTensor causalMask(String name, int firstPosition, int queries, int keys) {
    Nd4jTensor mask = distances(name, firstPosition, queries, keys);
    ops.relu(mask, mask);
    ops.multiply(mask, MASKED, mask);
    return buffers.take(name + ".mask", 1, queries, keys);
  }

  private int paddedLength() {
    return Nd4jBackend.paddedLength(
        sequences.stream().mapToInt(each -> each.tokens().length).max().orElseThrow());
  }

  /** Adds the mask (1, T, S) that hides the keys beyond the radius of local layers. */
  private void addLocalMask(String name, int firstPosition, int queries, int keys) {
    Integer radius = new AttentionOptions(config).localRadius().orElse(null);
    if (radius == null) {
      return;
    }
    Nd4jTensor mask = distances(name, firstPosition, queries, keys);
    ops.multiply(mask, mask, mask);
    ops.add(mask, -Math.pow(radius + 0.5, 2), mask);
    ops.relu(mask, mask);
    ops.multiply(mask, MASKED / keys / keys, mask);
    localMasks.add(buffers.take(name + ".mask", 1, queries, keys));
  }

  private @Nullable Nd4jTensor localMaskOf(int layer, int batch) {
    return config.variant().attendsLocally(layer) ? localMasks.get(batch) : null;
  }

  /** (B · K, 1, S). */
  private Nd4jTensor paddingMask(int[] lengths, int length) {
    int entries = lengths.length * config.keyValueHeads();
    float[] mask = new float[entries * length];
    for (int entry = 0; entry < entries; entry++) {
      int present = lengths[entry / config.keyValueHeads()];
      Arrays.fill(mask, entry * length + present, (entry + 1) * length, MASKED);
    }
    return transfers.upload("padding-mask", mask, entries, 1, length);
  }

  @Override
  public void rotate(int layer, Tensor queriesAndKeys, boolean inverse) {
    Objects.requireNonNull(config.variant().attendsLocally(layer) ? localRotary : rotary)
        .rotate(array(queriesAndKeys), inverse);
  }

  @Override
  public void forward(int layer, Tensor qkv, Tensor output) {
    if (!generates()) {
      batches.get(0).forward(localMaskOf(layer, 0), array(qkv), array(qkv), array(output));
      return;
    }
    int queryWidth = config.attentionWidth();
    for (int i = 0; i < sequences.size(); i++) {
      Sequence sequence = sequences.get(i);
      KeyValueCache cache = Objects.requireNonNull(sequence.cache());
      Tensor own = qkv.rows(sequence.firstRow(), sequence.tokens().length);
      Tensor seen =
          cache.append(
              layer, sequence.firstPosition(), own.columns(queryWidth, own.columns() - queryWidth));
      batches
          .get(i)
          .forward(
              localMaskOf(layer, i),
              array(own),
              array(seen),
              array(output.rows(sequence.firstRow(), own.rows())));
    }
  }

  @Override
  public void backward(int layer, Tensor qkv, Tensor gradOutput, Tensor gradQkv) {
    batches.get(0).backward(localMaskOf(layer, 0), array(qkv), array(gradOutput), array(gradQkv));
  }
}
