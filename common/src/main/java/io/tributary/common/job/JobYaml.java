package io.tributary.common.job;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.ConfigReader;
import java.math.MathContext;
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

  private static final List<String> KEYS_OF_COMPARISONS =
      List.of(
          "name", "study", "purpose", "reference", "dataset", "sites", "compare", "data", "round");

  /** As many as a page shows of a setting. */
  public static final MathContext SIX_DIGITS = new MathContext(6);

  private JobYaml() {}

  /** Returns all keys, but for the keys of training in a job that trains nothing. */
  public static String forReading(JobSpec job) {
    return ConfigReader.toYaml(shown(job), MathContext.UNLIMITED);
  }

  /** The same for a live page. Its numbers are rounded, so a copy of it is another job. */
  public static String rounded(JobSpec job) {
    return "# Decimals are rounded to six digits.\n" + ConfigReader.toYaml(shown(job), SIX_DIGITS);
  }

  private static Object shown(JobSpec job) {
    return job.method().isAnalysis() || job.compare() != null
        ? ConfigReader.readJson(job.toJson(), ObjectNode.class, "the job")
            .retain(job.compare() == null ? KEYS_OF_ANALYSES : KEYS_OF_COMPARISONS)
        : job;
  }
}
