package io.tributary.training.backend.cpu;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.AttentionOps;
import io.tributary.training.backend.AttentionOptions;
import io.tributary.training.backend.KeyValueCache;
import io.tributary.training.backend.RotaryAngles;
import io.tributary.training.backend.Sequence;
import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.Transpose;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.kernels.Panels;
import io.tributary.training.kernels.Simd;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/**
 * Self-attention on packed sequences. Queries are taken a tile at a time, and the backward pass
 * computes a tile's weights again, so memory grows with the length and not with its square.
 */
final class CpuAttention implements AttentionOps {
  private static final int TILE = 64;

  private final TransformerConfig config;
  private final Matmuls matmuls;
  private final ScratchMatrices scratch;
  private final RotaryAngles angles;
  private final List<Sequence> sequences;
  private final int size;
  private final float scale;
  private final int localRadius;

  CpuAttention(
      TransformerConfig config,
      Matmuls matmuls,
      ScratchMatrices scratch,
      RotaryAngles angles,
      List<Sequence> sequences) {
    this.config = config;
    this.matmuls = matmuls;
    this.scratch = scratch;
    this.angles = angles;
    this.sequences = sequences;
    this.size = config.headWidth();
    AttentionOptions options = new AttentionOptions(config);
    this.scale = (float) options.scale();
    this.localRadius = options.localRadius().orElse(0);
  }

  /**
   * Some queries of one head of one sequence, and the keys that any of them sees. A generated token
   * has a single query, so its tile takes those of all heads that share their keys.
   */
  private final class Tile {
    private final Sequence sequence;
    private final int head;
    private final int heads;
    private final int first;
    private final int radius;
    private final int firstKey;
    private final Matrix seen; // (keys, 2K · s)
    private final Matrix weights; // (queries, keys)
    private final Matrix gradScores; // (queries, keys)

    Tile(int layer, Sequence sequence, Matrix keysAndValues, int head, int first, Matrix memory) {
      this.sequence = sequence;
      this.head = head;
      this.heads = headsOfTile(sequence);
      this.first = first;
      int count = Math.min(TILE, sequence.tokens().length - first);
      this.radius = config.variant().attendsLocally(layer) ? localRadius : keysAndValues.rows;
      int oldest = Math.max(0, sequence.firstPosition() + first - radius);
      this.firstKey = keysAndValues.isInPanels() ? oldest - oldest % Panels.WIDTH : oldest;
      int end =
          config.causal()
              ? sequence.firstPosition() + first + count
              : Math.min(keysAndValues.rows, first + count + radius);
      this.seen = keysAndValues.rows(firstKey, end - firstKey);
      this.weights = memory.rows(0, count * heads).columns(0, seen.rows);
      this.gradScores = memory.rows(TILE, count).columns(0, seen.rows);
    }

    Matrix queries(Matrix packed) {
      Matrix own =
          packed
              .rows(sequence.firstRow() + first, weights.rows / heads)
              .columns(head * size, heads * size);
      return heads == 1 ? own : own.shaped(heads, size, size);
    }

    Matrix keys(Matrix keysAndValues) {
      return keysAndValues.rows(0, seen.rows).columns(head / group() * size, size);
    }

    Matrix values(Matrix keysAndValues) {
      return keysAndValues
          .rows(0, seen.rows)
          .columns((config.keyValueHeads() + head / group()) * size, size);
    }

    void weigh(Matrix qkv) {
      matmuls.small(queries(qkv), keys(seen), Transpose.SECOND, scale, false, weights);
      softmax();
    }

    /**
     * Loops over rows stand apart from the matmuls. Otherwise Java inlines all those calls into the
     * hot method, and compiles for seconds.
     */
    private void softmax() {
      float[] scores = new float[Vectors.padded(seen.rows)];
      for (int row = 0; row < weights.rows; row++) {
        weights.get(row, scores);
        int query = sequence.firstPosition() + first + row / heads - firstKey;
        Vectors.maskedSoftmax(
            scores,
            Math.max(0, query - radius),
            config.causal() ? query + 1 : Math.min(seen.rows, query + radius + 1));
        weights.put(row, scores);
      }
    }

    void forward(Matrix output) {
      matmuls.small(weights, values(seen), Transpose.NEITHER, 1, false, queries(output));
    }

    /**
     * Writes the queries' gradient, and adds to that of the keys and values.
     *
     * @param gradByHead (positions, H · 2s): for each query head, its keys' and then its values'
     */
    void backward(Matrix qkv, Matrix gradOutput, Matrix gradQkv, Matrix gradByHead) {
      Matrix own = gradByHead.columns(2 * head * size, 2 * size);
      if (first == 0) {
        own.clear();
      }
      Matrix gradKeys = own.rows(firstKey, seen.rows).columns(0, size);
      Matrix gradValues = own.rows(firstKey, seen.rows).columns(size, size);
      matmuls.small(weights, queries(gradOutput), Transpose.FIRST, 1, true, gradValues);
      matmuls.small(queries(gradOutput), values(seen), Transpose.SECOND, 1, false, gradScores);
      softmaxBackward();
      matmuls.small(gradScores, keys(seen), Transpose.NEITHER, 1, false, queries(gradQkv));
      matmuls.small(gradScores, queries(qkv), Transpose.FIRST, 1, true, gradKeys);
    }

    /** Turns the gradient g of the weights p into that of the scores, p · (g − Σ g·p). */
    private void softmaxBackward() {
      float[] p = new float[Vectors.padded(seen.rows)];
      float[] g = new float[Vectors.padded(seen.rows)];
      for (int row = 0; row < weights.rows; row++) {
        weights.get(row, p);
        gradScores.get(row, g);
        Vectors.softmaxGradient(g, p, scale);
        gradScores.put(row, g);
      }
    }
  }

  @Override
  public void rotate(int layer, Tensor queriesAndKeys, boolean inverse) {
    Matrix heads = (Matrix) queriesAndKeys;
    float[][] byRow = new float[heads.rows][];
    for (Sequence sequence : sequences) {
      for (int i = 0; i < sequence.tokens().length; i++) {
        byRow[sequence.firstRow() + i] =
            angles.at(sequence.firstPosition() + i, config.variant().attendsLocally(layer));
      }
    }
    ComputeThreads.splitRows(
        heads.rows,
        heads.columns,
        (from, to) -> {
          float[] values = new float[heads.columns];
          for (int row = from; row < to; row++) {
            heads.get(row, values);
            for (int head = 0; head < values.length; head += byRow[row].length) {
              Simd.KERNELS.rotate(values, head, byRow[row], inverse ? -1 : 1);
            }
            heads.put(row, values);
          }
        });
  }

  @Override
  public void forward(int layer, Tensor qkv, Tensor output) {
    eachTile(layer, (Matrix) qkv, seen(layer, (Matrix) qkv), tile -> tile.forward((Matrix) output));
  }

  /** Each query head has gradients of its own for keys and values, so any thread can take it. */
  @Override
  public void backward(int layer, Tensor qkv, Tensor gradOutput, Tensor gradQkv) {
    Matrix input = (Matrix) qkv;
    Matrix gradient = (Matrix) gradQkv;
    Matrix all = scratch.take("grad-by-head", seenRows(), 2 * config.attentionWidth());
    List<Matrix> gradByHead = new ArrayList<>();
    int used = 0;
    for (Sequence sequence : sequences) {
      int positions = sequence.firstPosition() + sequence.tokens().length;
      gradByHead.add(all.rows(used, positions));
      used += positions;
    }
    eachTile(
        layer,
        input,
        seen(0, input),
        tile ->
            tile.backward(
                input, (Matrix) gradOutput, gradient, gradByHead.get(tile.sequence.index())));
    for (Sequence sequence : sequences) {
      Matrix byHead = gradByHead.get(sequence.index());
      int shared = sequence.firstPosition();
      sumGroups(
          byHead.rows(shared, byHead.rows - shared), false, keysAndValues(sequence, gradient));
      if (shared > 0) {
        sumGroups(byHead.rows(0, shared), true, keysAndValues(sequences.get(0), gradient));
      }
    }
  }

  /** Sums (rows, H · 2s) over the heads that share keys, into the first rows of (rows, 2K · s). */
  private void sumGroups(Matrix byHead, boolean accumulate, Matrix sums) {
    ComputeThreads.splitRows(
        byHead.rows,
        byHead.columns,
        (from, to) -> {
          float[] heads = new float[byHead.columns];
          float[] sum = new float[sums.columns];
          for (int row = from; row < to; row++) {
            byHead.get(row, heads);
            if (accumulate) {
              sums.get(row, sum);
            } else {
              Arrays.fill(sum, 0);
            }
            for (int head = 0; head < config.heads(); head++) {
              int keys = head / group() * size;
              Simd.KERNELS.add(sum, keys, heads, 2 * head * size, size);
              Simd.KERNELS.add(sum, sum.length / 2 + keys, heads, (2 * head + 1) * size, size);
            }
            sums.put(row, sum);
          }
        });
  }

  /** The positions of all sequences, with those that they share. */
  private int seenRows() {
    return Sequence.rows(sequences) + sequences.stream().mapToInt(Sequence::firstPosition).sum();
  }

  private int group() {
    return config.heads() / config.keyValueHeads();
  }

  private int headsOfTile(Sequence sequence) {
    return sequence.cache() != null && sequence.tokens().length == 1 && group() <= TILE
        ? group()
        : 1;
  }

  private Matrix keysAndValues(Sequence sequence, Matrix packed) {
    return packed
        .rows(sequence.firstRow(), sequence.tokens().length)
        .columns(config.attentionWidth(), packed.columns - config.attentionWidth());
  }

  /**
   * The keys and values of each sequence from its position 0 on; a copy where it shares its
   * beginning.
   *
   * @param layer whose cache is used, by sequences that have one
   */
  private List<Matrix> seen(int layer, Matrix packed) {
    Matrix first = keysAndValues(sequences.get(0), packed);
    int joinedRows = seenRows();
    List<Matrix> seen = new ArrayList<>();
    int used = 0;
    for (Sequence sequence : sequences) {
      Matrix own = keysAndValues(sequence, packed);
      int shared = sequence.firstPosition();
      KeyValueCache cache = sequence.cache();
      if (cache != null && !cache.isShared) {
        seen.add((Matrix) cache.append(layer, shared, own));
      } else if (shared == 0) {
        seen.add(own);
      } else {
        Matrix joined = scratch.take("seen", joinedRows, own.columns).rows(used, shared + own.rows);
        joined.rows(0, shared).assign(cache == null ? first : (Matrix) cache.held(layer));
        joined.rows(shared, own.rows).assign(own);
        seen.add(joined);
        used += joined.rows;
      }
    }
    return seen;
  }

  /** The tiles of a head stay on one thread, in their order. */
  private void eachTile(int layer, Matrix qkv, List<Matrix> seen, Consumer<Tile> work) {
    int threads = Math.min(ComputeThreads.available(), sequences.size() * config.heads());
    int longest = seen.stream().mapToInt(keys -> keys.rows).max().orElseThrow();
    Matrix memory = scratch.take("scores", threads * 2 * TILE, (longest / TILE + 1) * TILE);
    ComputeThreads.split(
        0,
        threads,
        (from, to) -> {
          for (int each = 0, turn = 0; each < sequences.size() * config.heads(); turn++) {
            int thread = turn % threads;
            int s = each / config.heads();
            for (int first = 0;
                from <= thread && thread < to && first < sequences.get(s).tokens().length;
                first += TILE) {
              Tile tile =
                  new Tile(
                      layer,
                      sequences.get(s),
                      seen.get(s),
                      each % config.heads(),
                      first,
                      memory.rows(from * 2 * TILE, 2 * TILE));
              tile.weigh(qkv);
              work.accept(tile);
            }
            each += headsOfTile(sequences.get(s));
          }
        });
  }
}
