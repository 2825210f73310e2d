package io.tributary.client.terms;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Collections that forget their least recently used key, so that no coordinator can fill a site's
 * memory.
 */
@NullMarked
public final class RecentKeys {
  public static final int MAX_KEYS = 4_096;

  private RecentKeys() {}

  public static <K, V> Map<K, V> map() {
    return new LinkedHashMap<>(2, 0.75f, true) {
      @Override
      protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
        return size() > MAX_KEYS;
      }
    };
  }

  public static <K> Set<K> set() {
    return Collections.newSetFromMap(map());
  }
}
