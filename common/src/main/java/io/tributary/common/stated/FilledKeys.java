package io.tributary.common.stated;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.job.JobKeys;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A job's keys while defaults fill them, and the reason of each filled key. */
@NullMarked
record FilledKeys(ObjectNode tree, Map<String, String> reasons) {
  /** Does nothing if the key has a value already, or the new one is null. */
  void fill(String key, @Nullable Object value, String why) {
    if (value != null && JobKeys.fill(tree, key, value)) {
      reasons.put(key, why);
    }
  }

  JsonNode at(String key) {
    return JobKeys.at(tree, key);
  }

  boolean has(String key) {
    return JobKeys.has(tree, key);
  }

  boolean is(String key, String value) {
    return at(key).asText().equals(value);
  }

  boolean tunes(String kind) {
    return is("model.tuning.kind", kind);
  }

  /** Keeps two digits, so that a computed default reads like a stated value. */
  static double rounded(double value) {
    return BigDecimal.valueOf(value).round(new MathContext(2)).doubleValue();
  }
}
