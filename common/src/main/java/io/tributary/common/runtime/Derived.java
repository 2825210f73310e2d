package io.tributary.common.runtime;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps what is costly to derive from a data set, for as long as that is in use. A result must not
 * refer to its owner. Safe on any thread, and nobody waits for a result that it has not asked for.
 */
@NullMarked
public final class Derived<T> {
  /** Jobs take turns at a site. */
  private static final int MAX_RESULTS = 3;

  private final Map<Object, Map<Object, AtomicReference<T>>> byOwner = new WeakHashMap<>();

  public T get(Object owner, Object key, Supplier<T> derive) {
    AtomicReference<T> slot = slot(owner, key);
    synchronized (slot) {
      T result = slot.get();
      if (result == null) {
        result = derive.get();
        slot.set(result);
      }
      return result;
    }
  }

  private synchronized AtomicReference<T> slot(Object owner, Object key) {
    Map<Object, AtomicReference<T>> slots =
        byOwner.computeIfAbsent(owner, any -> new LinkedHashMap<>(4, 1, true));
    AtomicReference<T> slot = slots.computeIfAbsent(key, any -> new AtomicReference<>());
    if (slots.size() > MAX_RESULTS) {
      slots.remove(slots.keySet().iterator().next());
    }
    return slot;
  }
}
