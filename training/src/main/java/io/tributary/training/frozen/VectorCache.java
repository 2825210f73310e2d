package io.tributary.training.frozen;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The vectors of one frozen encoder. All engines of the process that compute alike share them, so
 * the bounds hold for any number of simulated sites. The first vectors lie on the heap, and the
 * others in a {@link VectorFile}. A full cache forgets the least recently used one.
 */
final class VectorCache implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(VectorCache.class);
  private static final int MAX_HEAP_BYTES = 16 << 20;

  /** An entry of the index takes about 100 bytes, and all may take a sixteenth of the heap. */
  private static final long MAX_VECTORS = Runtime.getRuntime().maxMemory() / 16 / 100;

  /** Guarded by itself, as {@link #users} is. */
  private static final Map<Object, VectorCache> OPEN = new LinkedHashMap<>(16, 0.75f, true);

  /** Jobs take turns at a site, and must not encode their records anew in each exchange. */
  private static final int MAX_IDLE = 3;

  /** A digest of all that the encoder reads of a record. */
  record Key(long high, long low) {}

  private final Map<Key, Integer> places = new LinkedHashMap<>(16, 0.75f, true);
  private final float[][] heap;
  private final VectorFile file;
  private long maxVectors;
  private int users;

  VectorCache(int onHeap, long maxVectors, VectorFile file) {
    this.heap = new float[onHeap][];
    this.maxVectors = maxVectors;
    this.file = file;
  }

  /** Opens the cache of all encoders that equal this one, and discards long unused ones. */
  static VectorCache of(Object encoder, int width) {
    int onHeap = Math.max(1, MAX_HEAP_BYTES / Float.BYTES / width);
    synchronized (OPEN) {
      VectorCache cache =
          OPEN.computeIfAbsent(
              encoder, any -> new VectorCache(onHeap, MAX_VECTORS, new VectorFile(width)));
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
      old.forEach(cache -> cache.file.close());
      OPEN.values().removeAll(old);
    }
  }

  /**
   * Returns a record's vector, which nobody may change. Other threads go on while it is encoded.
   */
  float[] get(Key key, Supplier<float[]> encode) {
    float[] vector = find(key);
    if (vector == null) {
      vector = encode.get();
      keep(key, vector);
    }
    return vector;
  }

  /** The same without displacing any. A repeated scan would displace each just before its turn. */
  float[] getInScan(Key key, Supplier<float[]> encode) {
    return wants(key) ? get(key, encode) : Objects.requireNonNullElseGet(find(key), encode);
  }

  /** Whether the vector is missing, and would displace no other. */
  synchronized boolean wants(Key key) {
    return places.size() < maxVectors && !places.containsKey(key);
  }

  private synchronized float @Nullable [] find(Key key) {
    Integer place = places.get(key);
    if (place == null) {
      return null;
    }
    try {
      return place < heap.length ? heap[place] : file.read(place - heap.length, key.low());
    } catch (IOException e) {
      shrink(place, e);
      return null;
    }
  }

  private synchronized void keep(Key key, float[] vector) {
    if (places.containsKey(key)) {
      return;
    }
    int place = places.size();
    if (place == maxVectors) {
      place = places.remove(places.keySet().iterator().next());
    }
    try {
      if (place < heap.length) {
        heap[place] = vector;
      } else {
        file.write(place - heap.length, key.low(), vector);
      }
      places.put(key, place);
    } catch (IOException e) {
      shrink(place, e);
    }
  }

  /** Goes on with the places before one at which the disk has failed. */
  private void shrink(int failed, IOException cause) {
    maxVectors = failed;
    places.values().removeIf(place -> place >= failed);
    LOG.warn(
        "the temporary directory cannot hold the encoder's vectors ({}), so some records are encoded again in each round",
        cause.getClass().getSimpleName());
  }

  /** The vectors stay for the next engine, until {@link #discardUnused}. */
  @Override
  public void close() {
    synchronized (OPEN) {
      users--;
    }
  }
}
