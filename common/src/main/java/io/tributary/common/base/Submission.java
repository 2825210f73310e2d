package io.tributary.common.base;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.RoundRules;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/**
 * A job, and what its file resolves to without the defaults that older sites cannot follow. Only
 * the submitter knows which keys were stated, and only the coordinator knows the sites.
 *
 * @param fallbacks for ever older releases
 * @param openKeys those of {@link #COHORT} and {@link #QUORUM} that the file leaves to the
 *     coordinator
 */
@NullMarked
public record Submission(JobSpec job, List<JobSpec> fallbacks, Set<String> openKeys) {
  public static final String COHORT = "round.cohort";
  public static final String QUORUM = "round.quorum";

  private static final String OPEN_KEYS = "open-keys";
  private static final String KEY = "fallbacks";
  private static final int MAX_FALLBACKS = 16;

  /** Drops the fallbacks that change nothing. */
  public Submission {
    openKeys = Set.copyOf(openKeys);
    if (!Set.of(COHORT, QUORUM).containsAll(openKeys)
        || (job.model().base() == null && !openKeys.isEmpty())) {
      throw UserErrorException.usage(
          "open-keys may name only round.cohort and round.quorum, in a job with a base model: leave it out");
    }
    fallbacks = fallbacks.stream().filter(other -> !other.equals(job)).distinct().toList();
    for (JobSpec other : fallbacks) {
      if ((job.model().base() == null && job.analysis() == null)
          || !other.name().equals(job.name())
          || !Objects.equals(other.study(), job.study())
          || !other.namedSites().equals(job.namedSites())
          || !Objects.equals(other.privacy(), job.privacy())) {
        throw UserErrorException.usage(
            "fallbacks are for a job with a base model, and must keep its name, study, sites and privacy: leave them out");
      }
    }
  }

  /** For a job that states its cohort and quorum. */
  public Submission(JobSpec job, List<JobSpec> fallbacks) {
    this(job, fallbacks, Set.of());
  }

  /** Whether the job alone says everything. */
  public boolean isPlain() {
    return fallbacks.isEmpty() && openKeys.isEmpty();
  }

  /** Whether the cohort is every site that accepts the job. */
  public boolean takesAllSites() {
    return openKeys.contains(COHORT);
  }

  /** Returns the fewest sites with which the job can run. */
  public int minSites() {
    return takesAllSites() && openKeys.contains(QUORUM)
        ? Math.max(
            job.masksUpdates() ? PrivacyRules.FEWEST_MEMBERS : 1, job.aggregator().fewestUpdates())
        : job.round().quorum();
  }

  /** Returns it with the cohort and quorum that the coordinator has found, if they were open. */
  public Submission settledAs(RoundRules found) {
    if (!takesAllSites()) {
      return this;
    }
    int quorum = openKeys.contains(QUORUM) ? found.quorum() : job.round().quorum();
    List<JobSpec> all =
        choices().stream().map(each -> withCohort(each, found.cohort(), quorum)).toList();
    return new Submission(all.get(0), all, openKeys);
  }

  /** Returns a job with these numbers, or unchanged if its other keys do not allow them. */
  public static JobSpec withCohort(JobSpec job, int cohort, int quorum) {
    try {
      return Kinds.with(job, "round", job.round().withCohort(cohort, quorum));
    } catch (IllegalArgumentException e) {
      LoggerFactory.getLogger(Submission.class)
          .warn(
              "job={} keeps round.cohort {}: {}", job.name(), job.round().cohort(), e.getMessage());
      return job;
    }
  }

  /** The job, and then its fallbacks. */
  public List<JobSpec> choices() {
    return Stream.concat(Stream.of(job), fallbacks.stream()).toList();
  }

  /** The job's JSON. Any fallbacks are its first key, each as a merge patch (RFC 7386). */
  public byte[] toJson() {
    if (isPlain()) {
      return job.toJson();
    }
    ObjectNode keys = tree(job);
    ObjectNode all = keys.objectNode();
    all.putArray(KEY).addAll(fallbacks.stream().map(other -> patch(keys, tree(other))).toList());
    openKeys.stream().sorted().forEach(all.putArray(OPEN_KEYS)::add);
    all.setAll(keys);
    return all.toString().getBytes(StandardCharsets.UTF_8);
  }

  /** Reads {@link #toJson}, or the YAML of a job. */
  public static Submission read(byte[] text, String source) {
    if (!new String(text, StandardCharsets.UTF_8).startsWith("{\"" + KEY + "\":")) {
      return new Submission(ConfigReader.readYamlText(text, JobSpec.class, source), List.of());
    }
    ObjectNode keys = ConfigReader.readJson(text, ObjectNode.class, source);
    JsonNode open = Objects.requireNonNullElse(keys.remove(OPEN_KEYS), keys.arrayNode());
    if (!open.isArray()) {
      throw UserErrorException.usage(source + ": open-keys must be a list");
    }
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
        patches.valueStream().map(patch -> spec(patched(keys.deepCopy(), patch), source)).toList(),
        open.valueStream().map(JsonNode::asText).collect(Collectors.toSet()));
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
