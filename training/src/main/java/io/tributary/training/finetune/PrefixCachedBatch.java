package io.tributary.training.finetune;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.KeyValueCache;
import io.tributary.training.backend.Sequence;
import io.tributary.training.backend.nd4j.Nd4jBackend;
import io.tributary.training.engine.ContextWindows;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.engine.RunningBatch;
import io.tributary.training.pretrained.formats.StoredTypes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Generates with a model that has a frozen base, and computes a beginning once, however many texts
 * have it.
 *
 * <p>A text that has ended keeps its keys and values, until the room is needed. If the running
 * texts alone exceed the bound, the youngest give theirs up and wait. The oldest always goes on.
 */
@NullMarked
public final class PrefixCachedBatch implements RunningBatch {

  /**
   * In main memory the cache may be as large as the weights, or else so large. On a GPU it has half
   * of what they leave.
   */
  private static final long MIN_BOUND_BYTES = 512L << 20;

  /** Fewer common tokens save less than waiting for them or copying them costs. */
  private static final int WORTH_SHARING = 8;

  /** Bounds the search for a beginning. */
  private static final int MAX_KEPT = 64;

  private final TransformerConfig config;
  private final int positions;
  private final NextLogits model;
  private final List<Entry> running = new ArrayList<>(); // oldest first
  private final List<Entry> kept = new ArrayList<>(); // least recently used first
  private long maxPositions;

  private final class Entry {
    final Text text;
    final ContextWindows window;
    int[] tokens;
    KeyValueCache cache = model.emptyCache();
    boolean hasBegun;

    Entry(Text text) {
      this.text = text;
      this.window = new ContextWindows(1, positions, config.vocabularySize());
      window.start(new int[][] {text.prompt()});
      this.tokens = window.tokens(0);
    }

    int pending() {
      return tokens.length - cache.length;
    }

    /** The last token is always computed, for its logits. */
    int sharedWith(Entry other) {
      int same =
          Arrays.mismatch(tokens, 0, tokens.length - 1, other.tokens, 0, other.tokens.length);
      return same < 0 ? tokens.length - 1 : same;
    }

    int availableFrom(Entry other) {
      return Math.min(sharedWith(other), other.cache.length);
    }

    long room() {
      return tokens.length + (long) KeyValueCache.GROWTH;
    }

    void advance(float[] logits) {
      hasBegun = true;
      int token = text.next(logits, 0);
      if (token != DecodingEngine.IDLE) {
        if (window.append(0, token)) {
          free();
        }
        tokens = window.tokens(0);
      }
    }

    void free() {
      cache.free();
      cache = model.emptyCache();
    }
  }

  public PrefixCachedBatch(TransformerConfig config, float[] parameters) {
    this(config, parameters, affordablePositions(config));
  }

  /** The same with a cache of so many positions. */
  public PrefixCachedBatch(TransformerConfig config, float[] parameters, long maxPositions) {
    MemoryNeed.toGenerate(config, 1, 1).require(1);
    this.config = config;
    this.positions = FineTunedDecoder.positions(config);
    this.maxPositions = maxPositions;
    this.model = new NextLogits(config, parameters, BackendKind.ofProcess());
  }

  private static int affordablePositions(TransformerConfig config) {
    long perPosition =
        2L * Float.BYTES * config.keyValueHeads() * config.headWidth() * config.layers();
    long weights = StoredTypes.of(config).bytes();
    long bytes =
        BackendKind.ofProcess().onGpu()
            ? (Nd4jBackend.freeGpuBytes() - weights) / 2
            : Math.max(MIN_BOUND_BYTES, weights);
    int count = (int) Math.max(1, Math.min(1 << 20, bytes / perPosition));
    while (count > KeyValueCache.GROWTH) {
      try {
        MemoryNeed.toGenerate(config, 1, count).require(1);
        break;
      } catch (UserErrorException tooLittleMemory) {
        count /= 2;
      }
    }
    return count;
  }

  @Override
  public void add(Text text) {
    int length = (int) Math.min(positions, (long) text.prompt().length + text.maxTokens());
    if (length > maxPositions) {
      MemoryNeed.toGenerate(config, 1, length).require(1);
    }
    running.add(new Entry(text));
  }

  @Override
  public void step() {
    List<Entry> ended = running.stream().filter(entry -> entry.text.hasEnded()).toList();
    running.removeAll(ended);
    ended.forEach(this::keep);
    List<Entry> fitting = fitting();
    if (fitting.isEmpty()) {
      return;
    }
    try {
      GpuMemory.run(config, () -> compute(fitting));
    } catch (UserErrorException perhapsOutOfMemory) {
      if (fitting.size() == 1 && kept.isEmpty()) {
        throw perhapsOutOfMemory;
      }
      maxPositions = Math.min(maxPositions, roomOf(fitting) + roomOf(kept)) / 2;
      freeAll();
    }
  }

  /** An earlier turn of the same conversation is of no further use. */
  private void keep(Entry entry) {
    List<Entry> covered =
        kept.stream()
            .filter(old ->
                entry.availableFrom(old) == old.cache.length
                    && old.cache.length <= entry.cache.length)
            .toList();
    covered.forEach(Entry::free);
    kept.removeAll(covered);
    kept.add(entry);
    if (kept.size() > MAX_KEPT) {
      kept.remove(0).free();
    }
  }

  private List<Entry> fitting() {
    List<Entry> fitting = new ArrayList<>();
    long room = 0;
    for (Entry entry : running) {
      room += entry.room();
      if (fitting.isEmpty() || room <= maxPositions) {
        fitting.add(entry);
      } else if (entry.cache.length > 0) {
        entry.free();
      }
    }
    return fitting;
  }

  private static long roomOf(List<Entry> entries) {
    return entries.stream().mapToLong(Entry::room).sum();
  }

  private void compute(List<Entry> fitting) {
    List<Entry> ready = new ArrayList<>();
    for (Entry entry : fitting) {
      if (entry.cache.length > 0 || begin(entry, ready, roomOf(fitting))) {
        ready.add(entry);
      }
    }
    while (!kept.isEmpty() && roomOf(fitting) + roomOf(kept) > maxPositions) {
      kept.remove(0).free();
    }
    // A long prompt takes the rows that the growing answers leave.
    ready.sort(Comparator.comparing(entry -> entry.pending() > 1));
    List<Sequence> pass = new ArrayList<>();
    int rows = 0;
    for (int i = 0; i < Math.min(ready.size(), model.sizes().logitRows()); i++) {
      Entry entry = ready.get(i);
      int held = entry.cache.length;
      int count = Math.min(entry.pending(), model.sizes().forwardRows() - rows);
      if (count > 0) {
        pass.add(
            new Sequence(
                i, Arrays.copyOfRange(entry.tokens, held, held + count), rows, held, entry.cache));
        rows += count;
      }
    }
    model.compute(
        pass,
        (logits, index) -> {
          if (ready.get(index).pending() == 0) {
            ready.get(index).advance(logits);
          }
        });
  }

  /**
   * Takes the longest beginning that is computed. Returns false if the text should wait, because an
   * older one is about to compute a longer one.
   */
  private boolean begin(Entry entry, List<Entry> older, long roomOfRunning) {
    Entry best =
        Stream.concat(kept.stream(), running.stream())
            .max(Comparator.comparingInt(entry::availableFrom))
            .orElseThrow();
    int available = entry.availableFrom(best);
    if (older.stream().anyMatch(other -> entry.sharedWith(other) >= available + WORTH_SHARING)) {
      return false;
    }
    if (available < WORTH_SHARING) {
      return true;
    }
    boolean hasEnded = kept.remove(best);
    if (hasEnded && roomOfRunning + best.room() > maxPositions && best.room() <= 2 * entry.room()) {
      entry.cache = best.cache; // there is no room for a copy
      entry.cache.length = available;
    } else {
      if (hasEnded) {
        kept.add(best);
      }
      entry.cache.assign(best.cache, available);
    }
    if (!entry.hasBegun) {
      entry.text.reused(available);
    }
    return true;
  }

  private void freeAll() {
    running.forEach(Entry::free);
    kept.forEach(Entry::free);
    kept.clear();
  }

  @Override
  public long cacheBytes() {
    return Stream.concat(running.stream(), kept.stream())
        .mapToLong(entry -> entry.cache.bytes())
        .sum();
  }

  @Override
  public void close() {
    freeAll();
    model.close();
  }
}
