package io.tributary.training.backend.nd4j;

import static io.tributary.training.backend.nd4j.Nd4jTensor.array;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.AttentionOps;
import io.tributary.training.backend.AttentionOptions;
import io.tributary.training.backend.KeyValueCache;
import io.tributary.training.backend.RotaryAngles;
import io.tributary.training.backend.Sequence;
import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.nd4j.PaddedRows.Padding;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Attention for one micro-batch. It uploads indices, masks and angles once, for all layers. The
 * sequences of a training step are one padded batch. Texts with a cache are as few as fit.
 */
final class Nd4jAttention implements AttentionOps {
  /** Added to a score that must get no weight. It is finite, so that it never makes a NaN. */
  private static final float MASKED = -1e30f;

  /** Bounds the padded queries of texts that are computed together. */
  private static final int MAX_QUERIES = 4_096;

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
  private final List<List<Sequence>> groups = new ArrayList<>(); // of each batch, with caches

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
      for (int first = 0; first < sequences.size(); ) {
        List<Sequence> group = sequences.subList(first, endOfGroup(first));
        groups.add(group);
        batches.add(withCaches(group));
        first += group.size();
      }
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
    PaddedRows rows = new PaddedRows("batch", lengths, length, Padding.LAST, transfers, ops);
    addLocalMask("batch.local", 0, length, length);
    // No real query of a causal model sees the padding behind it.
    return new BatchedAttention(
        config,
        rows,
        rows,
        config.causal() ? causalMask("batch", 0, length, length) : null,
        config.causal() ? null : paddingMask("batch", rows),
        maxScores,
        buffers,
        ops,
        matmuls);
  }

  private int endOfGroup(int first) {
    int end = first + 1;
    while (end < sequences.size() && fit(sequences.subList(first, end + 1))) {
      end++;
    }
    return end;
  }

  /** Their keys and values are copied twice: side by side, and then padded. */
  private boolean fit(List<Sequence> group) {
    return group.size() * queryLength(group) <= MAX_QUERIES
        && 2L * group.size() * keyLength(group) * cacheColumns() <= maxScores;
  }

  private static int queryLength(List<Sequence> group) {
    int longest = group.stream().mapToInt(each -> each.tokens().length).max().orElseThrow();
    return longest == 1 ? 1 : Nd4jBackend.paddedLength(longest);
  }

  private static int keyLength(List<Sequence> group) {
    return Nd4jBackend.paddedLength(
        group.stream().mapToInt(Nd4jAttention::seen).max().orElseThrow());
  }

  private static int seen(Sequence sequence) {
    return sequence.firstPosition() + sequence.tokens().length;
  }

  private int cacheColumns() {
    return 2 * config.keyValueHeads() * config.headWidth();
  }

  /** Padding comes first, so that all texts end in one place and have one causal mask. */
  private BatchedAttention withCaches(List<Sequence> group) {
    String name = "texts" + batches.size();
    int queries = queryLength(group);
    int keys = keyLength(group);
    int[] own = group.stream().mapToInt(each -> each.tokens().length).toArray();
    int[] seen = group.stream().mapToInt(Nd4jAttention::seen).toArray();
    addLocalMask(name + ".local", keys - queries, queries, keys);
    PaddedRows keyRows = new PaddedRows(name + ".cache", seen, keys, Padding.FIRST, transfers, ops);
    return new BatchedAttention(
        config,
        new PaddedRows(name, own, queries, Padding.FIRST, transfers, ops),
        keyRows,
        queries == 1 ? null : causalMask(name, keys - queries, queries, keys),
        paddingMask(name, keyRows),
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

  /** (1, T, S). */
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
  private Nd4jTensor paddingMask(String name, PaddedRows keys) {
    int entries = keys.count * config.keyValueHeads();
    float[] mask = new float[entries * keys.length];
    Arrays.fill(mask, MASKED);
    for (int entry = 0; entry < entries; entry++) {
      int sequence = entry / config.keyValueHeads();
      int first = entry * keys.length + keys.first(sequence);
      Arrays.fill(mask, first, first + keys.present(sequence), 0);
    }
    return transfers.upload(name + ".padding", mask, entries, 1, keys.length);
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
    for (int i = 0; i < groups.size(); i++) {
      List<Sequence> group = groups.get(i);
      int first = group.get(0).firstRow();
      int rows = Sequence.rows(group) - first;
      batches
          .get(i)
          .forward(
              localMaskOf(layer, i),
              array(qkv.rows(first, rows)),
              seen(layer, group, qkv),
              array(output.rows(first, rows)));
    }
  }

  /** The keys and values of all texts, one below the other. These copies wait for nothing. */
  private Nd4jTensor seen(int layer, List<Sequence> group, Tensor qkv) {
    Nd4jTensor all =
        buffers.take(
            "attention.seen", group.stream().mapToInt(Nd4jAttention::seen).sum(), cacheColumns());
    int used = 0;
    for (Sequence sequence : group) {
      KeyValueCache cache = Objects.requireNonNull(sequence.cache());
      Tensor own =
          qkv.rows(sequence.firstRow(), sequence.tokens().length)
              .columns(config.attentionWidth(), cacheColumns());
      for (Tensor part :
          cache.isShared
              ? List.of(cache.held(layer), own)
              : List.of(cache.append(layer, sequence.firstPosition(), own))) {
        ops.copy(array(part), all.rows(used, part.rows()));
        used += part.rows();
      }
    }
    return all;
  }

  @Override
  public void backward(int layer, Tensor qkv, Tensor gradOutput, Tensor gradQkv) {
    batches.get(0).backward(localMaskOf(layer, 0), array(qkv), array(gradOutput), array(gradQkv));
  }
}
