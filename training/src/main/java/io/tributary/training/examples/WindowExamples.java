package io.tributary.training.examples;

import io.tributary.common.random.CounterRandom;
import io.tributary.common.runtime.Views;
import io.tributary.training.engine.TokenBatch;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.IntToLongFunction;
import java.util.function.LongToIntFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Examples that are windows of running text. Where to train and where to evaluate follows from the
 * places of its tokens alone.
 *
 * <p>Held-out tokens form several contiguous blocks, one at a seeded place in each of as many equal
 * segments of the text, so that they resemble the whole of it. No training window touches a
 * held-out token and no held-out window leaves its block. The split depends on (length, share,
 * stride, seed) alone, unless whole texts are {@linkplain #holdOut held out} instead.
 *
 * <p>Windows begin a stride apart. Those of a causal model are one token longer than a stride: what
 * one window predicts last is what the next one reads first.
 */
public abstract class WindowExamples implements SplitExamples {
  /** A text shorter than this is trained on whole. */
  static final int MIN_TO_HOLD_OUT = 20;

  /** Most blocks of one text: more would only cut it into smaller pieces. */
  private static final int MAX_BLOCKS = 16;

  /** A block holds at least this many windows, as its first token may never be predicted. */
  private static final int MIN_BLOCK_WINDOWS = 4;

  private static final long SPLIT_STREAM = CounterRandom.streamOf("held-out split");
  private static final long OFFSET_STREAM = CounterRandom.streamOf("window offset");
  private static final long HELD_OUT_STREAM = CounterRandom.streamOf("held-out examples");
  private static final long EXAMPLE_STREAM = CounterRandom.streamOf("example");

  /** A half-open stretch of tokens. */
  private record Region(long start, long end) {
    long size() {
      return end - start;
    }
  }

  private final int contextLength;
  private final TextTokens text;
  private final int stride;
  private final int lookahead;
  private List<Region> heldOut = List.of();
  private List<Region> scored = List.of();
  private @Nullable LongToIntFunction textAt; // only if whole texts are held out
  private final List<Region> training = new ArrayList<>();
  private final long splitSeed;
  private long heldOutTargets = -1; // until they are counted

  /**
   * Splits a text.
   *
   * @param text at least 2 tokens
   * @param stride tokens from one window's start to the next one's
   * @param lookahead tokens of a window beyond its stride: 1 for a causal model, else 0
   * @param heldOutShare part to evaluate on, in [0, 0.5] or 1
   * @param seed where the blocks lie
   */
  WindowExamples(
      TextTokens text,
      int contextLength,
      int stride,
      int lookahead,
      double heldOutShare,
      long seed) {
    long length = text.size();
    if (length < 2) {
      throw new IllegalArgumentException(
          "text has " + length + " tokens: at least 2 are needed to predict one");
    }
    if (stride < 1 || stride + lookahead < 2) {
      throw new IllegalArgumentException(
          "windows have " + (stride + lookahead) + " tokens: they must have at least 2");
    }
    if (!(heldOutShare >= 0 && heldOutShare <= 0.5) && heldOutShare != 1) {
      throw new IllegalArgumentException(
          "validation share is " + heldOutShare + ": it must be between 0 and 0.5");
    }
    this.contextLength = contextLength;
    this.text = text;
    this.stride = stride;
    this.lookahead = lookahead;
    this.splitSeed = CounterRandom.deriveSeed(seed, HELD_OUT_STREAM);
    split(placeBlocks(length, stride, heldOutShare, seed));
  }

  /**
   * Holds out these texts and nothing else. Call it before any example is read.
   *
   * @param texts ascending
   * @param starts the first token of each text, and after the last text the number of tokens
   */
  public final void holdOut(int[] texts, IntToLongFunction starts) {
    List<Region> blocks = new ArrayList<>();
    for (int each : texts) {
      long start = starts.applyAsLong(each);
      if (!blocks.isEmpty() && blocks.getLast().end() == start) {
        start = blocks.removeLast().start();
      }
      blocks.add(new Region(start, starts.applyAsLong(each + 1)));
    }
    split(blocks);
    textAt = at -> texts[firstAbove(at, texts.length, i -> starts.applyAsLong(texts[i] + 1))];
  }

  /**
   * Scores no token of these texts, and trains as before. Call it before any example is read.
   *
   * @param texts ascending
   * @param starts as for {@link #holdOut}
   * @return false, without a change, if nothing would be left to score
   */
  public final boolean leaveUnscored(int[] texts, IntToLongFunction starts) {
    List<Region> left = new ArrayList<>();
    for (Region block : heldOut) {
      long from = block.start();
      for (int i = firstAbove(from, texts.length, at -> starts.applyAsLong(texts[at] + 1));
          i < texts.length && starts.applyAsLong(texts[i]) < block.end();
          i++) {
        add(left, from, starts.applyAsLong(texts[i]));
        from = starts.applyAsLong(texts[i] + 1);
      }
      add(left, from, block.end());
    }
    scored = left.isEmpty() ? scored : left;
    return !left.isEmpty();
  }

  private void split(List<Region> blocks) {
    heldOut = blocks;
    scored = blocks;
    training.clear();
    long start = 0;
    for (Region block : heldOut) {
      add(training, start, block.start());
      start = block.end();
    }
    add(training, start, text.size());
  }

  private static void add(List<Region> regions, long start, long end) {
    if (end - start >= 2) { // one token holds nothing to predict from another
      regions.add(new Region(start, end));
    }
  }

  private static List<Region> placeBlocks(long length, int stride, double share, long seed) {
    if (share == 1) {
      return List.of(new Region(0, length));
    }
    long total = Math.round((double) length * share);
    if (total < 2 || length < MIN_TO_HOLD_OUT) {
      return List.of();
    }
    long least = MIN_BLOCK_WINDOWS * (stride + 1L);
    int blocks = (int) Math.max(1, Math.min(MAX_BLOCKS, total / least));
    CounterRandom random = new CounterRandom(seed, SPLIT_STREAM);
    List<Region> regions = new ArrayList<>();
    for (int i = 0; i < blocks; i++) {
      long segmentStart = length * i / blocks;
      long segmentEnd = length * (i + 1) / blocks;
      long size = total * (i + 1) / blocks - total * i / blocks;
      long start = segmentStart + below(segmentEnd - segmentStart - size + 1, random);
      regions.add(new Region(start, start + size));
    }
    return Collections.unmodifiableList(regions);
  }

  /** Makes an example of a window, all that is random in it drawn from {@code random}. */
  abstract void fill(Window window, RandomGenerator random, TokenBatch batch, int sequence);

  /** Answers asked for in a window's example. */
  abstract int targets(Window window);

  final TextTokens text() {
    return text;
  }

  @Override
  public final int contextLength() {
    return contextLength;
  }

  @Override
  public final int trainingCount() {
    return training.stream().mapToInt(this::windowCount).sum();
  }

  @Override
  public final Examples training(long seed, int epoch) {
    return examples(trainingWindows(seed, epoch), CounterRandom.deriveSeed(seed, epoch), null);
  }

  @Override
  public final Examples heldOut() {
    return examples(heldOutWindows(), splitSeed, textAt);
  }

  @Override
  public final synchronized long heldOutTargets() {
    if (heldOutTargets < 0) {
      heldOutTargets = heldOutWindows().stream().mapToLong(this::targets).sum();
    }
    return heldOutTargets;
  }

  @Override
  public final long heldOutWithin(long start, long end) {
    long tokens = 0;
    for (int i = firstAbove(start, heldOut.size(), block -> heldOut.get(block).end());
        i < heldOut.size() && heldOut.get(i).start() < end;
        i++) {
      tokens += Math.min(end, heldOut.get(i).end()) - Math.max(start, heldOut.get(i).start());
    }
    return tokens;
  }

  /** Windows that cover each held-out block, in order; a single token at its end is left out. */
  List<Window> heldOutWindows() {
    return joined(scored.stream().map(block -> covering(block.start(), block.end())).toList());
  }

  List<Window> covering(long from, long to) {
    return Views.list(
        Math.toIntExact((to - from - 2 + stride) / stride),
        i -> {
          long start = from + (long) i * stride;
          return new Window(start, (int) Math.min((long) stride + lookahead, to - start));
        });
  }

  private static List<Window> joined(List<List<Window>> parts) {
    int[] firsts = new int[parts.size() + 1];
    for (int part = 0; part < parts.size(); part++) {
      firsts[part + 1] = Math.addExact(firsts[part], parts.get(part).size());
    }
    return Views.list(
        firsts[parts.size()],
        index -> {
          int part = firstAbove(index, parts.size(), each -> firsts[each + 1]);
          return parts.get(part).get(index - firsts[part]);
        });
  }

  /** Returns the place of the first of so many ascending values that exceeds a bound. */
  static int firstAbove(long bound, int count, IntToLongFunction values) {
    int low = 0;
    int high = count;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (values.applyAsLong(middle) > bound) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  private static long below(long bound, RandomGenerator random) {
    return bound <= Integer.MAX_VALUE
        ? random.nextInt((int) bound)
        : Math.floorMod(random.nextLong(), bound);
  }

  Window anyWithin(long from, long to, RandomGenerator random) {
    int count = (int) Math.min((long) stride + lookahead, to - from);
    return new Window(from + below(to - from - count + 1, random), count);
  }

  /**
   * The windows of one epoch, in order of the text. Their offset changes from epoch to epoch, so
   * that no token is always first or always last.
   *
   * @param seed which offsets
   * @param epoch counted from 0
   * @return {@link #trainingCount()} windows, full but for those of short stretches
   */
  List<Window> trainingWindows(long seed, int epoch) {
    CounterRandom random = new CounterRandom(CounterRandom.deriveSeed(seed, epoch), OFFSET_STREAM);
    List<List<Window>> parts = new ArrayList<>();
    for (Region region : training) {
      int count = (int) Math.min((long) stride + lookahead, region.size());
      long last = region.end() - count;
      long first = region.start() + below(Math.min(stride, last - region.start() + 1), random);
      parts.add(
          Views.list(
              windowCount(region),
              i -> new Window(Math.min(first + (long) i * stride, last), count)));
    }
    return joined(parts);
  }

  private int windowCount(Region region) {
    return Math.toIntExact(Math.max(1, (region.size() - lookahead) / stride));
  }

  private Examples examples(List<Window> windows, long seed, @Nullable LongToIntFunction texts) {
    return Examples.of(
        windows.size(),
        index -> texts == null ? index : texts.applyAsInt(windows.get(index).start()),
        (index, batch, sequence) -> {
          CounterRandom random =
              new CounterRandom(CounterRandom.deriveSeed(seed, index), EXAMPLE_STREAM);
          fill(windows.get(index), random, batch, sequence);
        });
  }

  /**
   * A stretch of a text that is trained or evaluated on as one sequence.
   *
   * @param start index of its first token
   * @param count number of tokens, at least 2
   */
  record Window(long start, int count) {
    /** Checks that there is something to predict. */
    Window {
      if (start < 0 || count < 2) {
        throw new IllegalArgumentException(
            "window starts at " + start + " with " + count + " tokens: it needs at least 2");
      }
    }

    /** Index after its last token. */
    long end() {
      return start + count;
    }
  }
}
