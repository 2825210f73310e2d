package io.tributary.common.job;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.YamlTree;
import io.tributary.common.store.Json;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Reads and edits a job's keys, which are named as in its file with dots between them. */
public final class JobKeys {
  /**
   * Under secure aggregation, a whole job's default {@code update.max-weight} stands for 65,536.
   * One less means itself, and needs no more bits of the masked sum.
   */
  public static final long MAX_MASKED_WEIGHT = UpdateRules.DEFAULT.maxWeight() - 1;

  private JobKeys() {}

  public static ObjectNode of(Record value) {
    return ConfigReader.readJson(ConfigReader.toCanonicalJson(value), ObjectNode.class, "the job");
  }

  /** Makes the job of keys that need no further default of fine-tuning or of tables. */
  public static JobSpec job(JsonNode keys, String source) {
    return ConfigReader.readJson(
        keys.toString().getBytes(StandardCharsets.UTF_8), JobSpec.class, source);
  }

  public static JsonNode at(JsonNode keys, String key) {
    return keys.at("/" + key.replace('.', '/'));
  }

  public static boolean has(JsonNode keys, String key) {
    return !at(keys, key).isMissingNode() && !at(keys, key).isNull();
  }

  /** Names every value that is no group. */
  public static Stream<String> names(JsonNode keys) {
    return keys.properties().stream()
        .flatMap(each ->
            each.getValue().isObject()
                ? names(each.getValue()).map(inner -> each.getKey() + "." + inner)
                : Stream.of(each.getKey()));
  }

  /** Whether the keys are those of a whole job, as {@code --print-config} writes it. */
  public static boolean hasAllDefaults(JsonNode job) {
    return job.has("seed")
        && (job.has("analysis")
            || Stream.of("data", "update", "aggregation", "server").allMatch(job::has))
        && Kinds.parameters(RoundRules.builder().cohort(1).build()).keySet().stream()
            .allMatch(job.path("round")::has);
  }

  /** Names the keys in which two jobs differ. A group that only the first has counts as one. */
  public static List<String> differences(JsonNode from, JsonNode to) {
    return Stream.concat(from.propertyStream(), to.propertyStream())
        .map(Map.Entry::getKey)
        .distinct()
        .filter(name -> !from.path(name).equals(to.path(name)))
        .flatMap(name ->
            to.path(name).isObject() && !to.path(name).isEmpty()
                ? differences(from.path(name), to.path(name)).stream()
                    .map(inner -> name + "." + inner)
                : Stream.of(name))
        .toList();
  }

  /** Lowers a stated weight to {@link #MAX_MASKED_WEIGHT}, and returns whether it did. */
  public static boolean keepStatedWeight(JsonNode job) {
    boolean looksUnstated =
        job.at("/privacy/masked").asBoolean()
            && job.at("/update/max-weight").asDouble() == (double) (MAX_MASKED_WEIGHT + 1);
    if (looksUnstated) {
      job.withObjectProperty("update").put("max-weight", MAX_MASKED_WEIGHT);
    }
    return looksUnstated;
  }

  /** Sets a key unless it has a value, and returns whether it did. */
  public static boolean fill(ObjectNode keys, String key, Object value) {
    if (has(keys, key)) {
      return false;
    }
    String[] path = key.split("\\.", -1);
    ObjectNode group = keys;
    for (String name : List.of(path).subList(0, path.length - 1)) {
      if (group.hasNonNull(name) && !group.get(name).isObject()) {
        throw new IllegalArgumentException(
            "%s is %s but must be a group of keys, such as tuning: {kind: lora}"
                .formatted(name, group.get(name)));
      }
      group = group.withObjectProperty(name);
    }
    group.set(
        path[path.length - 1],
        value instanceof Record rules ? of(rules) : Json.MAPPER.valueToTree(value));
    return true;
  }

  /** Removes a key, and the groups that it leaves empty. Returns whether it was there. */
  public static boolean unset(ObjectNode keys, String key) {
    return remove(keys, List.of(path("--unset", key)));
  }

  private static boolean remove(ObjectNode group, List<String> path) {
    if (path.size() == 1) {
      return group.remove(path.get(0)) != null;
    }
    boolean removed =
        group.get(path.get(0)) instanceof ObjectNode inner
            && remove(inner, path.subList(1, path.size()));
    if (removed && group.get(path.get(0)).isEmpty()) {
      group.remove(path.get(0));
    }
    return removed;
  }

  /** Sets values, each given as YAML. Errors name the option that has asked for them. */
  public static void set(ObjectNode keys, String option, Map<String, String> values) {
    values.forEach((key, yaml) -> {
      String[] path = path(option, key);
      JsonNode value =
          YamlTree.read(
              yaml.getBytes(StandardCharsets.UTF_8), option + " " + key, JobSpec.class, path);
      if (key.startsWith("schedule.")) {
        expandSchedule(keys);
      }
      ObjectNode group = keys;
      for (String name : List.of(path).subList(0, path.length - 1)) {
        if (group.hasNonNull(name) && !group.get(name).isObject()) {
          throw UserErrorException.usage(
              "%s %s: %s is a value, not a group of keys".formatted(option, key, name));
        }
        group = group.withObjectProperty(name);
      }
      group.set(path[path.length - 1], value);
    });
  }

  /** {@code schedule: balanced} is short for a group with that name. */
  private static void expandSchedule(ObjectNode keys) {
    JsonNode name = keys.path("schedule");
    if (name.isTextual()) {
      keys.putObject("schedule").set("name", name);
    }
  }

  private static String[] path(String option, String key) {
    String[] path = key.split("\\.", -1);
    for (String part : path) {
      if (part.isBlank()) {
        throw UserErrorException.usage(
            option + " " + key + ": name a key of the job, such as local.learning-rate");
      }
    }
    return path;
  }

  /**
   * Sites keep only their newest personal values, and the validation loss ignores class weights.
   * Choosing a round by test data would flatter the test score, and a private job would follow its
   * noise.
   */
  public static boolean canKeepBest(ObjectNode job) {
    return !job.at("/privacy/protect").asText().equals("record")
        && !job.path("model").hasNonNull("personal")
        && !job.at("/evaluate/on").asText().equals("test")
        && !job.path("local").hasNonNull("class-weights")
        && !job.at("/algorithm/name").asText().equals("ditto");
  }

  /** Returns the default quorum of so many sites. */
  public static int majority(int sites, int min) {
    return Math.max(min, sites / 2 + 1);
  }
}
