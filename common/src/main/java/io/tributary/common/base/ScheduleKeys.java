package io.tributary.common.base;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.ServerRules;
import io.tributary.common.base.FineTuningDefaults.NewDefault;
import io.tributary.common.job.internal.keys.JobKeys;
import io.tributary.common.model.HeadRules;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Decides whether a file without the key {@code schedule} gets balanced rounds. */
@NullMarked
final class ScheduleKeys {
  private ScheduleKeys() {}

  static boolean asksForNone(StatedJob stated) {
    JsonNode schedule = stated.keys().path("schedule");
    return (schedule.isObject() ? schedule.path("name") : schedule).asText().equals("plain");
  }

  /** Whether balanced rounds are the default for such a model. */
  static boolean suit(StatedJob stated, HeadRules head, boolean lora) {
    return head.kind() == HeadRules.Kind.CAUSAL_LM
        && !stated.states("schedule")
        && !stated.isPrivate()
        && lora
        && stated.takes(NewDefault.BALANCED_ROUNDS)
        && stated.takes(NewDefault.PASS_OVER_ALL_ROUNDS);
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
