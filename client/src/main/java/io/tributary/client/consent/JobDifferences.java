package io.tributary.client.consent;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.JobStudy;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Tells a steward who is asked again what has changed since her approval. */
public final class JobDifferences {
  private static final int MAX_KEYS = 12;
  private static final int MAX_VALUE_LENGTH = 60;

  private JobDifferences() {}

  /** Compares an undecided job with the most similar approved one of its name. */
  public static Optional<String> toApproved(ApprovalFiles approvals, JobSpec job, String digest) {
    if (approvals.decision(digest).isPresent()) {
      return Optional.empty();
    }
    return approvals.list().stream()
        .filter(other -> other.name().equals(job.name()) && other.state().equals("approved"))
        .flatMap(other ->
            approvals
                .job(other.digest())
                .map(before ->
                    "This job differs from the approved job %.12s: %s."
                        .formatted(other.digest(), between(keys(before), keys(job))))
                .stream())
        .min(Comparator.comparingInt(String::length));
  }

  private static JsonNode keys(JobSpec job) {
    return JobKeys.of(JobStudy.without(job));
  }

  private static String between(JsonNode before, JsonNode now) {
    List<String> all = new ArrayList<>();
    compare("", before, now, all);
    return String.join("; ", all.subList(0, Math.min(MAX_KEYS, all.size())))
        + (all.size() > MAX_KEYS ? "; and " + (all.size() - MAX_KEYS) + " more keys" : "");
  }

  private static void compare(String key, JsonNode before, JsonNode now, List<String> found) {
    if (before.isObject() && now.isObject()) {
      Stream.concat(before.propertyStream(), now.propertyStream())
          .map(Map.Entry::getKey)
          .distinct()
          .forEach(name ->
              compare(
                  key.isEmpty() ? name : key + "." + name,
                  before.path(name),
                  now.path(name),
                  found));
    } else if (before.isArray() && now.isArray()) {
      for (int i = 0; i < Math.max(before.size(), now.size()); i++) {
        compare(key + "[" + i + "]", before.path(i), now.path(i), found);
      }
    } else if (!before.equals(now)) {
      found.add("%s was %s and is %s".formatted(OneLine.of(key), shown(before), shown(now)));
    }
  }

  private static String shown(JsonNode value) {
    return value.isMissingNode() ? "not set" : OneLine.of(value.toString(), MAX_VALUE_LENGTH);
  }
}
