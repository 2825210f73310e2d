package io.tributary.common.job;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.ReadAs;
import io.tributary.common.head.NoisyVersion;
import io.tributary.common.job.internal.keys.DefaultsVersion;
import io.tributary.common.job.internal.keys.JobKeys;
import io.tributary.common.job.internal.keys.TableDefaults;
import io.tributary.common.older.marks.StatedMarks;
import io.tributary.common.time.Timeout;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Jobs as the release b11c14c knew them: with {@code task} in place of {@code objective}, with
 * fewer keys, and with other defaults.
 */
public final class TaskJobs {
  /** Its name of the metric {@code training-loss}. */
  public static final String TRAINING_LOSS = "training-loss-nats-per-token";

  private static final String TASK = "task";
  private static final String OBJECTIVE = "objective";

  /** The least that a job can state: an evaluation counted with any report. */
  private static final double ANY_REPORT = 0.01;

  /** All its keys, two levels deep. Its sites refuse any other. */
  private static final Pattern KNOWN =
      Pattern.compile(
          "name|seed|rounds|task"
              + "|aggregation\\.(byzantine|clipping-norm|keep|max-iterations|rule|trim-share)"
              + "|data\\.(classes|held-out-share|masked-share)"
              + "|local\\.(batch-size|epochs|gradient-clipping-norm|proximal-mu|site-steps|steps|weight-decay)"
              + "|(local|server)\\.(final-learning-rate|learning-rate|learning-rate-schedule|optimizer)"
              + "|model\\.(attention|biases|context-length|external|feed-forward|feed-forward-width|head|heads"
              + "|initial-weights|layers|norm|position|preset|recurrent|stack|tokenizer|tuning|vocabulary-size|width)"
              + "|round\\.(cohort|deadline-millis|evaluation-deadline-millis|max-attempts|over-selection|quorum"
              + "|rejoin-grace-millis|start-wait-millis)"
              + "|server\\.(beta1|beta2|momentum|tau)|update\\.(clipping-norm|max-abs|max-weight)");

  private static final List<String> BOUNDS = List.of("max-share", "max-norm-ratio");

  private TaskJobs() {}

  /** A job that says {@code task} alone has the old defaults. */
  public record Reading() implements ReadAs.Reading {
    @Override
    public boolean complete(JsonNode stated) {
      var unusedChecked = DefaultsVersion.in(stated);
      return StudyKeys.fillCohort(stated);
    }

    @Override
    public boolean completeYaml(JsonNode stated) {
      boolean written = !JobKeys.hasAllDefaults(stated);
      boolean marked = written && StatedMarks.mark(stated, key -> true);
      boolean maySolve = !DefaultsVersion.V0_3_0.isAfterThatOf(stated);
      NoisyVersion noisy =
          DefaultsVersion.V0_4_0.isAfterThatOf(stated) ? NoisyVersion.FIRST : NoisyVersion.SECOND;
      boolean filled =
          !TableDefaults.fillIn(stated, maySolve, noisy, () -> TableDefaults.UNKNOWN_SITES)
              .isEmpty();
      return complete(stated) || marked || filled;
    }

    @Override
    public Object meant(Object read, JsonNode stated) {
      if (stated.has(TASK)
          && stated.has(OBJECTIVE)
          && !stated.get(TASK).equals(stated.get(OBJECTIVE))) {
        throw new IllegalArgumentException(
            "task is %s but objective is %s: they are one key, so leave task out"
                .formatted(stated.get(TASK).asText(), stated.get(OBJECTIVE).asText()));
      }
      return stated.has(TASK) && !stated.has(OBJECTIVE)
          ? withOldDefaults((JobSpec) read, stated.path("aggregation")::hasNonNull)
          : read;
    }
  }

  private static JobSpec withOldDefaults(JobSpec job, Predicate<String> statesBound) {
    Map<String, Object> parameters = Kinds.parameters(job.aggregation().rule());
    BOUNDS.stream()
        .filter(statesBound.negate())
        .forEach(bound -> parameters.replace(bound, Double.POSITIVE_INFINITY));
    Map<String, Object> round = Kinds.parameters(job.round());
    round.putIfAbsent("evaluation-quorum", ANY_REPORT);
    round.putIfAbsent("stall-millis", RoundRules.MAX_WAIT_MILLIS);
    return Kinds.with(
        job.withAggregation(AggregationRules.of(job.aggregation().name(), parameters)),
        "round",
        Kinds.create(RoundRules.class, round));
  }

  /** Whether canonical JSON is of that release. */
  public static boolean isOne(byte[] json) {
    // Only `update` follows it, and no text of a user's can hold these bare quotation marks.
    return new String(json, StandardCharsets.UTF_8).contains("},\"task\":\"");
  }

  /**
   * What a job means where it goes on from a stored one. A file need not have said {@code task}:
   * then only the stored job tells which defaults it was written for.
   */
  public static JobSpec continuing(byte[] stored, JobSpec stated) {
    JobSpec begun = JobSpec.fromJson(stored);
    JobSpec job = withWeightOf(begun, withTimeoutsOf(begun, stated));
    if (job.analysis() != null) { // its model names the format in which it began
      return begun.analysis() == null ? job : Kinds.with(job, "model", begun.model());
    }
    if (!isOne(stored)) {
      return job;
    }
    Map<String, Object> usual = Kinds.parameters(AggregationRules.DEFAULT.rule());
    Map<String, Object> asked = Kinds.parameters(job.aggregation().rule());
    return withOldDefaults(job, bound -> !usual.get(bound).equals(asked.get(bound)));
  }

  /** Earlier releases lowered the weight that {@link StatedMarks} keeps. */
  private static JobSpec withWeightOf(JobSpec begun, JobSpec job) {
    if (!job.masksUpdates() || job.update().maxWeight() != StatedMarks.WEIGHT) {
      return job;
    }
    JobSpec lowered =
        job.withUpdate(Kinds.with(job.update(), "max-weight", UpdateRules.DEFAULT.maxWeight()));
    return lowered.update().equals(begun.update()) ? lowered : job;
  }

  /** A coordinator stores a stated time without its {@link Timeout} mark. */
  private static JobSpec withTimeoutsOf(JobSpec begun, JobSpec job) {
    Map<String, Object> before = Kinds.parameters(begun.round());
    Map<String, Object> round = Kinds.parameters(job.round());
    for (Timeout timeout : Timeout.values()) {
      if (before.get(timeout.key()) instanceof Long millis) {
        round.replace(timeout.key(), timeout.marked(millis), millis);
      }
    }
    return Kinds.with(job, "round", Kinds.create(RoundRules.class, round));
  }

  /**
   * The job's keys with both {@code objective} and {@code task}, for programs of either release.
   */
  public static ObjectNode withBothKeys(JobSpec job) {
    ObjectNode keys = ConfigReader.readJson(job.toJson(), ObjectNode.class, "the job");
    keys.set(TASK, keys.get(OBJECTIVE));
    return keys.set("update", keys.remove("update")); // keeps the keys sorted
  }

  /** The job for a site of that release: without what only the coordinator acts on. */
  public static byte[] forOldSite(JobSpec job) {
    return ConfigReader.toCanonicalJson(sitesPart(job));
  }

  private static SortedMap<String, JsonNode> sitesPart(JobSpec job) {
    ObjectNode keys =
        withBothKeys(job)
            .remove(
                List.of(OBJECTIVE, "keep", "stop-after", "evaluate", "study", "validation-sites"));
    keys.withObjectProperty("aggregation").remove(BOUNDS);
    keys.withObjectProperty("round").remove(List.of("stall-millis", "evaluation-quorum"));
    SortedMap<String, JsonNode> sorted = new TreeMap<>();
    keys.properties().forEach(key -> sorted.put(key.getKey(), key.getValue()));
    return sorted;
  }

  /** The first thing in a job that a site of that release cannot do. */
  public static Optional<String> unknownToOldSite(JobSpec job) {
    List<String> unknown = new ArrayList<>();
    sitesPart(job)
        .forEach(
            (name, group) -> {
              if (!group.isObject()) {
                unknown.add(name);
              }
              group
                  .properties()
                  .forEach(
                      key ->
                          unknown.add(
                              name
                                  + "."
                                  + key.getKey()
                                  + (key.getValue().asText().equals("none") ? ": none" : "")));
            });
    if (job.rounds() == 0) {
      unknown.add("rounds: 0");
    }
    if (job.data().heldOutShare() == 0) {
      unknown.add("data.held-out-share: 0");
    }
    return unknown.stream()
        .filter(KNOWN.asMatchPredicate().negate())
        .findFirst()
        .map(key -> key.equals("model.base") ? "model.from" : key);
  }

  /** A metric's name today. */
  public static String metric(String name) {
    return name.equals(TRAINING_LOSS) ? JobSpec.TRAINING_METRICS.get(0) : name;
  }

  /** Metrics under today's names. */
  public static Map<String, Double> newMetrics(Map<String, Double> metrics) {
    Map<String, Double> renamed = new LinkedHashMap<>();
    metrics.forEach(
        (name, value) -> renamed.put(metric(name), metrics.getOrDefault(metric(name), value)));
    return renamed;
  }

  /** Metrics under that release's names: its coordinators refuse any other. */
  public static Map<String, Double> oldMetrics(Map<String, Double> metrics) {
    Map<String, Double> renamed = new LinkedHashMap<>();
    metrics.forEach(
        (name, value) ->
            renamed.put(name.equals(metric(TRAINING_LOSS)) ? TRAINING_LOSS : name, value));
    return renamed;
  }
}
