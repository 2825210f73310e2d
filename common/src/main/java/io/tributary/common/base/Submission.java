package io.tributary.common.base;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * A job, and what its file resolves to without the defaults that older sites cannot follow. Only
 * the submitter knows which keys were stated, and only the coordinator knows the sites.
 *
 * @param fallbacks for ever older releases
 */
@NullMarked
public record Submission(JobSpec job, List<JobSpec> fallbacks) {
  private static final String KEY = "fallbacks";
  private static final int MAX_FALLBACKS = 16;

  /** Drops the fallbacks that change nothing. */
  public Submission {
    fallbacks = fallbacks.stream().filter(other -> !other.equals(job)).distinct().toList();
    for (JobSpec other : fallbacks) {
      if (job.model().base() == null
          || !other.name().equals(job.name())
          || !other.namedSites().equals(job.namedSites())
          || !Objects.equals(other.privacy(), job.privacy())) {
        throw UserErrorException.usage(
            "fallbacks are for a job with a base model, and must keep its name, sites and privacy: leave them out");
      }
    }
  }

  /** The job, and then its fallbacks. */
  public List<JobSpec> choices() {
    return Stream.concat(Stream.of(job), fallbacks.stream()).toList();
  }

  /** The job's JSON. Any fallbacks are its first key, each as a merge patch (RFC 7386). */
  public byte[] toJson() {
    if (fallbacks.isEmpty()) {
      return job.toJson();
    }
    ObjectNode keys = tree(job);
    ObjectNode all = keys.objectNode();
    all.putArray(KEY).addAll(fallbacks.stream().map(other -> patch(keys, tree(other))).toList());
    all.setAll(keys);
    return all.toString().getBytes(StandardCharsets.UTF_8);
  }

  /** Reads {@link #toJson}, or the YAML of a job. */
  public static Submission read(byte[] text, String source) {
    if (!new String(text, StandardCharsets.UTF_8).startsWith("{\"" + KEY + "\":")) {
      return new Submission(ConfigReader.readYamlText(text, JobSpec.class, source), List.of());
    }
    ObjectNode keys = ConfigReader.readJson(text, ObjectNode.class, source);
    JsonNode patches = keys.remove(KEY);
    if (!patches.isArray()
        || patches.size() > MAX_FALLBACKS
        || !patches.valueStream().allMatch(JsonNode::isObject)) {
      throw UserErrorException.usage(
          "%s: fallbacks must be a list of at most %s groups of keys"
              .formatted(source, MAX_FALLBACKS));
    }
    return new Submission(
        spec(keys, source),
        patches.valueStream().map(patch -> spec(patched(keys.deepCopy(), patch), source)).toList());
  }

  /** Names the keys that a fallback changes. */
  public List<String> changedKeys(JobSpec fallback) {
    return names("", patch(tree(job), tree(fallback)));
  }

  private static List<String> names(String prefix, JsonNode patch) {
    List<String> names = new ArrayList<>();
    for (Map.Entry<String, JsonNode> key : patch.properties()) {
      String name = prefix + key.getKey();
      names.addAll(key.getValue().isObject() ? names(name + ".", key.getValue()) : List.of(name));
    }
    return names;
  }

  private static ObjectNode patch(ObjectNode from, ObjectNode to) {
    ObjectNode patch = from.objectNode();
    from.properties().stream()
        .map(Map.Entry::getKey)
        .filter(key -> !to.has(key))
        .forEach(patch::putNull);
    for (Map.Entry<String, JsonNode> key : to.properties()) {
      JsonNode before = from.path(key.getKey());
      if (!before.equals(key.getValue())) {
        patch.set(
            key.getKey(),
            before instanceof ObjectNode one && key.getValue() instanceof ObjectNode other
                ? patch(one, other)
                : key.getValue());
      }
    }
    return patch;
  }

  private static ObjectNode patched(ObjectNode keys, JsonNode patch) {
    for (Map.Entry<String, JsonNode> key : patch.properties()) {
      JsonNode value = key.getValue();
      if (value.isNull()) {
        keys.remove(key.getKey());
      } else {
        keys.set(
            key.getKey(),
            value.isObject() && keys.get(key.getKey()) instanceof ObjectNode group
                ? patched(group, value)
                : value);
      }
    }
    return keys;
  }

  private static ObjectNode tree(JobSpec job) {
    return ConfigReader.readJson(job.toJson(), ObjectNode.class, "the job");
  }

  private static JobSpec spec(JsonNode keys, String source) {
    return ConfigReader.readJson(
        keys.toString().getBytes(StandardCharsets.UTF_8), JobSpec.class, source);
  }
}
