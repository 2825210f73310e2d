package io.tributary.client.scoring;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.scores.Interval;
import io.tributary.training.scoring.Bootstrap;
import io.tributary.training.scoring.Difference;
import io.tributary.training.scoring.Estimate;
import io.tributary.training.scoring.Metric;
import io.tributary.training.scoring.ScoredRecords;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
        examples, scored.records().size(), byMetric(scored.compared(), scored::score), Map.of());
  }

  /**
   * Of what a {@link Baseline#run} gave on the same records. The scores are those of the first
   * model. A verdict must also hold against its rivals, or it would be the luck of one checkpoint.
   */
  public static ComparedModel baseline(
      long examples, List<ScoredRecords> models, ScoredRecords federated) {
    return baseline(examples, models, federated, federated.compared());
  }

  /** The same on a part of the records, by those scores of the whole that the part can tell. */
  public static ComparedModel baseline(
      long examples, List<ScoredRecords> models, ScoredRecords federated, List<Metric> ofWhole) {
    if (models.isEmpty() || !models.get(0).isFinite()) {
      return new ComparedModel(examples, federated.records().size(), Map.of(), Map.of());
    }
    ScoredRecords scored = models.get(0);
    List<Metric> metrics = ofWhole.stream().filter(federated::canCompare).toList();
    return new ComparedModel(
        examples,
        scored.records().size(),
        byMetric(metrics, scored::score),
        byMetric(
            metrics,
            metric ->
                models.stream()
                    .filter(ScoredRecords::isFinite)
                    .map(model -> federated.minus(model, metric))
                    .reduce(ComparedModel::widened)
                    .orElseThrow()));
  }

  static Difference widened(Difference chosen, Difference rival) {
    double value = chosen.estimate().value();
    double other = rival.estimate().value();
    Interval own = chosen.estimate().interval();
    Interval more =
        Objects.requireNonNullElse(rival.estimate().interval(), new Interval(other, other));
    Interval both =
        own == null
            ? null
            : new Interval(
                Math.min(own.lower(), more.lower()), Math.max(own.upper(), more.upper()));
    double p = value * other < 0 ? 1 : Math.max(chosen.p(), rival.p());
    return new Difference(chosen.metric(), new Estimate(value, both), p, chosen.negligible());
  }

  private static <T> Map<Metric, T> byMetric(List<Metric> metrics, Function<Metric, T> value) {
    Map<Metric, T> all = new LinkedHashMap<>();
    metrics.forEach(metric -> all.put(metric, value.apply(metric)));
    return all;
  }

  /**
   * Replaces each site's p values by those of Benjamini and Hochberg. Otherwise one site in twenty
   * would get a verdict by chance.
   */
  public static void adjustForMany(Map<String, ComparedModel> sites) {
    for (Metric metric : Metric.values()) {
      List<Map.Entry<String, ComparedModel>> ranked =
          sites.entrySet().stream()
              .filter(site -> site.getValue().differences.containsKey(metric))
              .sorted(Comparator.comparingDouble(site -> site.getValue().difference(metric).p()))
              .toList();
      double p = 1;
      for (int rank = ranked.size(); rank > 0; rank--) {
        ComparedModel model = ranked.get(rank - 1).getValue();
        Difference single = model.difference(metric);
        p = Math.min(p, single.p() * ranked.size() / rank);
        ranked
            .get(rank - 1)
            .setValue(
                model.with(new Difference(metric, single.estimate(), p, single.negligible())));
      }
    }
  }

  private Difference difference(Metric metric) {
    return Objects.requireNonNull(differences.get(metric));
  }

  private ComparedModel with(Difference difference) {
    Map<Metric, Difference> all = new LinkedHashMap<>(differences);
    all.put(difference.metric(), difference);
    return new ComparedModel(examples, records, scores, all);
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
