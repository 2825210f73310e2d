package io.tributary.coordinator.internal.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.page.PageServer.Answer;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * Answers at the sites' port lack the keys of the release b11c14c. That release had no admin API
 * there, and the commands of b3dad301 on an operator's machine refuse keys that they do not know.
 * So those commands get no newer keys either.
 */
final class RemoteAnswers {
  private static final Map<String, String> RENAMED =
      Map.of(
          "run",
          "job",
          "task",
          "objective",
          "natsPerByte",
          "loss",
          "natsTotal",
          "lossTotal",
          "byteCount",
          "exampleCount",
          "heldOutNatsPerByteInitial",
          "heldOutLossInitial",
          "heldOutNatsPerByteFinal",
          "heldOutLossFinal");

  private static final List<String> NEWER_SCORES =
      List.of(
          "accuracyInterval",
          "aucInterval",
          "majorityP",
          "calibration",
          "brier",
          "averagePrecision",
          "thresholds");

  /** All that b3dad301 knows of a job in a list. */
  private static final List<String> JOB_KEYS =
      List.of(
          "job",
          "runId",
          "state",
          "reason",
          "round",
          "rounds",
          "modelDigest",
          "modelDirectory",
          "submittedAt");

  private RemoteAnswers() {}

  static Answer fitted(boolean strictReader, Answer answer) throws IOException {
    if (!answer.type().equals("application/json")) {
      return answer;
    }
    JsonNode body = Json.MAPPER.readTree(answer.body());
    boolean changed = strip(body);
    for (JsonNode scores : strictReader ? body.findValues("scores") : List.<JsonNode>of()) {
      if (scores instanceof ObjectNode record && record.has("accuracyInterval")) {
        record.remove(NEWER_SCORES);
        changed = true;
      }
    }
    for (JsonNode all : strictReader ? body.findValues("heldOut") : List.<JsonNode>of()) {
      changed |= stripAnswers(all);
      for (JsonNode site : all.path("sites")) {
        changed |= stripAnswers(site);
      }
    }
    for (JsonNode job : strictReader ? body.findParents("submittedAt") : List.<JsonNode>of()) {
      if (job instanceof ObjectNode record && record.path("runId").isTextual()) {
        int before = record.size();
        changed |= record.retain(JOB_KEYS).size() < before;
      }
    }
    return changed ? Answer.of(answer.code(), body) : answer;
  }

  private static boolean stripAnswers(JsonNode node) {
    return node instanceof ObjectNode record && record.remove("rightAnswers") != null;
  }

  private static boolean strip(JsonNode node) {
    boolean changed = false;
    for (Map.Entry<String, String> key : RENAMED.entrySet()) {
      // Counts by a user's own names may have such keys too, but neither `sites`, `site` nor
      // `rounds` beside them.
      if (node instanceof ObjectNode record
          && (node.has("sites") || node.has("site") || node.has("rounds"))
          && node.path(key.getKey()).equals(node.get(key.getValue()))) {
        record.remove(key.getKey());
        changed = true;
      }
    }
    for (JsonNode part : node) {
      changed |= strip(part);
    }
    return changed;
  }
}
