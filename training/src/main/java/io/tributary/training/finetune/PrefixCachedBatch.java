package io.tributary.training.finetune;

import static java.util.stream.Collectors.toMap;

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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Generates with a model that has a frozen base, and computes a beginning once, however many texts
 * have it.
 *
 * <p>A text that has ended keeps its keys and values, until the room is needed. If the running
 * texts alone exceed the bound, the youngest give theirs up and wait. The oldest always goes on.
 *
 * <p>Neither long prompts nor short ones starve the others: the oldest prompt has half of each
 * step's rows, and the rest goes to the texts that have least to compute.
 *
 * <p>A step's spare rows check the texts' drafts. Each token is still chosen from its own logits.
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

  private static final int MAX_DRAFT = 7;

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

    /** The text that has computed most of this one's beginning. */
    Entry bestSource() {
      return Stream.concat(kept.stream(), running.stream())
          .max(Comparator.comparingInt(this::availableFrom))
          .orElseThrow();
    }

    /** Tokens to compute before its next logits. */
    int work() {
      return cache.length > 0 ? pending() : tokens.length - availableFrom(bestSource());
    }

    long room() {
      return tokens.length + (long) MAX_DRAFT + KeyValueCache.GROWTH;
    }

    int[] draft(int spareRows) {
      int max = Math.min(Math.min(spareRows, MAX_DRAFT), positions - tokens.length);
      return max > 0 ? text.draft(tokens, max) : new int[0];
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

  /** A row of a pass whose logits follow so many tokens of a text, if the last is this one. */
  private record Asked(Entry entry, int row, int length, int token) {
    /** Ignores logits within a prompt, and behind a wrong guess. */
    void accept(float[] logits) {
      if (entry.tokens.length == length && entry.tokens[length - 1] == token) {
        entry.cache.length = length;
        entry.advance(logits);
      }
    }
  }

  /** With int8, the CPU rounds the base's matrices. */
  public PrefixCachedBatch(TransformerConfig config, float[] parameters, boolean int8) {
    this(config, parameters, int8, affordablePositions(config));
  }

  /** The same with a cache of so many positions. */
  public PrefixCachedBatch(
      TransformerConfig config, float[] parameters, boolean int8, long maxPositions) {
    MemoryNeed.toGenerate(config, 1, 1).require(1);
    this.config = config;
    this.positions = FineTunedDecoder.positions(config);
    this.maxPositions = maxPositions;
    this.model = new NextLogits(config, parameters, BackendKind.ofProcess(), int8);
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
    long reserve = maxPositions / 8; // for short texts, even beside one that exceeds the bound
    long room = 0;
    for (Entry entry : running) {
      long bound = entry.room() <= reserve ? maxPositions : maxPositions - reserve;
      if (fitting.isEmpty() || room + entry.room() <= bound) {
        room += Math.min(entry.room(), maxPositions - reserve);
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
    Map<Entry, Integer> shares = shareRows(fitting);
    while (!kept.isEmpty() && roomOf(fitting) + roomOf(kept) > maxPositions) {
      kept.remove(0).free();
    }
    int spare = model.spareRows(shares.values().stream().mapToInt(count -> count).sum());
    List<Sequence> pass = new ArrayList<>();
    List<Asked> asked = new ArrayList<>();
    int rows = 0;
    for (Map.Entry<Entry, Integer> share : shares.entrySet()) {
      Entry entry = share.getKey();
      int held = entry.cache.length;
      int end = held + share.getValue();
      int[] draft = end == entry.tokens.length ? entry.draft(spare) : new int[0];
      spare -= draft.length;
      int[] tokens = Arrays.copyOfRange(entry.tokens, held, end + draft.length);
      System.arraycopy(draft, 0, tokens, end - held, draft.length);
      pass.add(new Sequence(pass.size(), tokens, rows, held, entry.cache));
      for (int i = end - held - 1; i < tokens.length; i++) {
        asked.add(new Asked(entry, rows + i, held + i + 1, tokens[i]));
      }
      rows += tokens.length;
    }
    model.compute(
        pass,
        asked.stream().mapToInt(Asked::row).toArray(),
        (logits, index) -> asked.get(index).accept(logits));
  }

  /** Returns the texts of the next pass, with their numbers of rows. */
  private Map<Entry, Integer> shareRows(List<Entry> fitting) {
    Map<Entry, Integer> work = fitting.stream().collect(toMap(entry -> entry, Entry::work));
    Map<Entry, Integer> shares = new LinkedHashMap<>();
    long room = roomOf(fitting);
    int rows = model.sizes().generatingRows();
    Optional<Entry> oldestPrompt =
        fitting.stream().filter(entry -> entry.pending() > 1).findFirst();
    if (oldestPrompt.isPresent()) {
      rows -= grant(oldestPrompt.get(), rows / 2, shares, room);
    }
    for (Entry entry : fitting.stream().sorted(Comparator.comparing(work::get)).toList()) {
      if (rows > 0 && shares.size() < model.sizes().logitRows()) {
        rows -= grant(entry, rows, shares, room);
      }
    }
    return shares;
  }

  /** Gives a text at most so many more rows, and returns how many it took. */
  private int grant(Entry entry, int rows, Map<Entry, Integer> shares, long room) {
    if (entry.cache.length == 0
        && !shares.containsKey(entry)
        && !begin(entry, shares.keySet(), room)) {
      return 0;
    }
    int taken = Math.min(rows, entry.pending() - shares.getOrDefault(entry, 0));
    shares.merge(entry, taken, Integer::sum);
    return taken;
  }

  /**
   * Takes the longest beginning that is computed. Returns false if the text should wait, because
   * another is about to compute a longer one.
   */
  private boolean begin(Entry entry, Set<Entry> inPass, long roomOfRunning) {
    Entry best = entry.bestSource();
    int available = entry.availableFrom(best);
    if (inPass.stream().anyMatch(other -> entry.sharedWith(other) >= available + WORTH_SHARING)) {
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
