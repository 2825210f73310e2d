package io.tributary.client.scoring;

import io.tributary.common.config.UserErrorException;
import io.tributary.training.scoring.Bootstrap;
import io.tributary.training.scoring.Difference;
import io.tributary.training.scoring.Estimate;
import io.tributary.training.scoring.Metric;
import io.tributary.training.scoring.ScoredRecords;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One model of a comparison. It has no scores if its training diverged.
 *
 * @param examples how many its training read; null if that is not known
 * @param records how many it is scored on
 * @param differences the federated model's scores minus these; none for that model itself
 */
public record ComparedModel(
    @Nullable Long examples,
    int records,
    Map<Metric, Estimate> scores,
    Map<Metric, Difference> differences) {
  /** Of the federated model. */
  public static ComparedModel federated(@Nullable Long examples, ScoredRecords scored) {
    if (!scored.isFinite()) {
      throw UserErrorException.failed(
          "the federated model's validation loss is no number, so it cannot be compared: lower local.learning-rate");
    }
    return new ComparedModel(
        examples, scored.records().size(), byMetric(scored, scored::score), Map.of());
  }

  /** Of what a {@link Baseline#run} gave on the same records. */
  public static ComparedModel baseline(
      long examples, List<ScoredRecords> parts, ScoredRecords federated) {
    if (parts.isEmpty() || !parts.stream().allMatch(ScoredRecords::isFinite)) {
      return new ComparedModel(examples, federated.records().size(), Map.of(), Map.of());
    }
    ScoredRecords scored = ScoredRecords.join(parts);
    return new ComparedModel(
        examples,
        scored.records().size(),
        byMetric(scored, scored::score),
        byMetric(scored, metric -> federated.minus(scored, metric)));
  }

  private static <T> Map<Metric, T> byMetric(ScoredRecords scored, Function<Metric, T> value) {
    Map<Metric, T> all = new LinkedHashMap<>();
    Metric.compared(scored.objective()).forEach(metric -> all.put(metric, value.apply(metric)));
    return all;
  }

  /** How the federated model does beside it, in words. */
  String verdict(Difference difference) {
    return records < Bootstrap.MIN_RECORDS
            && difference.verdict() == Difference.Verdict.WITHIN_CHANCE
        ? "undecided (fewer than %d records)".formatted(Bootstrap.MIN_RECORDS)
        : difference.verdict().toString();
  }

  /** Its JSON. */
  public Map<String, Object> fields() {
    Map<String, Object> json = new LinkedHashMap<>();
    if (examples != null) {
      json.put("examples", examples);
    }
    json.put("records", records);
    scores.forEach((metric, estimate) -> estimate.putInto(json, metric.key()));
    if (scores.isEmpty()) {
      json.put("diverged", true);
    } else if (!differences.isEmpty()) {
      json.put("difference", Difference.fields(differences.values()));
    }
    return json;
  }
}
