package io.tributary.common.job;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.Feature;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TableConfig;
import java.text.Normalizer;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/** Writes the categories and classes that sites have named into a table's job. */
public final class SiteValues {
  private SiteValues() {}

  /** Whether a job makes a new model of a table. No epsilon would cover a name. */
  public static boolean mayEnter(JobSpec job) {
    return !job.protectsRecords()
        && job.model().initialWeights() == null
        && (job.method().isAnalysis()
            ? job.analysis().method() == AnalysisRules.Method.TREES
            : job.data().features() != null && !job.data().features().isEmpty());
  }

  public static String label(JobSpec job) {
    return job.method().isAnalysis() ? job.analysis().outcome().name() : job.data().label().name();
  }

  /** Whether a job has a category that takes values which it does not list. */
  public static boolean hasOpenCategory(JobSpec job) {
    return JobKeys.of(job).findValue("unseen") != null;
  }

  /** Returns the job with these further values. A column that cannot take them stays as it is. */
  public static JobSpec added(JobSpec job, Map<String, List<String>> byColumn) {
    JobSpec grown = job;
    for (Map.Entry<String, List<String>> column : byColumn.entrySet()) {
      ObjectNode keys = JobKeys.of(grown);

      for (JsonNode named : keys.findParents("values")) {
        append(named, "values", column);
      }
      append(keys.at("/data/label"), "classes", column);
      try {
        JobSpec tried = JobKeys.job(keys, "the job");
        grown = tried.local().equals(job.local()) ? tried : grown; // or it is too wide to be solved
      } catch (UserErrorException e) {
        LoggerFactory.getLogger(SiteValues.class).debug("a column cannot take more values", e);
      }
    }
    return grown;
  }

  private static void append(JsonNode named, String key, Map.Entry<String, List<String>> column) {
    if (named.path("name").asText().equals(column.getKey())
        && named.get(key) instanceof ArrayNode values) {
      Set<String> known =
          values
              .valueStream()
              .map(value -> folded(value.asText()))
              .collect(Collectors.toCollection(HashSet::new));
      column.getValue().stream()
          .filter(value -> known.add(folded(value)))
          .limit(Feature.MAX_VALUES - values.size())
          .forEach(values::add);
    }
  }

  private static String folded(String value) {
    return Normalizer.normalize(value, Normalizer.Form.NFC)
        .toLowerCase(Locale.ROOT)
        .replaceAll("\\s+", " ")
        .strip();
  }

  /**
   * Gives a job the values that sites added to its first model, and drops the link and the tails
   * that they lacked.
   */
  public static JobSpec asIn(ModelConfig start, JobSpec job) {
    if (!(start instanceof TableConfig table)
        || job.data().features() == null
        || start.equals(job.modelConfig())) {
      return job;
    }
    Map<String, List<String>> values = new LinkedHashMap<>();
    Stream.concat(table.features().stream(), Stream.of(table.label().column()))
        .filter(Feature::categorical)
        .forEach(column -> values.put(column.name(), column.values()));
    JobSpec grown = added(job, values);
    if (table.features().stream().allMatch(feature -> feature.tails() == null)) {
      grown = withoutTails(grown);
    }
    if (table.label().link() == null) {
      grown =
          Kinds.with(
              grown,
              "data",
              Kinds.with(grown.data(), "label", Kinds.with(grown.data().label(), "link", null)));
    }
    return grown.modelConfig().equals(start) ? grown : job;
  }

  public static JobSpec withoutTails(JobSpec job) {
    List<Feature> features =
        job.data().features().stream().map(each -> Kinds.with(each, "tails", null)).toList();
    return Kinds.with(job, "data", Kinds.with(job.data(), "features", features));
  }
}
