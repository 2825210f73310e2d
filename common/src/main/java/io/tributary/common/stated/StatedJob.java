package io.tributary.common.stated;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.algorithm.LocalTraining.Head;
import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.YamlTree;
import io.tributary.common.head.ClassMatch;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.StoredJobs;
import io.tributary.common.job.TableDefaults;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.program.Exchanges;
import io.tributary.common.time.Timeout;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A job as it was written. {@link #resolve} is the one function that turns it into a whole job. It
 * is stored beside that job, outside its digest, and no site gets it.
 *
 * @param source how messages call it
 * @param pretrained what {@code model.from} names, once that was read
 * @param start the model of {@code model.initial-weights}, if it is known
 * @param impliedHead the default that {@code --from-head} or a simulation's functions call for
 */
@NullMarked
public record StatedJob(
    ObjectNode keys,
    String source,
    @Nullable Pretrained pretrained,
    @Nullable TransformerConfig start,
    @Nullable Head impliedHead) {
  private static final int FORMAT = 2;

  /** A whole job, and the reason of each key or group that a rule has filled. */
  public record Resolved(StatedJob stated, JobSpec job, Map<String, String> reasons) {}

  record Stored(
      int format,
      ObjectNode keys,
      @Nullable Pretrained pretrained,
      @Nullable TransformerConfig start,
      @Nullable Head impliedHead) {
    Stored {
      Checks.required("keys", keys);

      if (keys.path("model").has("from")) {
        Checks.required("pretrained", pretrained);
      }
    }
  }

  public static StatedJob of(ObjectNode keys, String source) {
    return new StatedJob(keys, source, null, null, null);
  }

  /** Stands in where the stated keys are not known. It states every key. */
  public static StatedJob copyOf(JobSpec job) {
    return of(JobKeys.of(job), "job " + job.name());
  }

  /** Reads the text of a job's file. Its checkpoint is not read yet. */
  public static StatedJob parse(byte[] yaml, String source) {
    // The reader of the text names the line of an error.
    JobSpec asText =
        UnresolvedJob.of(yaml, source).isPresent() || comparisonIn(yaml, source).isPresent()
            ? null
            : ConfigReader.readYamlText(yaml, JobSpec.class, source);
    StatedJob stated = of((ObjectNode) YamlTree.read(yaml, source, JobSpec.class), source);
    // A tree loses the spelling of a bare name such as 007 where a group of keys may stand too.
    return asText == null || stated.gives(asText) ? stated : copyOf(asText);
  }

  /** Returns the keys of a file that has a list under {@code compare}. */
  public static Optional<ObjectNode> comparisonIn(byte[] yaml, String source) {
    return new String(yaml, StandardCharsets.UTF_8).contains(ComparisonJob.KEY)
            && YamlTree.read(yaml, source, JobSpec.class) instanceof ObjectNode keys
            && keys.path(ComparisonJob.KEY).isArray()
        ? Optional.of(keys)
        : Optional.empty();
  }

  boolean gives(JobSpec job) {
    try {
      return resolve(job.round()::cohort).job().equals(job);
    } catch (UserErrorException e) {
      return false;
    }
  }

  /**
   * Returns the whole job.
   *
   * @param sites how many there are; asked only if the job leaves its cohort to them
   */
  public Resolved resolve(IntSupplier sites) {
    try {
      if (keys.path("model").has("from")) {
        return FineTuningResolver.resolve(this, sites);
      }
    } catch (IllegalArgumentException e) {
      throw UserErrorException.inFile(source, String.valueOf(e.getMessage()), e);
    }
    ObjectNode job = keys.deepCopy();
    ComparisonJob.fillIn(job, sites);
    if (!isCopy()) {
      JobKeys.keepStatedWeight(job);
    }
    Map<String, String> reasons = TableDefaults.fillIn(job, impliedHead != Head.TRAINED, sites);

    return new Resolved(this, JobKeys.job(job, source), reasons);
  }

  /** Returns what it asks of its checkpoint; empty without {@code model.from}. */
  public Optional<UnresolvedJob> unresolved() {
    return keys.path("model").has("from")
        ? Optional.of(new UnresolvedJob(keys.deepCopy(), source))
        : Optional.empty();
  }

  /** Whether its keys are those of a whole job, so that they do not tell what a user chose. */
  public boolean isCopy() {
    return !keys.path("model").has("from") && JobKeys.hasAllDefaults(keys);
  }

  public boolean states(String key) {
    return JobKeys.has(keys, key);
  }

  /** Whether it has initial weights. No default may then change their tensors. */
  public boolean startsFromWeights() {
    return states("model.initial-weights") || continuedWeights() != null;
  }

  /** Returns the digest of the model that {@code model.from} names, if the job goes on from it. */
  public @Nullable String continuedWeights() {
    return pretrained == null || states("model.initial-weights") ? null : pretrained.weights();
  }

  /** Whether a solved head stays close to that of the initial weights. */
  boolean continuesHead() {
    return keys.at("/local/head").asText().equals(Head.CONTINUED.toString())
        || (startsFromWeights()
            && start != null
            && pretrained != null
            && start.head().kind() == pretrained.model().head().kind());
  }

  boolean asksForSolvedHead() {
    return Set.of(Exchanges.SOLVED, Head.NOISY.toString(), Head.CONTINUED.toString())
        .contains(keys.at("/local/head").asText());
  }

  boolean isPrivate() {
    return keys.at("/privacy/protect").asText().equals("record");
  }

  /** Whether a user has chosen the job's server optimizer. A copy holds the default one too. */
  public boolean choseServerOf(JobSpec job) {
    return states("server")
        && !(isCopy()
            && TunedDefaults.followsData(job)
            && (job.server().equals(FineTuningDefaults.SERVER)
                || job.method() == Method.BALANCED_ROUNDS));
  }

  /** Returns the {@link Submission#openKeys}. A list of sites states the cohort too. */
  public Set<String> openKeys() {
    return Stream.of(Submission.COHORT, Submission.QUORUM)
        .filter(key ->
            (states("model.from")
                    || TableDefaults.takesAllSites(keys)
                    || (states(ComparisonJob.KEY) && key.equals(Submission.COHORT)))
                && !states(Submission.COHORT)
                && !states(key.equals(Submission.COHORT) ? "sites" : key))
        .collect(Collectors.toSet());
  }

  /** Returns the keys under {@code round} whose time is stated, and looks like a default. */
  public List<String> statedTimes() {
    return Stream.of(Timeout.values())
        .filter(any -> !isCopy())
        .filter(time -> time.isDefault(keys.path("round").path(time.key()).asLong(), true))
        .map(Timeout::key)
        .toList();
  }

  public StatedJob on(Pretrained checkpoint) {
    return new StatedJob(keys, source, checkpoint, start, impliedHead);
  }

  public StatedJob implying(Head head) {
    return new StatedJob(keys, source, pretrained, start, head);
  }

  /** Returns it with the model of its initial weights, if that has the same checkpoint. */
  public StatedJob startingFrom(ModelConfig weights) {
    return weights instanceof TransformerConfig model && hasCheckpoint(model.base())
        ? new StatedJob(keys, source, pretrained, model, impliedHead)
        : this;
  }

  public boolean hasCheckpoint(@Nullable BaseModel base) {
    return pretrained != null
        && base != null
        && base.digest().equals(pretrained.model().base().digest());
  }

  /** Returns a new job with edited keys. The values are YAML. */
  public StatedJob edited(List<String> unset, Map<String, String> set, String option, String name) {
    ObjectNode changed = keys.deepCopy();
    unset.forEach(key -> JobKeys.unset(changed, key));
    JobKeys.set(changed, option, set);
    return of(changed, name).knowing(this);
  }

  /** Returns it with what was read for another job, as far as that still holds. */
  public StatedJob knowing(StatedJob other) {
    Predicate<String> same = key -> JobKeys.at(keys, key).equals(JobKeys.at(other.keys, key));
    Pretrained known =
        unresolved()
            .flatMap(own -> other.checkpointFor(own, states("model.initial-weights")))
            .orElse(null);
    boolean sameStart =
        (startsFromWeights() || (known != null && known.weights() != null))
            && Stream.of("model.from", "model.initial-weights").allMatch(same);
    return new StatedJob(
        keys,
        source,
        known,
        sameStart ? other.start : null,
        sameStart && readsTheDataOf(other) ? other.impliedHead : null);
  }

  /** A new head can get other classes without reading the checkpoint again. */
  private Optional<Pretrained> checkpointFor(UnresolvedJob asked, boolean bringsWeights) {
    UnresolvedJob own = unresolved().filter(asked::asksNoMoreThan).orElse(null);
    if (own == null || pretrained == null) {
      return Optional.empty();
    }
    if (Objects.equals(asked.classes(), own.classes())) {
      return Optional.of(pretrained);
    }
    boolean fits =
        asked.classes() != null
            && pretrained.classes() != null
            && !pretrained.model().base().classifier()
            && (bringsWeights || ClassMatch.overlap(asked.classes(), pretrained.classes()));
    return fits ? Optional.of(pretrained.withClasses(asked.classes())) : Optional.empty();
  }

  /** Returns it for the case that its initial weights are the result of another job. */
  public StatedJob continuing(StatedJob before, JobSpec result) {
    StatedJob next = startingFrom(result.modelConfig());
    // Solving anew on other data would forget what the head has learned.
    return result.method().solvesHead() && readsTheDataOf(before)
        ? next.implying(Head.SOLVED)
        : next;
  }

  private boolean readsTheDataOf(StatedJob other) {
    return Stream.of("sites", "dataset")
        .allMatch(key -> keys.path(key).equals(other.keys.path(key)));
  }

  /** Initial weights that have a new head keep it, even where the checkpoint's own would fit. */
  JobSpec withNewHeadIfItHadOne(JobSpec job, BaseModel before) {
    List<String> classes = unresolved().map(UnresolvedJob::classes).orElse(null);
    if (!hasCheckpoint(before)
        || before.classifier()
        || !job.model().base().classifier()
        || classes == null) {
      return job;
    }
    JobSpec replaced = Kinds.with(job, "model", Kinds.with(job.model(), "base", before));
    return job.data().classes() == null
        ? replaced
        : Kinds.with(replaced, "data", Kinds.with(job.data(), "classes", classes));
  }

  public String toJson() {
    return new String(
        ConfigReader.toCanonicalJson(new Stored(FORMAT, keys, pretrained, start, impliedHead)),
        StandardCharsets.UTF_8);
  }

  /** Reads {@link #toJson}, in today's format or the first. */
  public static StatedJob fromJson(String json, String source) {
    ObjectNode tree =
        ConfigReader.readJson(json.getBytes(StandardCharsets.UTF_8), ObjectNode.class, source);
    int format = tree.path("format").asInt();
    if (format == 1) { // it named the defaults that the job took, and the release that it pinned
      tree.remove("defaults");
      if (tree.get("keys") instanceof ObjectNode keys) {
        tree.set("keys", StoredJobs.withTodaysNames(keys).without("defaults"));
      }
    } else if (format != FORMAT) {
      throw UserErrorException.usage(
          "%s: the keys that the job set have format %s, but this version reads formats up to %s: upgrade Tributary"
              .formatted(source, format, FORMAT));
    }
    Stored stored =
        ConfigReader.readJson(
            tree.toString().getBytes(StandardCharsets.UTF_8), Stored.class, source);
    return new StatedJob(
        stored.keys(), source, stored.pretrained(), stored.start(), stored.impliedHead());
  }
}
