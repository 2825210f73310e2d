package io.tributary.training.samediff;

import io.tributary.common.model.AttentionRules;
import io.tributary.training.samediff.TileSpace.Tile;
import io.tributary.training.samediff.TileSpace.TileRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.nd4j.autodiff.samediff.SDVariable;
import org.nd4j.linalg.api.ndarray.INDArray;
import org.nd4j.linalg.api.ops.impl.transforms.strict.Exp;
import org.nd4j.linalg.api.ops.impl.transforms.strict.Log;
import org.nd4j.linalg.factory.Nd4j;

/**
 * Exact attention in tiles, for one graph: makes the node of each layer and owns the arrays that
 * layers use one after the other.
 *
 * <p>softmax(scale · q·kᵀ)·v, one tile of keys after the other, with running maximum and sum of
 * each row (Rabe and Staats, "Self-attention does not need O(n²) memory", 2021); the derivative
 * computes the tiles again from q, k and the logarithm of each row's sum (Dao et al.,
 * "FlashAttention", 2022, algorithm 4). No T × T array exists, and pairs of tiles that the pattern
 * hides whole are skipped.
 *
 * <p>Letters: B sequences, K key heads, G query heads a key head, T queries, L keys, w width of
 * queries and keys, s width of values.
 */
public final class TiledAttention {
  private final ScratchArrays scratch = new ScratchArrays();
  private int layers;

  /**
   * Adds a layer's attention to the graph.
   *
   * @param q (B, K, G·T, w): row g·T + t is position t of the group's head g
   * @param k (B, K, L, w)
   * @param v (B, K, L, s)
   * @param scale of scores
   * @param rules with a tile length
   * @param causal whether later positions are hidden
   * @param groups G
   * @param presentMaskOrNull (B, 1, 1, L): added to scores, 0 or -1e9. A query that sees only
   *     hidden keys gets some mean of values, never NaN, and passes no gradient on
   * @return (B, K, G·T, s)
   */
  public SDVariable apply(
      SDVariable q,
      SDVariable k,
      SDVariable v,
      double scale,
      AttentionRules rules,
      boolean causal,
      int groups,
      SDVariable presentMaskOrNull) {
    SDVariable[] inputs =
        Stream.of(q, k, v, presentMaskOrNull).filter(Objects::nonNull).toArray(SDVariable[]::new);
    Forward layer =
        new Forward("layer." + layers++ + ".", new TileRules(scale, rules, causal, groups), inputs);
    return layer.outputVariable();
  }

  /** Values of all arrays that are kept beside the graph's. */
  public long scratchValues() {
    return scratch.values();
  }

  /**
   * The node of one attention.
   *
   * <p>Only the logarithm of each row's sum is kept for the derivative.
   */
  private final class Forward extends HostOp {
    private final String name;
    private final TileRules rules;
    private boolean differentiated;
    private ForwardTiles tiles;

    Forward(String name, TileRules rules, SDVariable... inputs) {
      super(inputs);
      this.name = name;
      this.rules = rules;
    }

    @Override
    List<long[]> shapesFor(List<INDArray> inputs) {
      long[] shape = inputs.get(0).shape().clone();
      shape[3] = inputs.get(2).size(3);
      return List.of(shape);
    }

    @Override
    void run(List<INDArray> inputs, List<INDArray> outputs) {
      if (tiles == null) {
        tiles = new ForwardTiles(inputs, outputs.get(0));
      }
      for (int i = 0; i < tiles.space.pattern.queryTiles(); i++) {
        tiles.queryTile(i);
      }
    }

    String keep() {
      return differentiated ? name : "";
    }

    @Override
    public List<SDVariable> doDiff(List<SDVariable> gradients) {
      differentiated = true;
      SDVariable[] inputs = new SDVariable[args().length + 2];
      System.arraycopy(args(), 0, inputs, 0, args().length);
      inputs[args().length] = outputVariable();
      inputs[args().length + 1] = gradients.get(0);
      return List.of(new Backward(this, rules, inputs).outputVariables());
    }

    @Override
    void release() {
      if (tiles != null) {
        tiles.space.close();
        tiles = null;
      }
      scratch.release();
    }

    /** Per-row state of a query tile, in the shapes that calls want. */
    private final class Rows {
      final INDArray stacked; // (B·K·G, n, 1)
      final INDArray flat; // (B·K·G·n, 1)
      final INDArray reduced; // (B·K·G, n)
      final INDArray grouped; // (B·K, G, n, 1)

      Rows(String purpose, TileSpace space, INDArray like, long n) {
        INDArray values = scratch.array(purpose + n, like.dataType(), space.stack() * n);
        stacked = values.reshape('c', space.stack(), n, 1);
        flat = values.reshape('c', space.stack() * n, 1);
        reduced = values.reshape('c', space.stack(), n);
        grouped = values.reshape('c', space.stack() / space.groups, space.groups, n, 1);
      }
    }

    /** Everything that stays the same from run to run. */
    private final class ForwardTiles {
      final TileSpace space;
      private final List<INDArray> q;
      private final List<INDArray> k;
      private final List<INDArray> v;
      private final List<INDArray> present;
      private final List<INDArray> output;
      private final List<List<Rows>> rows = new ArrayList<>();
      private final List<INDArray> ones = new ArrayList<>(); // by key tile (m, 1)
      private final INDArray floor;
      private final NativeCall product;
      private final NativeCall addProduct;
      private final NativeCall largest;
      private final NativeCall maximum;
      private final NativeCall add;
      private final NativeCall divide;

      ForwardTiles(List<INDArray> inputs, INDArray result) {
        space = new TileSpace(scratch, rules, keep(), inputs, "scores");
        q = space.queryTiles(inputs.get(0));
        k = space.sharedKeyTiles(inputs.get(1));
        v = space.sharedKeyTiles(inputs.get(2));
        present = space.presentTiles(inputs);
        output = space.queryTiles(result);
        floor = space.floor(scratch);
        for (int i = 0; i < q.size(); i++) {
          List<Rows> kinds = new ArrayList<>();
          for (String purpose : List.of("maxima", "sums", "new.maxima", "new.sums")) {
            kinds.add(new Rows(purpose, space, result, space.pattern.queriesOf(i)));
          }
          rows.add(kinds);
        }
        INDArray column = scratch.array("ones", result.dataType(), space.pattern.keysOf(0));
        column.assign(1);
        for (int j = 0; j < k.size(); j++) {
          ones.add(HostOp.view(column, 0, new long[] {space.pattern.keysOf(j), 1}, 1, 1));
        }
        product = space.call(NativeCall.matrixProduct(false, false));
        addProduct = space.call(NativeCall.matrixProduct(false, false, 1, true));
        largest = space.call(new NativeCall("reduce_max", 2));
        maximum = space.call(new NativeCall("maximum"));
        add = space.call(new NativeCall("add"));
        divide = space.call(new NativeCall("divide"));
      }

      void queryTile(int i) {
        Rows maxima = rows.get(i).get(0);
        Rows sums = rows.get(i).get(1);
        INDArray out = output.get(i);
        boolean first = true;
        for (TilePattern.Pair pair : space.pattern.row(i)) {
          int j = pair.keyTile();
          Tile tile = space.tile(i, j);
          space.scores(tile, q.get(i), k.get(j), pair, present.get(j));
          if (first) {
            largest.run(maxima.reduced, tile.stacked);
            weigh(tile, maxima, sums, j);
          } else {
            rescaled(i, tile, j);
          }
          (first ? product : addProduct).run(out, tile.grouped, v.get(j));
          first = false;
        }
        if (first) {
          out.assign(0); // sees no key at all
          return;
        }
        divide.run(out, out, sums.grouped);
        maximum.run(maxima.stacked, maxima.stacked, floor);
        Nd4j.getExecutioner().exec(new Log(sums.stacked, sums.stacked));
        add.run(space.logSums(i), maxima.stacked, sums.stacked);
      }

      /** exp(scores − maxima) in place, and its row sums. */
      private void weigh(Tile tile, Rows maxima, Rows sums, int j) {
        space.subtract.run(tile.stacked, tile.stacked, maxima.stacked);
        tile.exponentiate();
        product.run(sums.flat, tile.flat, ones.get(j));
      }

      /** The same, after what was summed so far is brought to the new maxima. */
      private void rescaled(int i, Tile tile, int j) {
        Rows maxima = rows.get(i).get(0);
        Rows sums = rows.get(i).get(1);
        Rows newMaxima = rows.get(i).get(2);
        Rows newSums = rows.get(i).get(3);
        largest.run(newMaxima.reduced, tile.stacked);
        maximum.run(newMaxima.stacked, newMaxima.stacked, maxima.stacked);
        weigh(tile, newMaxima, newSums, j);
        space.subtract.run(maxima.stacked, maxima.stacked, newMaxima.stacked);
        Nd4j.getExecutioner().exec(new Exp(maxima.stacked, maxima.stacked)); // now: the factor
        space.multiply.run(sums.stacked, sums.stacked, maxima.stacked);
        add.run(sums.stacked, sums.stacked, newSums.stacked);
        space.multiply.run(output.get(i), output.get(i), maxima.grouped);
        maxima.stacked.assign(newMaxima.stacked);
      }
    }
  }

  /**
   * The derivative of a {@link Forward} by q, k and v.
   *
   * <p>With P = exp(scores − log sums) of a tile, computed again, and D the row sums of dO ∘ O: dV
   * += Pᵀ·dO, dS = P ∘ (dO·Vᵀ − D), dQ += scale · dS·K, dK += scale · dSᵀ·Q. Inputs are those of
   * the forward node, its output, and dO. The forward node must have run on the same values: a
   * {@link GraphPlan} runs forward stages first.
   */
  private final class Backward extends HostOp {
    private final Forward forward;
    private final TileRules rules;
    private BackwardTiles tiles;

    Backward(Forward forward, TileRules rules, SDVariable... inputs) {
      super(inputs);
      this.forward = forward;
      this.rules = rules;
    }

    @Override
    public int getNumOutputs() {
      return 3;
    }

    @Override
    List<long[]> shapesFor(List<INDArray> inputs) {
      return inputs.subList(0, 3).stream().map(INDArray::shape).toList();
    }

    @Override
    void run(List<INDArray> inputs, List<INDArray> outputs) {
      if (tiles == null) {
        tiles = new BackwardTiles(inputs, outputs);
      }
      tiles.run();
    }

    @Override
    void release() {
      if (tiles != null) {
        tiles.space.close();
        tiles = null;
      }
      scratch.release();
    }

    /** Everything that stays the same from run to run. */
    private final class BackwardTiles {
      final TileSpace space;
      private final INDArray output;
      private final INDArray outputGradient;
      private final List<INDArray> q;
      private final List<INDArray> k;
      private final List<INDArray> v;
      private final List<INDArray> present;
      private final List<INDArray> dOut;
      private final List<INDArray> dq;
      private final List<INDArray> dk;
      private final List<INDArray> dv;
      private final List<List<INDArray>> qByGroup = new ArrayList<>();
      private final List<List<INDArray>> dOutByGroup = new ArrayList<>();
      private final List<Boolean> touched = new ArrayList<>(); // by key tile
      private final INDArray tileMemory;
      private final INDArray products; // (B·K·G·T, s)
      private final INDArray ones; // (s, 1)
      private final INDArray rowSums; // (B·K·G·T, 1)
      private final List<INDArray> rowSumTiles; // D, (B·K, G, n, 1)
      private final NativeCall product;
      private final NativeCall productByTransposed;
      private final NativeCall scaledProduct;
      private final NativeCall addScaledProduct;
      private final NativeCall productOfTransposed;
      private final NativeCall addProductOfTransposed;
      private final NativeCall scaledProductOfTransposed;
      private final NativeCall addScaledProductOfTransposed;

      BackwardTiles(List<INDArray> all, List<INDArray> results) {
        List<INDArray> inputs = all.subList(0, all.size() - 2);
        output = all.get(all.size() - 2);
        outputGradient = all.get(all.size() - 1);
        space = new TileSpace(scratch, rules, forward.keep(), inputs, "scores");
        q = space.queryTiles(inputs.get(0));
        k = space.sharedKeyTiles(inputs.get(1));
        v = space.sharedKeyTiles(inputs.get(2));
        present = space.presentTiles(inputs);
        dOut = space.queryTiles(outputGradient);
        dq = space.queryTiles(results.get(0));
        dk = space.keyTiles(results.get(1));
        dv = space.keyTiles(results.get(2));
        for (int g = 0; g < space.groups; g++) {
          qByGroup.add(space.queryTiles(inputs.get(0), g));
          dOutByGroup.add(space.queryTiles(outputGradient, g));
        }
        var type = output.dataType();
        long rows = output.length() / output.size(3);
        tileMemory = scratch.array("score.gradients", type, space.tile(0, 0).flat.length());
        products =
            scratch.array("products", type, output.length()).reshape('c', rows, output.size(3));
        ones =
            scratch.array("ones.of.values", type, output.size(3)).reshape('c', output.size(3), 1);
        ones.assign(1);
        rowSums = scratch.array("row.sums", type, rows).reshape('c', rows, 1);
        rowSumTiles =
            space.queryTiles(
                rowSums.reshape('c', output.size(0), output.size(1), output.size(2), 1));
        product = space.call(NativeCall.matrixProduct(false, false));
        productByTransposed = space.call(NativeCall.matrixProduct(false, true));
        scaledProduct = space.call(NativeCall.matrixProduct(false, false, space.scale(), false));
        addScaledProduct = space.call(NativeCall.matrixProduct(false, false, space.scale(), true));
        productOfTransposed = space.call(NativeCall.matrixProduct(true, false));
        addProductOfTransposed = space.call(NativeCall.matrixProduct(true, false, 1, true));
        scaledProductOfTransposed =
            space.call(NativeCall.matrixProduct(true, false, space.scale(), false));
        addScaledProductOfTransposed =
            space.call(NativeCall.matrixProduct(true, false, space.scale(), true));
      }

      void run() {
        touched.clear();
        IntStream.range(0, dk.size()).forEach(j -> touched.add(false));
        space.multiply.run(
            products, output.reshape(products.shape()), outputGradient.reshape(products.shape()));
        product.run(rowSums, products, ones);
        for (int i = 0; i < q.size(); i++) {
          boolean first = true;
          for (TilePattern.Pair pair : space.pattern.row(i)) {
            pair(i, pair, first);
            first = false;
          }
          if (first) {
            dq.get(i).assign(0);
          }
        }
        for (int j = 0; j < dk.size(); j++) {
          if (!touched.get(j)) {
            dk.get(j).assign(0); // no query sees these keys
            dv.get(j).assign(0);
          }
        }
      }

      private void pair(int i, TilePattern.Pair pair, boolean first) {
        int j = pair.keyTile();
        Tile weights = space.tile(i, j);
        space.scores(weights, q.get(i), k.get(j), pair, present.get(j));
        space.subtract.run(weights.stacked, weights.stacked, space.logSums(i));
        weights.exponentiate();
        Tile gradient = space.tile("score.gradients", tileMemory, i, j);
        productByTransposed.run(gradient.grouped, dOut.get(i), v.get(j));
        space.subtract.run(gradient.grouped, gradient.grouped, rowSumTiles.get(i));
        space.multiply.run(gradient.stacked, gradient.stacked, weights.stacked);
        (first ? scaledProduct : addScaledProduct).run(dq.get(i), gradient.grouped, k.get(j));
        boolean adds = touched.set(j, true);
        for (int g = 0; g < space.groups; g++) {
          (adds ? addProductOfTransposed : productOfTransposed)
              .run(dv.get(j), weights.byGroup.get(g), dOutByGroup.get(g).get(i));
          (adds ? addScaledProductOfTransposed : scaledProductOfTransposed)
              .run(dk.get(j), gradient.byGroup.get(g), qByGroup.get(g).get(i));
          adds = true;
        }
      }
    }
  }
}
