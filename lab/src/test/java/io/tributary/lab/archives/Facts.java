package io.tributary.lab.archives;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Compares a release's answer with today's. Numbers, digests and single words must be the same.
 * Sentences and paths may change, and today's answer may say more.
 */
final class Facts {
  /** Values that describe the answering process or its moment, and nothing stored. */
  private static final Pattern PASSING =
      Pattern.compile(
          "(?i).*(second|millis|resident|bytesUp|bytesDown|workers|overhead|submittedAt"
              + "|missingSites|wait|\\.status\\.(state|reason|phase|attempt|sites|round$)).*");

  /** What {@code job show} says of a job's method, which each build derives from the job. */
  private static final Pattern DERIVED = Pattern.compile("job show .*\\.(notes|disclosures)");

  /** Today's name of a fact that a release gave under another. */
  private static final Map<String, String> NAMES =
      Map.of(
          "run",
          "job",
          "task",
          "objective",
          "training-loss-nats-per-token",
          "training-loss",
          "natsPerByte",
          "loss",
          "natsTotal",
          "lossTotal",
          "byteCount",
          "exampleCount",
          "initialNatsPerByte",
          "initialLoss",
          "finalNatsPerByte",
          "finalLoss",
          "heldOutNatsPerByteInitial",
          "heldOutLossInitial",
          "heldOutNatsPerByteFinal",
          "heldOutLossFinal");

  private static final Pattern NUMBER = Pattern.compile("-?\\d+(\\.\\d+)?([eE][-+]?\\d+)?");

  private Facts() {}

  /** Returns a line for each fact that is gone or has changed. */
  static List<String> lost(String where, JsonNode then, JsonNode now) {
    List<String> lost = new ArrayList<>();
    if (then.isNull() || PASSING.matcher(where).matches() || DERIVED.matcher(where).matches()) {
      return lost;
    }
    if (then.isObject()) {
      for (Map.Entry<String, JsonNode> fact : then.properties()) {
        String key = fact.getKey();
        String today = now.has(key) ? key : name(key);
        lost.addAll(lost(where + "." + key, fact.getValue(), now.path(today)));
      }
    } else if (then.isArray() && then.size() == now.size()) {
      for (int i = 0; i < then.size(); i++) {
        lost.addAll(lost(where + "[" + i + "]", then.get(i), now.get(i)));
      }
    } else if (then.isArray() || !same(where, then.asText(), now.asText())) {
      lost.add(where + " was " + then + ", is " + now);
    }
    return lost;
  }

  private static String name(String word) {
    return NAMES.getOrDefault(word, word);
  }

  private static boolean same(String where, String then, String now) {
    if (NUMBER.matcher(then).matches() && NUMBER.matcher(now).matches()) {
      // Another processor adds in another order.
      return Math.abs(Double.parseDouble(then) - Double.parseDouble(now)) <= 1e-4;
    }
    boolean wording =
        !where.matches("predict.*|.*\\.text") && (then + now).matches("(?s).*[ /\\\\].*");
    return wording || name(then).equals(name(now));
  }
}
