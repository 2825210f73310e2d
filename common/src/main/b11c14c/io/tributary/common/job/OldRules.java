package io.tributary.common.job;

import io.tributary.common.config.Kinds;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Turns the enums and flat keys of the old job records into the types of {@code common.algorithm}.
 *
 * @deprecated Kept for release b11c14c. It joins the old names to the new.
 */
@Deprecated
final class OldRules {
  private OldRules() {}

  /** The constant of the same name in another enum; null for null. */
  static <E extends Enum<E>> E as(Class<E> type, Enum<?> constant) {
    return constant == null ? null : Enum.valueOf(type, constant.name());
  }

  /** Makes the rule or optimizer of this name, and refuses a stated value that it does not use. */
  static <T> T make(
      Class<T> type, String group, Enum<?> name, List<String> keys, Number... values) {
    Map<String, Number> stated = new HashMap<>();
    var used = Kinds.components(Kinds.of(type).get(name.toString()));
    for (int i = 0; i < values.length; i++) {
      if (values[i] != null && !used.containsKey(keys.get(i))) {
        throw new IllegalArgumentException(
            "%s.%s is %s but %s does not use it: remove it"
                .formatted(group, keys.get(i), values[i], name));
      }
      stated.put(keys.get(i), values[i]);
    }
    return Kinds.make(type, name.toString(), stated);
  }
}
