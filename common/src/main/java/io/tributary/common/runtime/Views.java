package io.tributary.common.runtime;

import java.util.AbstractList;
import java.util.List;
import java.util.Objects;
import java.util.function.IntFunction;
import org.jspecify.annotations.NullMarked;

/** Lists that are too long to hold. */
@NullMarked
public final class Views {
  private Views() {}

  /** Returns a list that makes each element when it is asked for. */
  public static <T> List<T> list(int count, IntFunction<T> elements) {
    return new AbstractList<>() {
      @Override
      public T get(int index) {
        return elements.apply(Objects.checkIndex(index, count));
      }

      @Override
      public int size() {
        return count;
      }
    };
  }
}
