package io.tributary.training.examples;

import io.tributary.common.random.CounterRandom;
import io.tributary.training.engine.TokenBatch;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Examples that are windows of running text. Where to train and where to evaluate follows from the
 * places of its tokens alone.
 *
 * <p>Held-out tokens form several contiguous blocks, one at a seeded place in each of as many equal
 * segments of the text, so that they resemble the whole of it. No training window touches a
 * held-out token and no held-out window leaves its block. The split depends on (length, share,
 * stride, seed) alone.
 *
 * <p>Windows begin a stride apart. Those of a causal model are one token longer than a stride: what
 * one window predicts last is what the next one reads first.
 */
abstract class WindowExamples implements SplitExamples {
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
  private record Region(int start, int end) {
    int size() {
      return end - start;
    }
  }

  private final int contextLength;
  private final TextTokens text;
  private final int stride;
  private final int lookahead;
  private final List<Region> heldOut;
  private final List<Region> training = new ArrayList<>();
  private final long splitSeed;

  /**
   * Splits a text.
   *
   * @param text at least 2 tokens
   * @param stride tokens from one window's start to the next one's
   * @param lookahead tokens of a window beyond its stride: 1 for a causal model, else 0
   * @param heldOutShare part to evaluate on, in [0, 0.5]
   * @param seed where the blocks lie
   */
  WindowExamples(
      TextTokens text,
      int contextLength,
      int stride,
      int lookahead,
      double heldOutShare,
      long seed) {
    int length = text.length();
    if (length < 2) {
      throw new IllegalArgumentException(
          "text has " + length + " tokens: at least 2 are needed to predict one");
    }
    if (stride < 1 || stride + lookahead < 2) {
      throw new IllegalArgumentException(
          "windows have " + (stride + lookahead) + " tokens: they must have at least 2");
    }
    if (!(heldOutShare >= 0 && heldOutShare <= 0.5)) {
      throw new IllegalArgumentException(
          "validation share is " + heldOutShare + ": it must be between 0 and 0.5");
    }
    this.contextLength = contextLength;
    this.text = text;
    this.stride = stride;
    this.lookahead = lookahead;
    this.splitSeed = CounterRandom.deriveSeed(seed, HELD_OUT_STREAM);
    this.heldOut = placeBlocks(length, stride, heldOutShare, seed);
    int start = 0;
    for (Region block : heldOut) {
      train(start, block.start());
      start = block.end();
    }
    train(start, length);
  }

  private void train(int start, int end) {
    if (end - start >= 2) { // one token holds nothing to predict from another
      training.add(new Region(start, end));
    }
  }

  private static List<Region> placeBlocks(int length, int stride, double share, long seed) {
    int total = (int) Math.round(length * share);
    if (total < 2 || length < MIN_TO_HOLD_OUT) {
      return List.of();
    }
    long least = MIN_BLOCK_WINDOWS * (stride + 1L);
    int blocks = (int) Math.max(1, Math.min(MAX_BLOCKS, total / least));
    CounterRandom random = new CounterRandom(seed, SPLIT_STREAM);
    List<Region> regions = new ArrayList<>();
    for (int i = 0; i < blocks; i++) {
      int segmentStart = (int) ((long) length * i / blocks);
      int segmentEnd = (int) ((long) length * (i + 1) / blocks);
      int size = (int) ((long) total * (i + 1) / blocks) - (int) ((long) total * i / blocks);
      int start = segmentStart + random.nextInt(segmentEnd - segmentStart - size + 1);
      regions.add(new Region(start, start + size));
    }
    return regions;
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
    return examples(trainingWindows(seed, epoch), CounterRandom.deriveSeed(seed, epoch));
  }

  @Override
  public final Examples heldOut() {
    return examples(heldOutWindows(), splitSeed);
  }

  @Override
  public final long heldOutTargets() {
    return heldOutWindows().stream().mapToLong(this::targets).sum();
  }

  @Override
  public final int heldOutWithin(int start, int end) {
    return heldOut.stream()
        .mapToInt(block -> Math.max(0, Math.min(end, block.end()) - Math.max(start, block.start())))
        .sum();
  }

  /** Windows that cover each held-out block, in order; a single token at its end is left out. */
  List<Window> heldOutWindows() {
    return heldOut.stream()
        .flatMap(block -> covering(block.start(), block.end()).stream())
        .toList();
  }

  List<Window> covering(int from, int to) {
    List<Window> windows = new ArrayList<>();
    for (int start = from; start + 1 < to; start += stride) {
      windows.add(new Window(start, Math.min(stride + lookahead, to - start)));
    }
    return windows;
  }

  Window anyWithin(int from, int to, RandomGenerator random) {
    int count = Math.min(stride + lookahead, to - from);
    return new Window(from + random.nextInt(to - from - count + 1), count);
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
    List<Window> windows = new ArrayList<>();
    for (Region region : training) {
      int count = Math.min(stride + lookahead, region.size());
      int last = region.end() - count;
      int offset = random.nextInt(Math.min(stride, last - region.start() + 1));
      for (int i = 0; i < windowCount(region); i++) {
        int start = region.start() + offset + i * stride;
        windows.add(new Window(Math.min(start, last), count));
      }
    }
    return Collections.unmodifiableList(windows);
  }

  private int windowCount(Region region) {
    return Math.max(1, (region.size() - lookahead) / stride);
  }

  private Examples examples(List<Window> windows, long seed) {
    return Examples.of(
        windows.size(),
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
  record Window(int start, int count) {
    /** Checks that there is something to predict. */
    Window {
      if (start < 0 || count < 2) {
        throw new IllegalArgumentException(
            "window starts at " + start + " with " + count + " tokens: it needs at least 2");
      }
    }

    /** Index after its last token. */
    int end() {
      return start + count;
    }
  }
}
