package io.tributary.common.spill;

import io.tributary.common.random.CounterRandom;

/**
 * The place of each key's block. It is one array, because a map of ten million objects would not
 * fit.
 */
final class BlockIndex {
  private static final int WORDS = 3; // the key, and the place plus 1
  private long[] slots = new long[WORDS * 16];
  private int count;

  /** Returns −1 for an unknown key. */
  long get(BlockStore.Key key) {
    return slots[slot(key.high(), key.low()) + 2] - 1;
  }

  void put(BlockStore.Key key, long place) {
    if (get(key) < 0 && ++count > slots.length / WORDS / 4 * 3) {
      long[] old = slots;
      slots = new long[2 * old.length];
      for (int at = 0; at < old.length; at += WORDS) {
        if (old[at + 2] != 0) {
          System.arraycopy(old, at, slots, slot(old[at], old[at + 1]), WORDS);
        }
      }
    }
    System.arraycopy(
        new long[] {key.high(), key.low(), place + 1},
        0,
        slots,
        slot(key.high(), key.low()),
        WORDS);
  }

  private int slot(long high, long low) {
    int at = WORDS * Math.floorMod(CounterRandom.deriveSeed(high, low), slots.length / WORDS);
    while (slots[at + 2] != 0 && (slots[at] != high || slots[at + 1] != low)) {
      at = (at + WORDS) % slots.length;
    }
    return at;
  }
}
