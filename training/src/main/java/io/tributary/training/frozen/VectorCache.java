package io.tributary.training.frozen;

import io.tributary.common.spill.BlockStore;
import io.tributary.common.spill.WorkScope;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * The vectors of one frozen encoder. A site saves them with its run. Elsewhere they lie in a
 * temporary file, which all engines of the process that compute alike share.
 */
final class VectorCache implements AutoCloseable {
  /** So many bytes of the first vectors need no file. */
  private static final int MAX_HEAP_BYTES = 16 << 20;

  private static final int ENTRY_BYTES = 100;

  /** Guarded by itself, as {@link #users} is. */
  private static final Map<Object, VectorCache> OPEN = new LinkedHashMap<>(16, 0.75f, true);

  /** Jobs take turns, and must not encode their records anew in each exchange. */
  private static final int MAX_IDLE = 3;

  private final String variant;
  private final Map<BlockStore.Key, float[]> heap = new ConcurrentHashMap<>();
  private final AtomicLong heapRoom;
  private final BlockStore temporary = BlockStore.temporary();
  private int users;

  VectorCache(String variant, int heapBytes) {
    this.variant = variant;
    this.heapRoom = new AtomicLong(heapBytes);
  }

  /**
   * Opens the cache of all equal encoders, and discards long unused ones.
   *
   * @param variant tells apart the encoders of one job, in words that a restart does not change
   */
  static VectorCache of(Object model, Object... variant) {
    String name = Arrays.toString(variant);
    synchronized (OPEN) {
      VectorCache cache =
          OPEN.computeIfAbsent(List.of(model, name), any -> new VectorCache(name, MAX_HEAP_BYTES));
      cache.users++;
      discardUnused(MAX_IDLE);
      return cache;
    }
  }

  /** Discards the unused caches, but for so many that were used last. */
  static void discardUnused(int spared) {
    synchronized (OPEN) {
      List<VectorCache> idle = OPEN.values().stream().filter(cache -> cache.users == 0).toList();
      List<VectorCache> old = idle.subList(0, Math.max(0, idle.size() - spared));
      old.forEach(cache -> cache.temporary.close());
      OPEN.values().removeAll(old);
    }
  }

  /**
   * Returns the vectors of some records, which nobody may change. Other threads go on while they
   * are encoded.
   */
  float[] get(BlockStore.Key key, Supplier<float[]> encode) {
    return find(key).orElseGet(() -> put(key, encode.get()));
  }

  Optional<float[]> find(BlockStore.Key key) {
    BlockStore store = store();
    return held(store, key).or(() -> store.floats(key));
  }

  /** Keeps vectors if it can, and returns them. */
  float[] put(BlockStore.Key key, float[] vectors) {
    BlockStore store = store();
    if (store.equals(temporary)
        && heapRoom.addAndGet(-ENTRY_BYTES - (long) Float.BYTES * vectors.length) >= 0) {
      heap.put(key, vectors);
    } else {
      store.put(key, vectors);
    }
    return vectors;
  }

  /** Whether the vectors are missing, and could be kept. */
  boolean wants(BlockStore.Key key) {
    BlockStore store = store();
    return held(store, key).isEmpty() && store.wants(key);
  }

  private Optional<float[]> held(BlockStore store, BlockStore.Key key) {
    return Optional.ofNullable(store.equals(temporary) ? heap.get(key) : null);
  }

  private BlockStore store() {
    return WorkScope.store("vectors", variant).orElse(temporary);
  }

  /** The vectors stay for the next engine, until {@link #discardUnused}. */
  @Override
  public void close() {
    synchronized (OPEN) {
      users--;
    }
  }
}
