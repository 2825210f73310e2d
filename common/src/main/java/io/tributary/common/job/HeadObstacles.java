package io.tributary.common.job;

import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.Algorithm;
import io.tributary.common.algorithm.Custom;
import io.tributary.common.algorithm.FedAvg;
import io.tributary.common.algorithm.ServerRules;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.algorithm.WeightedMean;
import io.tributary.common.analysis.SumFormat;
import io.tributary.common.head.HeadShape;
import io.tributary.common.head.LastLayer;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TuningRules;
import java.util.Optional;

/** What rules out a solved head, whatever {@code local.head} says. */
public record HeadObstacles(
    ModelSpec model,
    ModelConfig config,
    DataRules data,
    RoundRules round,
    UpdateRules update,
    AggregationRules aggregation,
    ServerRules server,
    Algorithm algorithm,
    boolean noisy) {
  public static Optional<String> in(JobSpec job) {
    return job.rounds() == 0
        ? Optional.of("the job has no rounds")
        : new HeadObstacles(
                job.model(),
                job.modelConfig(),
                job.data(),
                job.round(),
                job.update(),
                job.aggregation(),
                job.server(),
                job.algorithmUsed(),
                job.protectsRecords())
            .first();
  }

  /** Returns the first one, in words that can follow "because". */
  public Optional<String> first() {

    int size = LastLayer.of(config).map(last -> last.shape().size()).orElse(0);
    String why = null;
    if (config instanceof TableConfig && (size == 0 || size > HeadShape.MAX_HELD)) {
      why =
          size == 0
              ? "only a linear model of a table's columns is fitted from sums"
              : "it has %s weights, and at most %s are fitted from sums for a table"
                  .formatted(size, HeadShape.MAX_HELD);
    } else if (config instanceof TableConfig table
        && table.features().stream().anyMatch(feature -> feature.scale() != null)) {
      why = "a column has scale: site";
    } else if (size == 0) {
      why =
          model.base() != null && model.base().classifier()
              ? "fitting it from sums would discard the checkpoint's own head"
              : "the job puts no new head on a pretrained model";

    } else if (noisy && size > HeadShape.MAX_HELD) {
      why =
          "it has %s weights, and at most %s are fitted from sums under differential privacy"
              .formatted(size, HeadShape.MAX_HELD);
    } else if (round.cohort() > SumFormat.MAX_SITES) {
      why = "round.cohort is above " + SumFormat.MAX_SITES;
    } else if (!(algorithm instanceof FedAvg)) {
      why = needsUpdates("algorithm.name " + algorithm.name());
    } else if (Custom.isIn(aggregation, server)) {
      why = needsUpdates("the simulation's own function");
    } else if (model.personal() != null) {
      why = needsUpdates("model.personal");

    } else if (update.clippingNorm() != null) {
      why = "update.clipping-norm cannot bound the sums that fit a head";
    } else if (!aggregation.equals(AggregationRules.UNBOUNDED)) {
      why =
          aggregation.rule() instanceof WeightedMean
              ? "an aggregation that the job sets has bounds unless max-share and max-norm-ratio are none, and the sums that fit a head cannot be bounded"
              : needsUpdates("aggregation.rule " + aggregation.name());
    } else if (data.augment() != null
        && model.base() != null
        && model.tuning().kind() == TuningRules.Kind.HEAD_ONLY) {
      why = "data.augment changes the vectors in every step";
    }
    return Optional.ofNullable(why);
  }

  private static String needsUpdates(String setting) {
    return setting + " works on the updates of all trained tensors";
  }

  /** Returns the error for a job that asks for a solved head in vain. */
  public static String refusal(JobSpec job) {
    return "local.head is solved, but the head cannot be fitted from sums, because %s: change one of them, or see docs/design/solved-head.md"
        .formatted(in(job).orElse("privacy.protect is record, which needs local.head: noisy"));
  }
}
