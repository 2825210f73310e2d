package io.tributary.common.stated;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.ServerRules;
import io.tributary.common.config.Checks;
import io.tributary.common.job.JobKeys;
import io.tributary.common.model.HeadRules;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Reads the key {@code schedule}, and decides whether a file without it gets balanced rounds. */
@NullMarked
final class ScheduleKeys {
  static final String PASSES = "local.site-steps.min-passes";

  private ScheduleKeys() {}

  static boolean asksForNone(StatedJob stated) {
    JsonNode schedule = stated.keys().path("schedule");
    return (schedule.isObject() ? schedule.path("name") : schedule).asText().equals("plain");
  }

  /** Moves {@code schedule.passes} to where a whole job has it. Returns whether it was there. */
  static boolean movePasses(ObjectNode job) {
    JsonNode passes =
        job.get("schedule") instanceof ObjectNode group ? group.remove("passes") : null;
    if (passes == null || passes.isNull()) {
      return false;
    } else if (!passes.isInt()) {
      throw new IllegalArgumentException(
          "schedule.passes is " + passes + " but must be a whole number");
    } else if (job.at("/schedule/name").asText().equals("plain")) {
      Checks.absent("schedule.passes", passes, "schedule.name balanced");
    }
    Checks.range("schedule.passes", passes.asInt(), 1, 10_000);
    if (!JobKeys.fill(job, PASSES, passes.asInt())) {
      throw new IllegalArgumentException(
          "schedule.passes sets " + PASSES + ": leave one of them out");
    }
    JobKeys.fill(job, "local.site-steps.least", 1);
    JobKeys.fill(job, "local.site-steps.most", LocalTraining.MAX_STEPS);
    return true;
  }

  /** Whether balanced rounds are the default for such a model. */
  static boolean suit(StatedJob stated, HeadRules head, boolean lora) {
    return head.kind() == HeadRules.Kind.CAUSAL_LM
        && !stated.states("schedule")
        && !stated.isPrivate()
        && lora;
  }

  /**
   * Names what a job has chosen of its own method. The schedule's values work only together, so
   * such a job gets none of them.
   */
  static List<String> ownMethod(StatedJob stated) {
    ObjectNode keys = stated.keys();
    List<String> chosen = new ArrayList<>();
    Stream.of(
            "local.steps",
            "local.epochs",
            "local.site-steps",
            "aggregation",
            "server",
            "update.max-weight",
            "stop-after")
        .filter(stated::states)
        .forEach(chosen::add);
    if (keys.path("rounds").asInt(BalancedRounds.ROUNDS) < BalancedRounds.MIN_ROUNDS) {
      chosen.add("rounds below " + BalancedRounds.MIN_ROUNDS);
    }
    if (keys.at("/update/max-abs").asDouble() > ServerRules.MAX_UPDATE_ABS) {
      chosen.add("update.max-abs");
    }
    if (!keys.at("/algorithm/name").asText("fedavg").equals("fedavg")) {
      chosen.add("algorithm");
    }
    if (keys.at("/local/optimizer").asText().equals("sgd")) {
      chosen.add("local.optimizer: sgd");
    }
    if (keys.path("keep").asText().equals("last")) {
      chosen.add("keep: last");
    }
    if (stated.impliedHead() == LocalTraining.Head.TRAINED) {
      chosen.add("the simulation's own functions");
    }
    if (!JobKeys.canKeepBest(keys)) {
      chosen.add("its other settings");
    }
    return chosen;
  }
}
