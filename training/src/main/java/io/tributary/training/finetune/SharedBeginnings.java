package io.tributary.training.finetune;

import io.tributary.training.backend.KeyValueCache;
import io.tributary.training.backend.Sequence;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Packs the examples of forward passes, so that a beginning which several micro-batches need, such
 * as a system message, is computed once. It has a pass of its own, so a batch has the same bits
 * whether or not an earlier one has left it here.
 */
@NullMarked
final class SharedBeginnings {
  /** Fewer tokens save less than a further pass costs. */
  private static final int MIN_SAVED_TOKENS = 64;

  private final Workspace space;
  private final Backbone backbone;
  private @Nullable KeyValueCache cache;
  private int[] tokens = {};
  private int[] types = {};

  SharedBeginnings(Workspace space, Backbone backbone) {
    this.space = space;
    this.backbone = backbone;
  }

  /** Gives each micro-batch to {@code pass}, which must compute it at once. */
  void inMicroBatches(List<Example> examples, Consumer<MicroBatch> pass) {
    boolean mayGain =
        space.config.causal()
            && space.config.head().languageModel()
            && packed(examples, null).size() > 1;
    List<Example> alone = new ArrayList<>();
    List<Example> left = new ArrayList<>(examples);
    while (!left.isEmpty()) {
      Example first = left.remove(0);
      int length = mayGain ? bestLength(first, left) : 0;
      if (length == 0) {
        alone.add(first);
        continue;
      }
      List<Example> group = new ArrayList<>(List.of(first));
      left.stream().filter(other -> other.sharedWith(first) >= length).forEach(group::add);
      left.removeIf(other -> other.sharedWith(first) >= length);
      packed(group, computed(first, length)).forEach(pass);
    }
    packed(alone, null).forEach(pass);
  }

  private List<MicroBatch> packed(List<Example> examples, @Nullable KeyValueCache beginning) {
    return MicroBatch.of(space.sizes, examples, space.sizes.forwardRows(), beginning);
  }

  /** The length of the first one's beginning that spares the others most tokens, or 0. */
  private static int bestLength(Example first, List<Example> others) {
    int[] common =
        others.stream()
            .mapToInt(other -> Math.min(other.sharedWith(first), first.asked()[0]))
            .sorted()
            .toArray();
    int best = 0;
    long saved = MIN_SAVED_TOKENS - 1;
    for (int i = 0; i < common.length; i++) {
      if ((long) common[i] * (common.length - i) > saved) {
        saved = (long) common[i] * (common.length - i);
        best = common[i];
      }
    }
    return best;
  }

  private KeyValueCache computed(Example example, int length) {
    int[] wanted = Arrays.copyOf(example.tokens(), length);
    int[] ofTypes = Arrays.copyOf(example.types(), length);
    if (cache != null
        && cache.isShared
        && Arrays.equals(tokens, wanted)
        && Arrays.equals(types, ofTypes)) {
      return cache;
    }
    forget();
    KeyValueCache made = new KeyValueCache(space.config, space.backend);
    cache = made;
    tokens = wanted;
    types = ofTypes;
    while (made.length < length) {
      int end = Math.min(length, made.length + space.sizes.forwardRows());
      Sequence part =
          new Sequence(
              0,
              Arrays.copyOfRange(tokens, made.length, end),
              Arrays.copyOfRange(types, made.length, end),
              0,
              made.length,
              made,
              null);
      backbone.forward(List.of(part), new int[] {part.lastRow()});
      made.length = end;
    }
    made.isShared = true;
    return made;
  }

  /** Frees what it keeps. That must be done before the parameters change. */
  void forget() {
    if (cache != null) {
      cache.free();
    }
    cache = null;
  }
}
