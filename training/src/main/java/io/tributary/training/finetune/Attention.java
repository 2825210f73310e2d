package io.tributary.training.finetune;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.finetune.Products.Turn;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Self-attention within each sequence; x has all queries, then the keys, then the values. Queries
 * are taken a tile at a time, and the backward pass computes a tile's weights again, so memory
 * grows with the length and not with its square.
 */
final class Attention implements Mixer {
  private static final int TILE = MemoryNeed.ROW_STEP;

  private final Workspace space;
  private final TransformerConfig config;
  private final int layer;
  private final RotaryAngles angles;
  private final QueryKeyNorm headNorm;
  private final int size;
  private final float scale;

  Attention(Workspace space, int layer, RotaryAngles angles) {
    this.space = space;
    this.config = space.config;
    this.layer = layer;
    this.angles = angles;
    this.headNorm = new QueryKeyNorm(space, layer);
    this.size = config.headWidth();
    this.scale = (float) (1 / Math.sqrt(size));
  }

  /** Some queries of one head of one sequence, and the keys that the last of them sees. */
  private final class Tile {
    private final Sequence sequence;
    private final int head;
    private final int first;
    private final Matrix seen;
    private final Matrix weights;
    private final Matrix spare;

    Tile(Sequence sequence, Matrix keysAndValues, int head, int first, Matrix scratch) {
      this.sequence = sequence;
      this.head = head;
      this.first = first;
      int count = Math.min(TILE, sequence.tokens().length - first);
      this.seen =
          config.causal()
              ? keysAndValues.rows(0, sequence.firstPosition() + first + count)
              : keysAndValues;
      this.weights = scratch.rows(0, count).columns(0, seen.rows);
      this.spare = scratch.rows(TILE, count).columns(0, seen.rows);
    }

    Matrix queries(Matrix packed) {
      return packed.rows(sequence.firstRow() + first, weights.rows).columns(head * size, size);
    }

    Matrix keys(Matrix keysAndValues) {
      return keysAndValues.rows(0, seen.rows).columns(head / group() * size, size);
    }

    Matrix values(Matrix keysAndValues) {
      return keysAndValues
          .rows(0, seen.rows)
          .columns((config.keyValueHeads() + head / group()) * size, size);
    }

    void weigh(Matrix x) {
      space.products.small(queries(x), keys(seen), Turn.SECOND, scale, false, weights);
      float[] scores = new float[Vectors.padded(seen.rows)];
      for (int row = 0; row < weights.rows; row++) {
        weights.get(row, scores);
        Vectors.maskedSoftmax(
            scores, config.causal() ? sequence.firstPosition() + first + row + 1 : seen.rows);
        weights.put(row, scores);
      }
    }

    void backward(Matrix x, Matrix byY, Matrix byX, Matrix bySeen) {
      Products products = space.products;

      products.small(weights, queries(byY), Turn.FIRST, 1, true, values(bySeen));
      products.small(queries(byY), values(seen), Turn.SECOND, 1, false, spare);
      float[] p = new float[Vectors.padded(seen.rows)];
      float[] g = new float[Vectors.padded(seen.rows)];
      for (int row = 0; row < weights.rows; row++) { // through the softmax: p · (g − Σ g·p)
        weights.get(row, p);
        spare.get(row, g);
        Vectors.shiftAndScale(g, Vectors.dot(g, p, g.length), scale, g.length);
        Vectors.multiply(g, p, g.length);
        spare.put(row, g);
      }
      products.small(spare, keys(seen), Turn.NEITHER, 1, true, queries(byX));
      products.small(spare, queries(x), Turn.FIRST, 1, true, keys(bySeen));
    }
  }

  @Override
  public void forward(List<Sequence> sequences, Matrix x, Matrix y) {
    headNorm.forward(x);
    angles.turn(sequences, x, 1);
    eachTile(
        sequences,
        x,
        tile ->
            space.products.small(
                tile.weights, tile.values(tile.seen), Turn.NEITHER, 1, false, tile.queries(y)));
  }

  @Override
  public void backward(List<Sequence> sequences, Matrix x, Matrix y, Matrix byY, Matrix byX) {
    byX.clear();
    List<Matrix> bySeen = seen(sequences, byX, "by-seen");
    eachTile(sequences, x, tile -> tile.backward(x, byY, byX, bySeen.get(tile.sequence.index())));
    for (Sequence sequence : sequences) {
      int shared = sequence.firstPosition();
      if (shared > 0) {
        Matrix joined = bySeen.get(sequence.index());
        keysAndValues(sequences.get(0), byX).rows(0, shared).add(joined.rows(0, shared));
        keysAndValues(sequence, byX).assign(joined.rows(shared, joined.rows - shared));
      }
    }
    angles.turn(sequences, byX, -1);
    headNorm.backward(byX);
  }

  private int group() {
    return config.heads() / config.keyValueHeads();
  }

  private Matrix keysAndValues(Sequence sequence, Matrix packed) {
    return sequence
        .of(packed)
        .columns(config.attentionWidth(), packed.columns - config.attentionWidth());
  }

  /**
   * The keys and values of each sequence from its position 0 on; a copy where it shares its
   * beginning.
   */
  private List<Matrix> seen(List<Sequence> sequences, Matrix packed, String name) {
    Matrix first = keysAndValues(sequences.get(0), packed);
    List<Matrix> seen = new ArrayList<>();
    int used = 0;
    for (Sequence sequence : sequences) {
      Matrix own = keysAndValues(sequence, packed);
      int shared = sequence.firstPosition();
      if (sequence.past() != null) {
        seen.add(sequence.past().append(layer, shared, own));
      } else if (shared == 0) {
        seen.add(own);
      } else {
        Matrix joined =
            space
                .scratch(
                    name,
                    (1 + MicroBatch.MOST_SHARED) * MemoryNeed.microBatchRows(config),
                    own.columns)
                .rows(used, shared + own.rows);
        joined.rows(0, shared).assign(first);
        joined.rows(shared, own.rows).assign(own);
        seen.add(joined);
        used += joined.rows;
      }
    }
    return seen;
  }

  /** Heads that share keys stay on one thread, because they add to one gradient. */
  private void eachTile(List<Sequence> sequences, Matrix x, Consumer<Tile> work) {
    List<Matrix> seen = seen(sequences, x, "seen");
    int groups = sequences.size() * config.keyValueHeads();
    int threads = Math.min(ComputeThreads.count(), groups);
    int longest = seen.stream().mapToInt(keys -> keys.rows).max().orElseThrow();
    Matrix scratch = space.scratch("scores", threads * 2 * TILE, (longest / TILE + 1) * TILE);
    ComputeThreads.split(
        0,
        threads,
        (from, to) -> {
          for (int each = 0; each < sequences.size() * config.heads(); each++) {
            int thread = each / group() % threads;
            int s = each / config.heads();
            for (int first = 0;
                from <= thread && thread < to && first < sequences.get(s).tokens().length;
                first += TILE) {
              Tile tile =
                  new Tile(
                      sequences.get(s),
                      seen.get(s),
                      each % config.heads(),
                      first,
                      scratch.rows(from * 2 * TILE, 2 * TILE));
              tile.weigh(x);
              work.accept(tile);
            }
          }
        });
  }
}
