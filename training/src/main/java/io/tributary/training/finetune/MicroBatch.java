package io.tributary.training.finetune;

import io.tributary.training.backend.KeyValueCache;
import io.tributary.training.backend.Sequence;
import io.tributary.training.engine.TokenBatch;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Examples that are computed together, one below the other and without padding. */
final class MicroBatch {
  private static final int WORTH_SHARING = 4;

  /** With so many common tokens, long conversations share a pass although it takes more memory. */
  private static final int WORTH_MEMORY = 64;

  final List<Example> examples = new ArrayList<>();
  final List<Sequence> sequences = new ArrayList<>();
  private final StepSizes sizes;
  private final boolean shares;
  private final int maxRows;
  private final @Nullable KeyValueCache beginning;
  private int rows;
  private int shared;
  private int longest;

  /**
   * An empty one.
   *
   * @param shares whether a beginning that an example has in common with the first one, such as a
   *     system prompt, is computed once; for causal models
   */
  MicroBatch(StepSizes sizes, boolean shares) {
    this(sizes, shares, sizes.microBatchRows(), null);
  }

  private MicroBatch(
      StepSizes sizes, boolean shares, int maxRows, @Nullable KeyValueCache beginning) {
    this.sizes = sizes;
    this.beginning = beginning;
    this.shares = shares;
    this.maxRows = maxRows;
  }

  /** Packs the examples of a batch in their order. */
  static List<MicroBatch> of(StepSizes sizes, TokenBatch batch, boolean onlyTargets) {
    return of(sizes, Example.of(sizes.model(), batch, onlyTargets), sizes.microBatchRows(), null);
  }

  /**
   * The same with another limit.
   *
   * @param beginning what is computed already of every example
   */
  static List<MicroBatch> of(
      StepSizes sizes, List<Example> examples, int maxRows, @Nullable KeyValueCache beginning) {
    List<MicroBatch> all = new ArrayList<>();
    for (Example example : examples) {
      while (all.isEmpty() || !all.get(all.size() - 1).add(example)) {
        all.add(new MicroBatch(sizes, sizes.sharesBeginnings(), maxRows, beginning));
      }
    }
    return all;
  }

  /** Returns false if there is no room; there always is for the first. */
  boolean add(Example example) {
    int common = shares && rows > 0 ? example.sharedWith(examples.get(0)) : 0;
    int from = beginning != null ? beginning.length : common < WORTH_SHARING ? 0 : common;
    int end = example.tokens().length;
    int longer = Math.max(longest, end);
    int limit =
        beginning == null && from >= WORTH_MEMORY && longer > maxRows
            ? Math.min(2 * longer, sizes.model().contextLength())
            : maxRows;
    if (rows > 0
        && !sizes.holds(limit, examples.size() + 1, longer, rows + end - from, shared + from)) {
      return false;
    }
    sequences.add(
        new Sequence(
            examples.size(),
            Arrays.copyOfRange(example.tokens(), from, end),
            Arrays.copyOfRange(example.types(), from, end),
            rows,
            from,
            beginning,
            example.image()));
    examples.add(example);
    rows += end - from;
    shared += from;
    longest = longer;
    return true;
  }

  /** The tokens that it computes. */
  int rows() {
    return rows;
  }

  /** The rows that answer. */
  int[] askedRows() {
    return sequences.stream()
        .flatMapToInt(each ->
            IntStream.of(examples.get(each.index()).asked())
                .map(position -> each.firstRow() + position - each.firstPosition()))
        .toArray();
  }

  /** Their slots. */
  int[] slots() {
    return examples.stream().flatMapToInt(each -> IntStream.of(each.slots())).toArray();
  }
}
