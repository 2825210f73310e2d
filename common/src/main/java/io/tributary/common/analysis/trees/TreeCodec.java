package io.tributary.common.analysis.trees;

import io.tributary.common.analysis.StateCodec;
import io.tributary.common.analysis.result.BoostedTrees;
import io.tributary.common.config.Checks;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A state as bytes: totals and scores in JSON, then cut points, and of each candidate its trees in
 * preorder and its losses. Each list follows its length.
 */
final class TreeCodec implements StateCodec<TreeState> {
  private static final int HEAD_BYTES = 8_000;

  /** {@link #HEAD_BYTES} has room for the scores of so many classes. */
  private static final int CLASSES_IN_HEAD = 20;

  private static final int NODE_BYTES = 2 * Float.BYTES + 1;
  private static final int SPLIT_BYTES = Integer.BYTES + 2 * Float.BYTES;
  private static final List<TreeNode.Rule> RULES = List.of(TreeNode.Rule.values());
  private static final byte LEAF = -1;

  record Head(TreeTotals totals, BoostedTrees.@Nullable Validation validation) {}

  private final TreePlan plan;

  TreeCodec(TreePlan plan) {
    this.plan = plan;
  }

  int mostBytes() {
    long names =
        plan.rules.variables().stream()
            .mapToLong(each -> 6L * each.name().length() + NUMBER_BYTES)
            .sum();
    long cuts = Integer.BYTES * (plan.columns + (long) plan.numbers.length * plan.trees.maxBins());
    long iteration =
        IntStream.of(plan.depths)
            .mapToLong(depth ->
                plan.outputs * ((2L * NODE_BYTES + SPLIT_BYTES) << depth) + 2 * Double.BYTES)
            .sum();
    return (int)
        Math.min(
            Integer.MAX_VALUE,
            (long) HEAD_BYTES * (1 + Math.max(0, plan.classes.size() - 1) / CLASSES_IN_HEAD)
                + names
                + cuts
                + plan.trees.count() * iteration);
  }

  @Override
  public byte[] encode(TreeState state) throws IOException {
    byte[] head = JSON.writeValueAsBytes(new Head(state.totals(), state.validation()));
    ByteBuffer out = ByteBuffer.allocate(mostBytes()).putInt(head.length).put(head);
    for (List<Integer> cuts : state.cuts()) {
      out.putInt(cuts.size());
      cuts.forEach(out::putInt);
    }
    for (Candidate candidate : state.candidates()) {
      out.putInt(candidate.trees().size());
      candidate.trees().forEach(tree -> put(tree, out));
      out.putInt(candidate.losses().size());
      for (BoostedTrees.Loss loss : candidate.losses()) {
        out.putDouble(loss.training())
            .putDouble(Objects.requireNonNullElse(loss.validation(), Double.NaN));
      }
    }
    return Arrays.copyOf(out.array(), out.position());
  }

  private static void put(TreeNode node, ByteBuffer out) {
    TreeNode.Split split = node.split();
    out.putFloat(node.value())
        .putFloat(node.cover())
        .put(split == null ? LEAF : (byte) RULES.indexOf(split.rule()));
    if (split != null) {
      out.putInt(split.column()).putFloat(split.threshold()).putFloat(split.gain());
      put(split.left(), out);
      put(split.right(), out);
    }
  }

  @Override
  public TreeState decode(byte[] bytes) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    try {
      byte[] json = new byte[upTo(in.getInt(), bytes.length)];
      in.get(json);
      Head head = JSON.readValue(json, Head.class);
      if (head == null || !isPossible(head.totals())) {
        throw new IOException("the totals are not those of this job");
      }
      return new TreeState(
          head.totals(),
          list(plan.columns, () -> list(upTo(in.getInt(), plan.trees.maxBins() - 1), in::getInt)),
          IntStream.of(plan.depths).mapToObj(depth -> candidate(in, depth)).toList(),
          head.validation());
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      throw new IOException("the trees are not those of this job", e);
    }
  }

  private boolean isPossible(@Nullable TreeTotals totals) {
    return totals != null
        && totals.scale() > 0
        && totals.base() != null
        && totals.base().size() == plan.outputs
        && totals.base().stream()
            .allMatch(margin -> margin != null && Float.isFinite(margin.floatValue()));
  }

  private Candidate candidate(ByteBuffer in, int depth) {
    return new Candidate(
        depth,
        list(upTo(in.getInt(), plan.trees.count() * plan.outputs), () -> node(in, depth)),
        list(upTo(in.getInt(), plan.trees.count() + 1), () -> loss(in)));
  }

  private TreeNode node(ByteBuffer in, int levelsLeft) {
    Checks.range("the levels below a node", levelsLeft, 0, plan.trees.maxDepth());
    float value = finite(in);
    float cover = finite(in);
    byte rule = in.get();
    return new TreeNode(
        value,
        cover,
        rule == LEAF
            ? null
            : new TreeNode.Split(
                upTo(in.getInt(), plan.columns - 1),
                RULES.get(upTo(rule, RULES.size() - 1)),
                finite(in),
                finite(in),
                node(in, levelsLeft - 1),
                node(in, levelsLeft - 1)));
  }

  private static BoostedTrees.Loss loss(ByteBuffer in) {
    double training = in.getDouble();
    double validation = in.getDouble();
    return new BoostedTrees.Loss(training, Double.isNaN(validation) ? null : validation);
  }

  private static float finite(ByteBuffer in) {
    float value = in.getFloat();
    Checks.range("a number", value, -Float.MAX_VALUE, Float.MAX_VALUE);
    return value;
  }

  private static int upTo(int value, int most) {
    Checks.range("a length or place", value, 0, most);
    return value;
  }

  private static <T> List<T> list(int size, Supplier<T> next) {
    return IntStream.range(0, size).mapToObj(any -> next.get()).toList();
  }
}
