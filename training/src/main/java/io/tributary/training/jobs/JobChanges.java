package io.tributary.training.jobs;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.algorithm.internal.StatedWeight;
import io.tributary.common.base.Submission;
import io.tributary.common.base.TunedDefaults;
import io.tributary.common.base.UnresolvedJob;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OldSpelling;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.config.YamlTree;
import io.tributary.common.exchange.Exchanges;
import io.tributary.common.job.JobSpec;
import io.tributary.common.time.Timeout;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What {@code tributary job clone} makes different: keys of a job, named as in its file with dots
 * between them. What comes out has passed the same checks as a job file.
 */
public final class JobChanges {
  private static final Logger LOG = LoggerFactory.getLogger(JobChanges.class);

  private JobChanges() {}

  /**
   * A job like another.
   *
   * @param unset keys that are left out, so that they have their defaults; done first
   * @param set values by key, each as YAML
   * @throws UserErrorException naming the key, if there is no such key or the whole is no job
   */
  public static JobSpec apply(JobSpec job, List<String> unset, Map<String, String> set) {
    ObjectNode tree = ConfigReader.readJson(job.toJson(), ObjectNode.class, "the job");
    boolean keepMayBeDefault = TunedDefaults.canKeepBest(tree) && !set.containsKey("keep");
    for (String key : unset) {
      String[] path = path("--unset", key);
      ObjectNode parent = parent(tree, path, null);
      if (parent == null || parent.remove(path[path.length - 1]) == null) {
        throw new UserErrorException(
            Kind.USAGE, "--unset " + key + ": the job does not state that key; leave it out");
      }
    }
    change(tree, "--set", set);
    Timeout.mark(
        tree.path("round"), key -> set.containsKey("round") || set.containsKey("round." + key));
    if (set.containsKey("update") || set.containsKey("update.max-weight")) {
      StatedWeight.mark(tree);
    }
    if (TunedDefaults.followsData(job)) {
      yieldDefaults(tree, set.keySet(), keepMayBeDefault);
    }
    if (set.containsKey("sites") && !set.containsKey("round") && !set.containsKey("round.cohort")) {
      followSites(job, tree, set.containsKey("round.quorum"));
    }
    JobSpec clone =
        ConfigReader.readJson(
            tree.toString().getBytes(StandardCharsets.UTF_8), JobSpec.class, "the cloned job");
    if (Exchanges.SOLVED.equals(set.get("local.head")) && !Exchanges.areIn(clone)) {
      throw UserErrorException.usage(Exchanges.CANNOT_SOLVE);
    }
    return needsTrainedHead(clone, set.keySet()) ? Exchanges.without(clone) : clone;
  }

  /** Solving would ignore a head's stated steps, and forget what it has learned from other data. */
  private static boolean needsTrainedHead(JobSpec clone, Set<String> set) {
    boolean statesTraining =
        set.stream()
            .anyMatch(key -> key.startsWith("local.") && !key.startsWith("local.class-weights"));
    boolean otherData = set.contains("sites") || set.contains("dataset");
    return !set.contains("local.head")
        && ((Exchanges.areAllOf(clone) && statesTraining)
            || (clone.model().initialWeights() != null && otherData));
  }

  /** The same for a job's fallbacks. Those that do not go with the changes are left out. */
  public static Submission apply(Submission source, List<String> unset, Map<String, String> set) {
    JobSpec clone = apply(source.job(), unset, set);
    List<JobSpec> fallbacks = new ArrayList<>();
    for (JobSpec fallback : source.fallbacks()) {
      try {
        JobSpec changed = apply(fallback, unset, set);
        if (changed.model().base() != null
            && (clone.model().initialWeights() == null || changed.model().equals(clone.model()))) {
          fallbacks.add(changed);
        }
      } catch (UserErrorException e) {
        LOG.debug("the clone has no fallback like its source's", e);
      }
    }
    Set<String> open = new HashSet<>(source.openKeys());
    open.removeAll(set.keySet());
    if (set.containsKey("round")
        || set.containsKey(Submission.COHORT)
        || clone.model().base() == null) {
      open.clear();
    }
    return new Submission(clone, fallbacks, open);
  }

  /** A stored job states its defaults too. They give way to changes that do not go with them. */
  private static void yieldDefaults(ObjectNode clone, Set<String> set, boolean keepMayBeDefault) {
    boolean noisy = clone.at("/privacy/protect").asText().equals("record");
    if (keepMayBeDefault && (noisy || !TunedDefaults.canKeepBest(clone))) {
      clone.remove("keep");
    }
    boolean steps = set.contains("local.steps");
    boolean epochs = set.contains("local.epochs");
    if (set.contains("local") || !(steps || epochs || noisy)) {
      return;
    }
    ObjectNode local = clone.withObjectProperty("local");
    if (set.stream().noneMatch(key -> key.startsWith("local.site-steps"))) {
      local.remove("site-steps"); // stated steps are taken in full
    }
    if (!epochs) {
      local.remove("epochs");
      local.putIfAbsent("steps", local.numberNode(UnresolvedJob.STEPS));
    } else if (!steps) {
      local.remove("steps");
    }
  }

  /**
   * A stored job states its cohort. One that stood for all sites, or is too large now, follows the
   * new list.
   */
  private static void followSites(JobSpec before, ObjectNode clone, boolean quorumIsSet) {
    int sites = clone.path("sites").size();
    int cohort = before.round().cohort();
    boolean tookAll = before.analysis() != null || cohort == before.namedSites().size();
    if (sites > 0
        && (tookAll || cohort > sites)
        && clone.get("round") instanceof ObjectNode round) {
      round.put("cohort", sites);
      if (!quorumIsSet && before.round().quorum() >= Math.min(cohort, sites)) {
        round.put("quorum", sites);
      }
    }
  }

  /**
   * A job's file with other values, as YAML. Unlike a clone it has only the keys that were stated,
   * so that a default which follows from a changed key follows anew.
   *
   * @param option how the user has asked for the changes
   */
  public static String ofFile(Path file, String option, Map<String, String> set) {
    return ofFile(file, option, set, () -> JobFiles.DEFAULT_SITES);
  }

  /**
   * The same for so many sites. A directory in {@code model.from} becomes absolute, so that the
   * text can be saved anywhere.
   */
  public static String ofFile(
      Path file, String option, Map<String, String> set, IntSupplier sites) {
    Path directory = file.toAbsolutePath().getParent();
    JobSpec stated = JobFiles.read(file, sites);
    ObjectNode tree =
        (ObjectNode) YamlTree.read(ConfigReader.bytesOf(file), file.toString(), JobSpec.class);
    if (!JobFiles.fromYaml(ConfigReader.toYaml(tree), directory, file.toString(), sites)
        .equals(stated)) {
      throw UserErrorException.usage(
          file + " has a value that changes when it is written again: rename it");
    }
    change(tree, option, set);
    String source = file + " with " + set;
    if (tree.get("model") instanceof ObjectNode model && model.has("from")) {
      var unusedChecked = JobFiles.fromYaml(ConfigReader.toYaml(tree), directory, source, sites);
      String from = model.get("from").asText();
      Stream.of(directory.resolve(from), Path.of(from))
          .filter(Files::isDirectory)
          .findFirst()
          .ifPresent(found -> model.put("from", realPath(found)));
    } else {
      var unusedChecked =
          ConfigReader.readJson(
              tree.toString().getBytes(StandardCharsets.UTF_8), JobSpec.class, source);
    }
    return ConfigReader.toYaml(tree);
  }

  /** {@link JobOutline#beforeReading} of a job's file with other values. */
  public static Optional<JobOutline> outline(Path file, String option, Map<String, String> set) {
    if (!(YamlTree.read(ConfigReader.bytesOf(file), file.toString(), JobSpec.class)
        instanceof ObjectNode tree)) {
      return Optional.empty();
    }
    change(tree, option, set);
    return JobOutline.beforeReading(
        ConfigReader.toYaml(tree).getBytes(StandardCharsets.UTF_8),
        file.toAbsolutePath().getParent(),
        file.toString());
  }

  private static String realPath(Path directory) {
    try {
      return directory.toRealPath().toString();
    } catch (IOException e) {
      throw UserErrorException.failed(
          "model.from %s cannot be read (%s): check its permissions"
              .formatted(directory, OneLine.of(e)),
          e);
    }
  }

  private static void change(ObjectNode tree, String option, Map<String, String> set) {
    for (Map.Entry<String, String> change : set.entrySet()) {
      String[] path = path(option, change.getKey());
      JsonNode value =
          YamlTree.read(
              change.getValue().getBytes(StandardCharsets.UTF_8),
              option + " " + change.getKey(),
              JobSpec.class,
              path);
      parent(tree, path, option).set(path[path.length - 1], value);
    }
  }

  private static String[] path(String option, String key) {
    if (key.equals("task")) {
      OldSpelling.noteOnce("the key task", "objective");
      return new String[] {"objective"};
    }
    String[] path = key.split("\\.", -1);
    for (String part : path) {
      if (part.isBlank()) {
        throw new UserErrorException(
            Kind.USAGE,
            option + " " + key + ": name a key of the job, such as local.learning-rate");
      }
    }
    return path;
  }

  /**
   * The group that a key stands in. Where it is missing: made for an option that sets, else null.
   */
  private static ObjectNode parent(ObjectNode tree, String[] path, String setter) {
    boolean make = setter != null;
    ObjectNode at = tree;
    for (int i = 0; i < path.length - 1; i++) {
      JsonNode next = at.get(path[i]);
      if (next instanceof ObjectNode group) {
        at = group;
      } else if (next != null && make) {
        throw new UserErrorException(
            Kind.USAGE,
            "%s %s: %s is a value, not a group of keys"
                .formatted(setter, String.join(".", path), path[i]));
      } else if (make) {
        at = at.putObject(path[i]);
      } else {
        return null;
      }
    }
    return at;
  }
}
