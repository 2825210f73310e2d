package io.tributary.training.backend.nd4j;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.AttentionOptions;
import io.tributary.training.backend.Transpose;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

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
  private final LargeMatmuls matmuls;
  private final PaddedRows queries;
  private final PaddedRows keys;
  private final @Nullable Nd4jTensor causalMask;
  private final @Nullable Nd4jTensor paddingMask;
  private final int group;
  private final int keyWidth;
  private final int entriesAtOnce;
  private final double scale;

  /**
   * Attention in these shapes.
   *
   * @param causalMask (1, T, S), added to the scores
   * @param paddingMask (B · K, 1, S), added too
   * @param maxScores in a chunk, unless one entry has more
   */
  BatchedAttention(
      TransformerConfig config,
      PaddedRows queries,
      PaddedRows keys,
      @Nullable Nd4jTensor causalMask,
      @Nullable Nd4jTensor paddingMask,
      int maxScores,
      Buffers buffers,
      Ops ops,
      LargeMatmuls matmuls) {
    this.config = config;
    this.buffers = buffers;
    this.ops = ops;
    this.matmuls = matmuls;
    this.queries = queries;
    this.keys = keys;
    this.causalMask = causalMask;
    this.paddingMask = paddingMask;
    this.group = config.heads() / config.keyValueHeads();
    this.keyWidth = config.keyValueHeads() * config.headWidth();
    this.entriesAtOnce = Math.max(1, maxScores / group / queries.length / keys.length);
    this.scale = new AttentionOptions(config).scale();
  }

  /**
   * Writes the output (N, H · s).
   *
   * @param localMask (1, T, S), added to the scores too in a layer that attends locally
   * @param qkv (N, (H + 2K) · s)
   * @param keysAndValues qkv again, or those of caches (positions, 2K · s)
   */
  void forward(
      @Nullable Nd4jTensor localMask, Nd4jTensor qkv, Nd4jTensor keysAndValues, Nd4jTensor output) {
    split(qkv, keysAndValues);
    Nd4jTensor result = ofQueries("output");
    inChunks(chunk ->
        matmuls.attention(
            chunk.weights(localMask),
            chunk.keys("values"),
            Transpose.NEITHER,
            1,
            chunk.queries("output")));
    queries.pack(result, output);
  }

  void backward(
      @Nullable Nd4jTensor localMask, Nd4jTensor qkv, Nd4jTensor gradOutput, Nd4jTensor gradQkv) {
    split(qkv, qkv);
    queries.pad(gradOutput, ofQueries("output"));
    inChunks(chunk -> backward(localMask, chunk));
    queries.pack(ofQueries("grad-queries"), gradQkv.columns(0, config.attentionWidth()));
    keys.pack(ofKeys("grad-keys"), keyColumns(gradQkv));
    keys.pack(ofKeys("grad-values"), valueColumns(gradQkv));
  }

  private void backward(@Nullable Nd4jTensor localMask, Chunk chunk) {
    Nd4jTensor weights = chunk.weights(localMask);
    Nd4jTensor gradOutput = chunk.queries("output");
    Nd4jTensor gradScores = buffers.take("attention.scores", weights.shape());
    matmuls.attention(weights, gradOutput, Transpose.FIRST, 1, chunk.keys("grad-values"));
    matmuls.attention(gradOutput, chunk.keys("values"), Transpose.SECOND, 1, gradScores);
    // Through the softmax: p · g − p · Σ p · g.
    Nd4jTensor p = chunk.byRow("attention.weights");
    Nd4jTensor g = chunk.byRow("attention.scores");
    Nd4jTensor sums = buffers.take("attention.sums", p.size(0), 1);
    ops.multiply(g, p, g);
    ops.rowSums(g, 1, sums);
    ops.multiply(p, sums, p);
    ops.subtract(g, p, g);
    matmuls.attention(
        gradScores, chunk.keys("keys"), Transpose.NEITHER, scale, chunk.queries("grad-queries"));

    matmuls.attention(
        gradScores, chunk.queries("queries"), Transpose.FIRST, scale, chunk.keys("grad-keys"));
  }

  /** Copies queries, keys and values into dense arrays (B, heads, positions, s). */
  private void split(Nd4jTensor qkv, Nd4jTensor keysAndValues) {
    queries.pad(qkv.columns(0, config.attentionWidth()), ofQueries("queries"));
    keys.pad(keyColumns(keysAndValues), ofKeys("keys"));
    keys.pad(valueColumns(keysAndValues), ofKeys("values"));
  }

  private Nd4jTensor keyColumns(Nd4jTensor all) {
    return all.columns(all.columns() - 2 * keyWidth, keyWidth);
  }

  private Nd4jTensor valueColumns(Nd4jTensor all) {
    return all.columns(all.columns() - keyWidth, keyWidth);
  }

  /** (B, H, T, s). */
  private Nd4jTensor ofQueries(String name) {
    return buffers.take(
        "attention." + name, queries.count, config.heads(), queries.length, config.headWidth());
  }

  /** (B, K, S, s). */
  private Nd4jTensor ofKeys(String name) {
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
    Nd4jTensor queries(String name) {
      return own(name, group * queries.length);
    }

    /** (E, S, s) of an array that {@link #ofKeys} has. */
    Nd4jTensor keys(String name) {
      return own(name, keys.length);
    }

    private Nd4jTensor own(String name, int rows) {
      return own(buffers.take("attention." + name, entries(), rows, config.headWidth()));
    }

    private Nd4jTensor own(Nd4jTensor all) {
      return all.rows(first, count);
    }

    /** Computes softmax(scale · queries · keysᵀ + mask): (E, G · T, S). */
    Nd4jTensor weights(@Nullable Nd4jTensor localMask) {
      String name = "attention.scores";
      Nd4jTensor scores = buffers.take(name, count, (long) group * queries.length, keys.length);
      matmuls.attention(queries("queries"), keys("keys"), Transpose.SECOND, scale, scores);
      Nd4jTensor byHead = buffers.take(name, (long) count * group, queries.length, keys.length);
      if (causalMask != null) {
        ops.add(byHead, causalMask, byHead);
      }
      if (paddingMask != null) {
        ops.add(scores, own(paddingMask), scores);
      }
      if (localMask != null) {
        ops.add(byHead, localMask, byHead);
      }
      Nd4jTensor weights = byRow("attention.weights");
      ops.softmax(byRow(name), weights);
      return weights.reshape(scores.shape());
    }

    /** (E · G · T, S). */
    Nd4jTensor byRow(String name) {
      return buffers.take(name, (long) count * group * queries.length, keys.length);
    }
  }
}
