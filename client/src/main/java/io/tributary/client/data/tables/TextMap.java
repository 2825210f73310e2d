package io.tributary.client.data.tables;

import java.util.HashMap;
import java.util.Map;

/**
 * A map that is asked for every cell of a table. A short ASCII text is kept as one long, which
 * saves the cache misses of a HashMap's node, string and bytes.
 */
final class TextMap<V> {
  private static final int MAX_PACKED = 9;
  private static final long GOLDEN = 0x9E3779B97F4A7C15L;

  // Sparse, since most cells of a numeric column are not in it, and an empty bucket says so
  // fastest.
  private final Map<String, V> others = new HashMap<>(16, 0.25f);
  private long[] keys = new long[4]; // 0 is a free slot
  private Object[] values = new Object[4];
  private int size;

  /** The value of a text, or null. */
  @SuppressWarnings("unchecked") // only put writes values
  V get(String text) {
    long key = packed(text);
    return key == 0 ? others.get(text) : (V) values[slot(key)];
  }

  /** Returns the value that this one replaces, or null. */
  V put(String text, V value) {
    long key = packed(text);
    if (key == 0) {
      return others.put(text, value);
    }
    V before = get(text);
    if (before == null && ++size > keys.length / 2) {
      grow();
    }
    set(key, value);
    return before;
  }

  private void grow() {
    long[] oldKeys = keys;
    Object[] oldValues = values;
    keys = new long[2 * oldKeys.length];
    values = new Object[keys.length];
    for (int i = 0; i < oldKeys.length; i++) {
      if (oldKeys[i] != 0) {
        set(oldKeys[i], oldValues[i]);
      }
    }
  }

  private void set(long key, Object value) {
    int slot = slot(key);
    keys[slot] = key;
    values[slot] = value;
  }

  private int slot(long key) {
    int mask = keys.length - 1;
    int slot = (int) ((key * GOLDEN) >>> Long.numberOfLeadingZeros(mask));
    while (keys[slot] != key && keys[slot] != 0) {
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  /** A leading 1 and seven bits for each character; 0 if the text does not fit. */
  private static long packed(String text) {
    if (text.length() > MAX_PACKED) {
      return 0;
    }
    long key = 1;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c > 0x7F) {
        return 0;
      }
      key = (key << 7) | c;
    }
    return key;
  }
}
