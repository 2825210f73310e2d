package io.tributary.common.stated;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.FixedSplit;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.RoundRules;
import io.tributary.common.job.SiteValues;
import io.tributary.common.model.BaseModel;
import io.tributary.common.program.JointSteps;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/**
 * A job as it is submitted, with what its file has left for the planner to fit to the sites.
 *
 * @param openKeys those of {@link #COHORT} and {@link #QUORUM} that the file leaves to the
 *     coordinator
 * @param stated empty for a job that a program has built
 */
@NullMarked
public record Submission(JobSpec job, Set<String> openKeys, Optional<StatedJob> stated) {
  public static final String COHORT = "round.cohort";
  public static final String QUORUM = "round.quorum";

  private static final String OPEN_KEYS = "open-keys";
  private static final String STATED = "stated";

  /** Where a whole job has the keys that only a file with {@code model.from} can state. */
  private static final Map<String, List<String>> MOVED =
      Map.of(
          "data.entities", List.of("data.classes"),
          "data.label", List.of("model.head.mean", "model.head.deviation"),
          "data.pairs", List.of("model.head.pairs"),
          "data.whole-image", List.of("model.base.vision.whole-image"),
          "data.window", List.of("model.base.vision.window"),
          "model.chat-format", List.of("model.base.chat-format", "model.base.chat-template"),
          "schedule.passes", List.of(ScheduleKeys.PASSES));

  public Submission {
    openKeys = Set.copyOf(openKeys);
    if (!Set.of(COHORT, QUORUM).containsAll(openKeys)
        || (!hasDefaults(job) && !openKeys.isEmpty())) {
      throw UserErrorException.usage(
          "open-keys may name only round.cohort and round.quorum, in a job with a base model, a table or compare: leave it out");
    }
  }

  /** Whether a job of this kind may have defaults that depend on its sites. */
  public static boolean hasDefaults(JobSpec job) {
    return job.model().base() != null || job.data().features() != null || job.compare() != null;
  }

  /** For a job that leaves nothing open. */
  public static Submission of(JobSpec job) {
    return new Submission(job, Set.of(), Optional.empty());
  }

  /** Takes the job that these keys have resolved to. */
  public static Submission of(StatedJob stated, JobSpec job) {
    return new Submission(job, stated.openKeys(), Optional.of(stated));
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
    return with(withCohort(job, found.cohort(), quorum));
  }

  /** Returns it with the masks and the least cell that a plan has added to such a job. */
  public Submission maskedAs(JobSpec found) {
    if (!found.masksUpdates() || found.protectsRecords()) {
      return this;
    }
    Submission masked =
        MaskedJobs.isPlain(job) && MaskedJobs.obstacle(this).isEmpty() ? MaskedJobs.of(this) : this;
    if (FixedSplit.holdsFor(found) && masked.job.masksUpdates() && !masked.job.protectsRecords()) {
      masked = masked.with(FixedSplit.set(masked.job, true));
    }
    Integer leastCell = found.privacy().leastCell();
    return leastCell != null
            && masked.job.masksUpdates()
            && masked.job.privacy().leastCell() == null
        ? masked.with(MaskedJobs.pooling(masked.job, leastCell))
        : masked;
  }

  /** Returns it with a job that has been fitted to its sites. */
  public Submission with(JobSpec fitted) {
    return new Submission(fitted, openKeys, stated);
  }

  /** Whether its sites may add their common values to it. */
  public boolean takesValues() {
    return SiteValues.mayEnter(job) && stated.isPresent();
  }

  /** Whether the sites' sizes may change its rounds. */
  public boolean hasOpenRounds() {
    return stated.filter(keys -> FittedRounds.applies(keys, job)).isPresent();
  }

  /** Whether the sites' sizes may change the steps of its small sites. */
  public boolean hasOpenSteps() {
    return job.method() == Method.BALANCED_ROUNDS
        && stated.filter(keys -> !keys.states("schedule.min-steps")).isPresent();
  }

  /** Whether the sites' sizes decide the sample rate of its joint steps. */
  public boolean hasOpenRate() {
    return job.method() == Method.JOINT_STEPS
        && stated.filter(keys -> !keys.states(PrivateDefaults.SAMPLE_RATE)).isPresent();
  }

  /** Returns it with the open rounds, steps and rate that the sites' sizes have called for. */
  public Submission sizedAs(JobSpec found) {
    if (hasOpenRate() && found.method() == Method.JOINT_STEPS) {
      return with(JointSteps.withRate(job, found.local().sampleRate()));
    }
    JobSpec sized =
        hasOpenRounds() && FittedRounds.isFitted(found)
            ? FittedRounds.withRounds(stated.orElseThrow(), job, found.rounds())
            : job;
    return with(
        hasOpenSteps() && found.method() == Method.BALANCED_ROUNDS
            ? BalancedRounds.withMinSteps(sized, found.schedule().minSteps())
            : sized);
  }

  /**
   * Returns a draft of its job with these numbers, or unchanged if its other keys do not allow
   * them.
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

  /**
   * Whether it means a job that has begun. Only the keys that either file states are compared, so
   * other defaults change nothing.
   */
  public boolean goesOnWith(Submission begun) {
    if (stated.isEmpty()) {
      return job.equals(begun.job);
    }
    // As they would be stored, so that equal numbers have equal types.
    ObjectNode file = StatedJob.fromJson(stated.get().toJson(), "the job").keys();
    Optional<ObjectNode> firstFile =
        begun.stated.filter(first -> !first.isCopy()).map(StatedJob::keys);
    ObjectNode wanted = JobKeys.of(job);
    ObjectNode stored = JobKeys.of(begun.job);
    // The sites may have added values or rounds, so a key that both files state alike is the same.
    Stream<String> doubtful =
        firstFile
            .map(first -> JobKeys.differences(first, file).stream())
            .orElseGet(() -> JobKeys.names(file).flatMap(Submission::places));
    return hasStartOf(begun.job)
        && doubtful.allMatch(key ->
            JobKeys.at(wanted, key).equals(JobKeys.at(stored, key))
                && (firstFile.isEmpty() || JobKeys.has(stored, key)));
  }

  private static Stream<String> places(String key) {
    return Stream.concat(
        Stream.of(key),
        MOVED.entrySet().stream()
            .filter(moved -> (key + ".").startsWith(moved.getKey() + "."))
            .flatMap(moved -> moved.getValue().stream()));
  }

  /** A name in {@code model.from} may have come to mean other weights. */
  private boolean hasStartOf(JobSpec other) {
    return Objects.equals(baseDigest(job), baseDigest(other))
        && Objects.equals(job.model().initialWeights(), other.model().initialWeights());
  }

  private static Optional<String> baseDigest(JobSpec job) {
    return Optional.ofNullable(job.model().base()).map(BaseModel::digest);
  }

  /** The job's JSON, with its open and its stated keys before its own. */
  public byte[] toJson() {
    if (openKeys.isEmpty() && stated.isEmpty()) {
      return job.toJson();
    }
    ObjectNode keys = JobKeys.of(job);
    ObjectNode all = keys.objectNode();
    openKeys.stream().sorted().forEach(all.putArray(OPEN_KEYS)::add);
    stated.ifPresent(known -> all.putRawValue(STATED, new RawValue(known.toJson())));
    all.setAll(keys);
    byte[] json = all.toString().getBytes(StandardCharsets.UTF_8);
    if (json.length > ConfigReader.MAX_CONFIG_BYTES && stated.isPresent()) {
      LoggerFactory.getLogger(Submission.class)
          .warn(
              "The job is too long to be sent with the keys that it set, so a clone will keep its defaults.");
      return new Submission(job, openKeys, Optional.empty()).toJson();
    }
    return json;
  }

  /** Reads {@link #toJson}, or the YAML of a job. */
  public static Submission read(byte[] text, String source) {
    if (!new String(text, StandardCharsets.UTF_8).startsWith("{\"" + OPEN_KEYS + "\":")) {
      JobSpec job = ConfigReader.readYamlText(text, JobSpec.class, source); // refuses model.from
      StatedJob stated = StatedJob.parse(text, source);
      return new Submission(
          job, hasDefaults(job) ? stated.openKeys() : Set.of(), Optional.of(stated));
    }
    ObjectNode keys = ConfigReader.readJson(text, ObjectNode.class, source);
    JsonNode open = keys.remove(OPEN_KEYS);
    if (!open.isArray()) {
      throw UserErrorException.usage(source + ": open-keys must be a list");
    }
    Optional<StatedJob> stated =
        Optional.ofNullable(keys.remove(STATED))
            .map(json -> StatedJob.fromJson(json.toString(), source));

    JobSpec job = JobKeys.job(keys, source);
    // Keys that give another job would mislead whoever clones this one.
    stated = stated.filter(known -> known.gives(job));
    return new Submission(
        job, open.valueStream().map(JsonNode::asText).collect(Collectors.toSet()), stated);
  }
}
