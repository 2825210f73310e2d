package io.tributary.common.stated;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.algorithm.LocalTraining.Head;
import io.tributary.common.head.LastLayer;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.Exchanges;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Edits a job's stated keys for a clone or a plan's alternative, with the keys that must follow.
 */
@NullMarked
public final class EditedJobs {
  private EditedJobs() {}

  /**
   * Returns the keys of the new job. If the source's are not known, its whole job stands for them.
   *
   * @param unset keys that are left out, so that they have their defaults; done first
   * @param set values by key, each as YAML
   */
  public static StatedJob of(
      Submission source, List<String> unset, Map<String, String> set, String name) {
    StatedJob before = source.stated().orElseGet(() -> StatedJob.copyOf(source.job()));
    StatedJob edited = before.edited(unset, set, "--set", name);
    followSites(source.job(), edited.keys(), set.keySet());
    if (before.isCopy()) {
      followHead(source.job(), edited.keys(), set.keySet());
      if (set.containsKey("update.max-weight")) {
        JobKeys.keepStatedWeight(edited.keys());
      }
    }
    return edited;
  }

  /** A stated cohort that stood for all sites, or is too large now, follows the new list. */
  private static void followSites(JobSpec before, ObjectNode keys, Set<String> set) {
    if (!set.contains("sites")
        || set.contains("round")
        || set.contains(Submission.COHORT)
        || !JobKeys.has(keys, Submission.COHORT)) {
      return;
    }
    int sites = keys.path("sites").size();
    int cohort = before.round().cohort();
    boolean tookAll = before.method().isAnalysis() || cohort == before.namedSites().size();
    if (sites > 0 && (tookAll || cohort > sites) && keys.get("round") instanceof ObjectNode round) {
      round.put("cohort", sites);
      if (!set.contains(Submission.QUORUM)
          && round.has("quorum")
          && before.round().quorum() >= Math.min(cohort, sites)) {
        round.put("quorum", sites);
      }
    }
  }

  /**
   * A whole job states its head's size and solver, which a file leaves to its classes and start.
   */
  private static void followHead(JobSpec before, ObjectNode keys, Set<String> set) {
    int classes = keys.at("/data/classes").size();
    if (set.contains("data.classes")
        && set.stream().noneMatch(key -> key.startsWith("model.head"))
        && before.model().base() != null
        && LastLayer.of(before.modelConfig()).isPresent()
        && classes != keys.at("/model/head/classes").asInt()) {
      keys.withObject("/model/head").put("classes", classes).remove("prior");
    }
    // Solving anew would forget the classes that have no records in the new job.
    if (set.contains("model.initial-weights")
        && keys.at("/local/head").asText().equals(Exchanges.SOLVED)
        && !set.contains("local.head")) {
      keys.withObjectProperty("local").put("head", Head.CONTINUED.toString());
    }
  }
}
