package io.tributary.common.job.internal.keys;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The defaults of a model of a table. A job that states its rounds, its rate and its steps gets
 * none, so the files that older releases accept keep their meaning.
 */
public final class TableDefaults {
  private TableDefaults() {}

  /** Fills the open keys, and returns their names. */
  public static List<String> fillIn(JsonNode stated) {
    JsonNode local = stated.path("local");
    boolean sized = local.hasNonNull("steps") || local.hasNonNull("epochs");
    if (!(stated instanceof ObjectNode job)
        || !JobKeys.has(job, "data.features")
        || job.hasNonNull("analysis")
        || job.path("rounds").asInt(1) == 0
        || (job.hasNonNull("local") && !local.isObject())
        || (job.hasNonNull("rounds") && sized && local.hasNonNull("learning-rate"))) {
      return List.of();
    }
    Map<String, Object> defaults =
        new LinkedHashMap<>(
            Map.of("rounds", 20, "data.held-out-share", 0.2, "local.batch-size", 64));
    if (!sized) {
      defaults.put("local.steps", 20);
    }
    if (!local.hasNonNull("learning-rate")) {
      boolean linear =
          Set.of("logistic-regression", "linear-regression")
              .contains(job.at("/model/preset").asText());
      double rate = local.path("optimizer").asText().equals("sgd") ? 0.5 : linear ? 0.05 : 0.005;
      defaults.put("local.learning-rate", rate);
      defaults.put("local.final-learning-rate", rate / 10);
    }
    if (JobKeys.canKeepBest(job)) {
      defaults.put("keep", "best");
    }
    defaults.entrySet().removeIf(each -> !JobKeys.fill(job, each.getKey(), each.getValue()));
    return List.copyOf(defaults.keySet());
  }
}
