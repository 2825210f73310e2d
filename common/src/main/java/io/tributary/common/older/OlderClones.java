package io.tributary.common.older;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.base.FineTuningDefaults;
import io.tributary.common.base.Submission;
import io.tributary.common.base.TunedDefaults;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.exchange.Exchanges;
import io.tributary.common.head.LastLayer;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.internal.keys.HeadObstacles;
import io.tributary.common.job.internal.keys.JobKeys;
import io.tributary.common.older.marks.StatedMarks;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Changes a whole job whose stated keys are not known. Most of its defaults stay as they are. */
public final class OlderClones {
  private static final Logger LOG = LoggerFactory.getLogger(OlderClones.class);

  private OlderClones() {}

  /**
   * A job like another.
   *
   * @param unset keys that are left out, so that they have their defaults; done first
   * @param set values by key, each as YAML
   * @throws UserErrorException naming the key, if there is no such key or the whole is no job
   */
  public static JobSpec apply(JobSpec job, List<String> unset, Map<String, String> set) {
    ObjectNode tree = JobKeys.of(job);
    boolean keepMayBeDefault = JobKeys.canKeepBest(tree) && !set.containsKey("keep");
    for (String key : unset) {
      if (!JobKeys.unset(tree, key)) {
        throw UserErrorException.usage(
            "--unset " + key + ": the job does not state that key; leave it out");
      }
    }
    JobKeys.set(tree, "--set", set);
    StatedMarks.mark(
        tree, key -> set.containsKey(key) || set.containsKey(key.substring(0, key.indexOf('.'))));
    if (TunedDefaults.followsData(job)) {
      yieldDefaults(tree, set.keySet(), keepMayBeDefault);
    }
    followSites(job, tree, set.keySet());
    if (set.containsKey("data.classes")
        && set.keySet().stream().noneMatch(key -> key.startsWith("model.head"))
        && job.model().base() != null
        && LastLayer.of(job.modelConfig()).isPresent()
        && tree.at("/data/classes").size() != tree.at("/model/head/classes").asInt()) {
      tree.withObject("/model/head")
          .put("classes", tree.at("/data/classes").size())
          .remove("prior");
    }
    JobSpec clone = JobKeys.job(tree, "the cloned job");
    if (Exchanges.SOLVED.equals(set.get("local.head")) && !Exchanges.areIn(clone)) {
      throw UserErrorException.usage(HeadObstacles.refusal(clone));
    }
    return needsTrainedHead(clone, set.keySet()) ? Exchanges.without(clone) : clone;
  }

  /** Solving would ignore a head's stated steps, and forget what it has learned from other data. */
  private static boolean needsTrainedHead(JobSpec clone, Set<String> set) {

    boolean otherData = set.contains("sites") || set.contains("dataset");
    return !set.contains("local.head")
        && ((Exchanges.areAllOf(clone) && statesTraining(set))
            || (clone.model().initialWeights() != null
                && otherData
                && !Exchanges.continueHead(clone)));
  }

  private static boolean statesTraining(Set<String> set) {
    return set.stream()
        .anyMatch(key -> key.startsWith("local.") && !key.startsWith("local.class-weights"));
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
    if (set.containsKey("model.initial-weights")
        && !set.containsKey("local.head")
        && Exchanges.areIn(source.job())
        && !clone.protectsRecords()
        && (Exchanges.areIn(clone) || !statesTraining(set.keySet()))) {
      fallbacks.add(0, clone);
      clone = clone.withLocal(Kinds.with(clone.local(), "head", LocalTraining.Head.CONTINUED));
    }
    return new Submission(clone, fallbacks, open);
  }

  /** A stored job states its defaults too. They give way to changes that do not go with them. */
  private static void yieldDefaults(ObjectNode clone, Set<String> set, boolean keepMayBeDefault) {
    boolean noisy = clone.at("/privacy/protect").asText().equals("record");
    if (keepMayBeDefault && !JobKeys.canKeepBest(clone)) {
      clone.remove("keep");
    }
    boolean steps = set.contains("local.steps");
    boolean epochs = set.contains("local.epochs");
    if ((steps || epochs || noisy || set.contains("local"))
        && set.stream().noneMatch(key -> key.startsWith("schedule"))) {
      clone.remove("schedule");
    }
    if (set.contains("local") || !(steps || epochs || noisy)) {
      return;
    }
    ObjectNode local = clone.withObjectProperty("local");
    if (set.stream().noneMatch(key -> key.startsWith("local.site-steps"))) {
      local.remove("site-steps"); // stated steps are taken in full
    }
    if (!epochs) {
      local.remove("epochs");
      local.putIfAbsent("steps", local.numberNode(FineTuningDefaults.STEPS));
    } else if (!steps) {
      local.remove("steps");
    }
  }

  /** A stated cohort that stood for all sites, or is too large now, follows a clone's new list. */
  public static void followSites(JobSpec before, ObjectNode clone, Set<String> set) {
    if (!set.contains("sites")
        || set.contains("round")
        || set.contains(Submission.COHORT)
        || !JobKeys.has(clone, Submission.COHORT)) {
      return;
    }
    int sites = clone.path("sites").size();
    int cohort = before.round().cohort();
    boolean tookAll = before.analysis() != null || cohort == before.namedSites().size();
    if (sites > 0
        && (tookAll || cohort > sites)
        && clone.get("round") instanceof ObjectNode round) {
      round.put("cohort", sites);
      if (!set.contains(Submission.QUORUM)
          && round.has("quorum")
          && before.round().quorum() >= Math.min(cohort, sites)) {
        round.put("quorum", sites);
      }
    }
  }
}
