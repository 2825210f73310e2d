package io.tributary.common.older;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.base.StatedJob;
import io.tributary.common.base.Submission;
import io.tributary.common.config.Kinds;
import io.tributary.common.exchange.Exchanges;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.internal.keys.SiteValues;
import io.tributary.common.model.Feature;
import io.tributary.common.model.Label;
import io.tributary.common.program.AnalysisProgram;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The job of a table for sites and coordinators up to release f0be87fc, without a link for 0.3.0,
 * and without tails and patient ids for 0.4.0.
 */
public final class OlderTables {
  public static final String LINK = "data.label.link";

  /** Those releases drafted no larger category. It would have values that the job does not list. */
  private static final int MAX_VALUES = 52;

  private OlderTables() {}

  /** Whether they cannot do a job, because it solves a table's model or reads it in a newer way. */
  public static boolean lack(JobSpec job) {
    return job.data().features() != null
        && (Exchanges.areIn(job) || job.data().features().stream().anyMatch(OlderTables::isNew));
  }

  public static boolean needVersion4(JobSpec job) {
    return hasTails(job)
        || (job.data().patientIds() != null
            && (job.analysis() != null
                || (job.data().features() != null && job.data().image() == null)));
  }

  private static boolean hasTails(JobSpec job) {
    return job.data().features() != null
        && job.data().features().stream().anyMatch(feature -> feature.tails() != null);
  }

  /** Returns a model's job for 0.4.0; empty if its initial weights were fitted with tails. */
  static Optional<JobSpec> inVersion3(JobSpec job) {
    return Optional.of(job)
        .filter(any -> !hasTails(job) || job.model().initialWeights() == null)
        .map(SiteValues::withoutTails)
        .map(plain -> Kinds.with(plain, "data", Kinds.with(plain.data(), "patient-ids", null)));
  }

  /** Returns a submission for a coordinator of 0.4.0; empty if there is none. */
  public static Optional<Submission> inVersion3(Submission job) {
    List<JobSpec> plain =
        Stream.concat(job.choices().stream(), AnalysisProgram.forOlderSites(job.job()).stream())
            .filter(each -> !needVersion4(each))
            .toList();
    Optional<StatedJob> stated =
        job.stated()
            .map(keys -> keys.edited(List.of("data.patient-ids"), Map.of(), "", keys.source()));
    stated.ifPresent(
        keys ->
            keys.keys()
                .findParents("tails")
                .forEach(feature -> ((ObjectNode) feature).remove("tails")));
    return plain.stream()
        .findFirst()
        .map(first -> new Submission(first, plain, job.openKeys(), stated));
  }

  public static boolean hasLink(JobSpec job) {
    return job.data().label() != null && job.data().label().link() != null;
  }

  /** Drops a job's link; empty if its initial weights were fitted with it. */
  static Optional<JobSpec> withoutLink(JobSpec job) {
    if (job.model().initialWeights() != null) {
      return Optional.empty();
    }
    Label plain = Kinds.with(job.data().label(), "link", null);
    return Optional.of(Kinds.with(job, "data", Kinds.with(job.data(), "label", plain)));
  }

  /** Returns a submission for a coordinator that knows no link; empty if there is none. */
  public static Optional<Submission> withoutLink(Submission job) {
    List<JobSpec> plain = job.choices().stream().filter(each -> !hasLink(each)).toList();
    Optional<StatedJob> stated =
        job.stated().map(keys -> keys.edited(List.of(LINK), Map.of(), "", keys.source()));
    return plain.stream()
        .findFirst()
        .map(first -> new Submission(first, plain, job.openKeys(), stated));
  }

  private static boolean isNew(Feature feature) {
    return feature.knots() != null || feature.unseen() != null;
  }

  /** Returns a trained job with the features that they can read; empty if there is none. */
  static Optional<JobSpec> of(JobSpec trained) {
    if (!lack(trained) || trained.model().initialWeights() != null) {
      return Optional.empty();
    }
    List<Feature> features =
        trained.data().features().stream().flatMap(feature -> plain(feature).stream()).toList();
    try {
      return Optional.of(
          Kinds.with(trained, "data", Kinds.with(trained.data(), "features", features)));
    } catch (IllegalArgumentException noneIsLeft) {
      return Optional.empty();
    }
  }

  private static Optional<Feature> plain(Feature feature) {
    if (!isNew(feature)) {
      return Optional.of(feature);
    }
    Feature.Builder plain = Feature.builder().name(feature.name()).gap(feature.gap());
    if (feature.categorical()) {
      return Optional.of(plain.values(feature.values()).build())
          .filter(any -> feature.values().size() <= MAX_VALUES)
          // Without unseen, other sites would refuse a column that is constant at the drafter's.
          .filter(
              any ->
                  feature.values().stream()
                          .filter(
                              value ->
                                  !value.equals(feature.unseen()) && !value.equals(feature.gap()))
                          .count()
                      > 1);
    }
    double first = feature.knots().get(0);
    double last = feature.knots().get(feature.knots().size() - 1);
    return last - first < 1 / Feature.MAX_NUMBER
        ? Optional.empty()
        : Optional.of(plain.range(List.of(first, last)).build());
  }
}
