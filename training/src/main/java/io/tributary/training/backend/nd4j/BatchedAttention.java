package io.tributary.training.backend.nd4j;

import static org.nd4j.linalg.indexing.NDArrayIndex.all;
import static org.nd4j.linalg.indexing.NDArrayIndex.interval;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.Transpose;
import java.util.function.Consumer;
import org.nd4j.linalg.api.ndarray.INDArray;

/**
 * Attention of B padded sequences, with T queries and S keys each, by batched matmuls and a mask.
 *
 * <p>The G = H / K query heads that share keys are stacked, so a matmul has B · K entries with G ·
 * T rows each. Entries are taken in chunks, which bounds the memory of the attention weights.
 */
final class BatchedAttention {
  private final TransformerConfig config;
  private final Buffers buffers;
  private final Ops ops;
  private final PaddedRows queries;
  private final PaddedRows keys;
  private final INDArray mask;
  private final int group;
  private final int entriesAtOnce;
  private final double scale;

  /**
   * Attention in these shapes.
   *
   * @param mask is added to the scores: (1, T, S) in a causal model, else (B · K, 1, S)
   * @param maxScores in a chunk, unless one entry has more
   */
  BatchedAttention(
      TransformerConfig config,
      PaddedRows queries,
      PaddedRows keys,
      INDArray mask,
      int maxScores,
      Buffers buffers,
      Ops ops) {
    this.config = config;
    this.buffers = buffers;
    this.ops = ops;
    this.queries = queries;
    this.keys = keys;
    this.mask = mask;
    this.group = config.heads() / config.keyValueHeads();
    this.entriesAtOnce = Math.max(1, maxScores / group / queries.length / keys.length);
    this.scale = 1 / Math.sqrt(config.headWidth());
  }

  /**
   * Writes the output (N, H · s).
   *
   * @param qkv (N, (H + 2K) · s)
   * @param keysAndValues qkv again, or a cache (positions, 2K · s)
   */
  void forward(INDArray qkv, INDArray keysAndValues, INDArray output) {
    split(qkv, keysAndValues);
    INDArray result = ofQueries("output");
    inChunks(
        chunk ->
            ops.matmul(
                chunk.weights(),
                chunk.keys("values"),
                Transpose.NEITHER,
                1,
                false,
                chunk.queries("output")));
    queries.pack(output, result);
  }

  void backward(INDArray qkv, INDArray gradOutput, INDArray gradQkv) {
    split(qkv, qkv);
    ops.copy(queries.pad(gradOutput, config.headWidth(), true), ofQueries("output"));
    inChunks(this::backward);
    queries.pack(gradQkv, ofQueries("grad-queries"), ofKeys("grad-keys"), ofKeys("grad-values"));
  }

  private void backward(Chunk chunk) {
    INDArray weights = chunk.weights();
    INDArray gradOutput = chunk.queries("output");
    INDArray gradScores = buffers.take("attention.grad-scores", weights.shape());
    ops.matmul(weights, gradOutput, Transpose.FIRST, 1, false, chunk.keys("grad-values"));
    ops.matmul(gradOutput, chunk.keys("values"), Transpose.SECOND, 1, false, gradScores);
    // Through the softmax: p · g − p · Σ p · g.
    INDArray p = chunk.byRow("attention.weights");
    INDArray g = chunk.byRow("attention.grad-scores");
    INDArray sums = buffers.take("attention.sums", p.size(0), 1);
    ops.multiply(g, p, g);
    ops.rowSums(g, 1, sums);
    ops.multiply(p, sums, p);
    ops.subtract(g, p, g);
    ops.matmul(
        gradScores,
        chunk.keys("keys"),
        Transpose.NEITHER,
        scale,
        false,
        chunk.queries("grad-queries"));
    ops.matmul(
        gradScores,
        chunk.queries("queries"),
        Transpose.FIRST,
        scale,
        false,
        chunk.keys("grad-keys"));
  }

  /** Copies queries, keys and values into dense arrays (B, heads, positions, s). */
  private void split(INDArray qkv, INDArray keysAndValues) {
    int size = config.headWidth();
    int shared = config.keyValueHeads();
    INDArray heads = queries.pad(qkv, size, false);
    ops.copy(PaddedRows.heads(heads, 0, config.heads()), ofQueries("queries"));
    if (keys != queries) {
      heads = keys.pad(keysAndValues, size, false);
    }
    long first = heads.size(1) - 2L * shared;
    ops.copy(PaddedRows.heads(heads, first, shared), ofKeys("keys"));
    ops.copy(PaddedRows.heads(heads, first + shared, shared), ofKeys("values"));
  }

  /** (B, H, T, s). */
  private INDArray ofQueries(String name) {
    return buffers.take(
        "attention." + name, queries.count, config.heads(), queries.length, config.headWidth());
  }

  /** (B, K, S, s). */
  private INDArray ofKeys(String name) {
    return buffers.take(
        "attention." + name, keys.count, config.keyValueHeads(), keys.length, config.headWidth());
  }

  private int entries() {
    return queries.count * config.keyValueHeads();
  }

  private void inChunks(Consumer<Chunk> work) {
    for (int first = 0; first < entries(); first += entriesAtOnce) {
      work.accept(new Chunk(first, Math.min(entriesAtOnce, entries() - first)));
    }
  }

  /** E of the B · K entries. */
  private final class Chunk {
    private final int first;
    private final int count;

    Chunk(int first, int count) {
      this.first = first;
      this.count = count;
    }

    /** (E, G · T, s) of an array that {@link #ofQueries} has. */
    INDArray queries(String name) {
      return own(name, group * queries.length);
    }

    /** (E, S, s) of an array that {@link #ofKeys} has. */
    INDArray keys(String name) {
      return own(name, keys.length);
    }

    private INDArray own(String name, int rows) {
      return own(buffers.take("attention." + name, entries(), rows, config.headWidth()));
    }

    private INDArray own(INDArray all) {
      return count == entries() ? all : all.get(interval(first, first + count), all(), all());
    }

    /** Computes softmax(scale · queries · keysᵀ + mask): (E, G · T, S). */
    INDArray weights() {
      String name = "attention.weights";
      INDArray scores = buffers.take(name, count, (long) group * queries.length, keys.length);
      ops.matmul(queries("queries"), keys("keys"), Transpose.SECOND, scale, false, scores);
      if (config.causal()) {
        INDArray byHead = buffers.take(name, (long) count * group, queries.length, keys.length);
        ops.add(byHead, mask, byHead);
      } else {
        ops.add(scores, own(mask), scores);
      }
      ops.softmax(byRow(name));
      return scores;
    }

    /** (E · G · T, S). */
    INDArray byRow(String name) {
      return buffers.take(name, (long) count * group * queries.length, keys.length);
    }
  }
}
