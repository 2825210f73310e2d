package io.tributary.common.head;

import io.tributary.common.tags.Tag;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Finds a job's classes among those of the model that it continues. */
public final class ClassMatch {
  private ClassMatch() {}

  /** Returns each class's index in the earlier list, or -1. Letter case counts only if it must. */
  public static int[] indices(List<String> classes, List<String> earlier) {
    Set<String> wanted = Set.copyOf(classes);
    Map<String, Integer> exact = new HashMap<>();
    Map<String, Integer> others = new HashMap<>();
    for (int i = 0; i < earlier.size(); i++) {
      String name = earlier.get(i);
      if (wanted.contains(name)) {
        exact.put(name, i);
      } else {
        others.put(name.toLowerCase(Locale.ROOT), i);
      }
    }
    return classes.stream()
        .mapToInt(name ->
            exact.getOrDefault(name, others.getOrDefault(name.toLowerCase(Locale.ROOT), -1)))
        .toArray();
  }

  /** Returns the classes that the other list lacks. */
  public static List<String> beside(List<String> classes, List<String> others) {
    int[] found = indices(classes, others);
    return IntStream.range(0, found.length)
        .filter(i -> found[i] < 0)
        .mapToObj(classes::get)
        .toList();
  }

  /** Whether two heads share a class. All taggers share the tag O, so that does not count. */
  public static boolean overlap(@Nullable List<String> classes, @Nullable List<String> earlier) {
    return classes != null
        && earlier != null
        && IntStream.of(indices(classes, earlier))
            .anyMatch(i -> i >= 0 && !earlier.get(i).equals(Tag.OUTSIDE));
  }
}
