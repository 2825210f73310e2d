package io.tributary.common.base;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.exchange.Exchanges;
import io.tributary.common.exchange.JointSteps;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.RoundRules;
import io.tributary.common.job.internal.keys.JobKeys;
import io.tributary.common.job.internal.keys.SiteValues;
import io.tributary.common.model.BaseModel;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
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
 * @param stated empty from an older release, and for a job that a program has built
 */
@NullMarked
public record Submission(
    JobSpec job, List<JobSpec> fallbacks, Set<String> openKeys, Optional<StatedJob> stated) {
  public static final String COHORT = "round.cohort";
  public static final String QUORUM = "round.quorum";

  private static final String OPEN_KEYS = "open-keys";
  private static final String KEY = "fallbacks";
  private static final String STATED = "stated";
  private static final int MAX_FALLBACKS = 16;

  /** Drops the fallbacks that change nothing. */
  public Submission {
    openKeys = Set.copyOf(openKeys);
    if (!Set.of(COHORT, QUORUM).containsAll(openKeys)
        || (!hasDefaults(job) && !openKeys.isEmpty())) {
      throw UserErrorException.usage(
          "open-keys may name only round.cohort and round.quorum, in a job with a base model or a table: leave it out");
    }
    fallbacks = fallbacks.stream().filter(other -> !other.equals(job)).distinct().toList();
    for (JobSpec other : fallbacks) {
      if ((!hasDefaults(job) && job.analysis() == null)
          || !other.name().equals(job.name())
          || !Objects.equals(other.study(), job.study())
          || !Objects.equals(other.validationSites(), job.validationSites())
          || !other.namedSites().equals(job.namedSites())
          || Stream.of(job, Exchanges.withOwnNoise(job))
              .noneMatch(allowed -> Objects.equals(other.privacy(), allowed.privacy()))) {
        throw UserErrorException.usage(
            "fallbacks are for a job with a base model or a table, and must keep its name, study, sites and privacy: leave them out");
      }
    }
  }

  /** Whether a job of this kind may have defaults that depend on its sites. */
  public static boolean hasDefaults(JobSpec job) {
    return job.model().base() != null || job.data().features() != null;
  }

  /** For a job whose stated keys are not known. */
  public Submission(JobSpec job, List<JobSpec> fallbacks, Set<String> openKeys) {
    this(job, fallbacks, openKeys, Optional.empty());
  }

  /** For a job that states its cohort and quorum. */
  public Submission(JobSpec job, List<JobSpec> fallbacks) {
    this(job, fallbacks, Set.of());
  }

  /** Whether the job alone says everything. */
  public boolean isPlain() {
    return fallbacks.isEmpty() && openKeys.isEmpty() && stated.isEmpty();
  }

  /** Returns it as release f0be87fc reads it. */
  public Submission withoutStatedKeys() {
    return new Submission(job, fallbacks, openKeys);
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
    return mapped(each -> withCohort(each, found.cohort(), quorum));
  }

  /** Returns it with a change to its job and to each fallback. */
  public Submission mapped(UnaryOperator<JobSpec> change) {
    return new Submission(
        change.apply(job), fallbacks.stream().map(change).toList(), openKeys, stated);
  }

  /** Whether its sites may add their common values to it. */
  public boolean takesValues() {
    return SiteValues.mayEnter(job)
        && stated.filter(keys -> keys.takes(FineTuningDefaults.NewDefault.SITE_VALUES)).isPresent();
  }

  /** Whether the sites' sizes may change its rounds. */
  public boolean hasOpenRounds() {
    return stated.filter(keys -> FittedRounds.applies(keys, job)).isPresent();
  }

  /** Whether the sites' sizes may change the steps of its small sites. */
  public boolean hasOpenSteps() {
    return job.schedule() != null
        && stated.filter(keys -> !keys.states("schedule.min-steps")).isPresent();
  }

  /** Whether the sites' sizes decide the sample rate of its joint steps. */
  public boolean hasOpenRate() {
    return JointSteps.areIn(job)
        && stated.filter(keys -> !keys.states(FineTuningDefaults.SAMPLE_RATE)).isPresent();
  }

  /** Returns it with the open rounds, steps and rate that the sites' sizes have called for. */
  public Submission sizedAs(JobSpec found) {
    if (hasOpenRate() && JointSteps.areIn(found)) {
      return mapped(each -> JointSteps.withRate(each, found.local().sampleRate()));
    }
    Submission sized = withRoundsOf(found);
    return hasOpenSteps() && found.schedule() != null
        ? sized.mapped(
            each ->
                each.schedule() == null
                    ? each
                    : BalancedRounds.withMinSteps(each, found.schedule().minSteps()))
        : sized;
  }

  private Submission withRoundsOf(JobSpec found) {
    if (!FittedRounds.isFitted(found)) {
      return this; // each fallback keeps its own default
    }
    return mapped(
        each ->
            stated
                .filter(keys -> FittedRounds.applies(keys, each))
                .map(keys -> FittedRounds.withRounds(keys, each, found.rounds()))
                .orElse(each));
  }

  /**
   * Returns one of its jobs with these numbers, or unchanged if its other keys do not allow them.
   */
  public JobSpec withCohort(JobSpec job, int cohort, int quorum) {
    boolean statesServer = stated.filter(keys -> keys.states("server")).isPresent();
    try {
      return Kinds.with(
          statesServer ? job : BalancedRounds.withRateFor(job, quorum),
          "round",
          job.round().withCohort(cohort, quorum));
    } catch (IllegalArgumentException e) {
      LoggerFactory.getLogger(Submission.class)
          .warn(
              "job={} keeps round.cohort {}: {}", job.name(), job.round().cohort(), e.getMessage());
      return job;
    }
  }

  /** Returns it without the rounds of {@link ProseRule}, if the sites' texts may decide that. */
  public Optional<Submission> forProse() {
    List<JobSpec> others = choices().stream().filter(each -> !ProseRule.appliesTo(each)).toList();
    return stated
        .filter(keys -> choices().stream().anyMatch(each -> ProseRule.mayChangeRounds(keys, each)))
        .filter(any -> others.stream().anyMatch(each -> each.schedule() == null))
        .map(any -> new Submission(others.get(0), others, openKeys, stated));
  }

  /** The job, and then its fallbacks. */
  public List<JobSpec> choices() {
    return Stream.concat(Stream.of(job), fallbacks.stream()).toList();
  }

  /** Returns the base models of the job and of its fallbacks, one for each file. */
  public List<BaseModel> bases() {
    Map<String, BaseModel> byDigest = new LinkedHashMap<>();
    choices().stream()
        .flatMap(each -> Stream.ofNullable(each.model().base()))
        .forEach(base -> byDigest.putIfAbsent(base.digest(), base));
    return List.copyOf(byDigest.values());
  }

  /** The job's JSON. Any fallbacks are its first key, each as a merge patch (RFC 7386). */
  public byte[] toJson() {
    if (isPlain()) {
      return job.toJson();
    }
    ObjectNode keys = JobKeys.of(job);
    ObjectNode all = keys.objectNode();
    all.putArray(KEY)
        .addAll(fallbacks.stream().map(other -> patch(keys, JobKeys.of(other))).toList());
    openKeys.stream().sorted().forEach(all.putArray(OPEN_KEYS)::add);
    stated.ifPresent(known -> all.putRawValue(STATED, new RawValue(known.toJson())));
    all.setAll(keys);
    byte[] json = all.toString().getBytes(StandardCharsets.UTF_8);
    if (json.length > ConfigReader.MAX_CONFIG_BYTES && stated.isPresent()) {
      LoggerFactory.getLogger(Submission.class)
          .warn(
              "The job is too long to be sent with its stated keys, so a clone will keep its defaults.");
      return withoutStatedKeys().toJson();
    }
    if (json.length > ConfigReader.MAX_CONFIG_BYTES && !fallbacks.isEmpty()) {
      LoggerFactory.getLogger(Submission.class)
          .warn("The job is too long to be sent with its fallback for older sites.");
      return new Submission(job, fallbacks.subList(0, fallbacks.size() - 1), openKeys).toJson();
    }
    return json;
  }

  /** Reads {@link #toJson}, or the YAML of a job. */
  public static Submission read(byte[] text, String source) {
    if (!new String(text, StandardCharsets.UTF_8).startsWith("{\"" + KEY + "\":")) {
      JobSpec job = ConfigReader.readYamlText(text, JobSpec.class, source); // refuses model.from
      return new Submission(job, List.of(), Set.of(), Optional.of(StatedJob.parse(text, source)));
    }
    ObjectNode keys = ConfigReader.readJson(text, ObjectNode.class, source);
    JsonNode open = Objects.requireNonNullElse(keys.remove(OPEN_KEYS), keys.arrayNode());
    if (!open.isArray()) {
      throw UserErrorException.usage(source + ": open-keys must be a list");
    }
    Optional<StatedJob> stated =
        Optional.ofNullable(keys.remove(STATED))
            .map(json -> StatedJob.fromJson(json.toString(), source));
    JsonNode patches = keys.remove(KEY);
    if (!patches.isArray()
        || patches.size() > MAX_FALLBACKS
        || !patches.valueStream().allMatch(JsonNode::isObject)) {
      throw UserErrorException.usage(
          "%s: fallbacks must be a list of at most %s groups of keys"
              .formatted(source, MAX_FALLBACKS));
    }
    JobSpec job = JobKeys.job(keys, source);
    // Keys that give another job would mislead whoever clones this one.
    stated = stated.filter(known -> known.gives(job));
    return new Submission(
        job,
        patches
            .valueStream()
            .map(patch -> JobKeys.job(patched(keys.deepCopy(), patch), source))
            .toList(),
        open.valueStream().map(JsonNode::asText).collect(Collectors.toSet()),
        stated);
  }

  /** Names the keys that a fallback changes. */
  public List<String> changedKeys(JobSpec fallback) {
    return JobKeys.names(patch(JobKeys.of(job), JobKeys.of(fallback))).toList();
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
}
