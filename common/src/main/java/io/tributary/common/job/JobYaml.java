package io.tributary.common.job;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.ConfigReader;
import java.util.List;

/** Writes a job for people to read. */
public final class JobYaml {
  private static final List<String> KEYS_OF_ANALYSES =
      List.of(
          "name",
          "study",
          "purpose",
          "reference",
          "dataset",
          "sites",
          "analysis",
          "privacy",
          "round",
          "seed");

  private JobYaml() {}

  /** Returns all keys, but for an analysis's keys of training, which are fixed placeholders. */
  public static String forReading(JobSpec job) {
    return ConfigReader.toYaml(
        job.method().isAnalysis()
            ? ConfigReader.readJson(job.toJson(), ObjectNode.class, "the job")
                .retain(KEYS_OF_ANALYSES)
            : job);
  }
}
