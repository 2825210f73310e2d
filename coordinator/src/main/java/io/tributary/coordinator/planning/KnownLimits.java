package io.tributary.coordinator.planning;

import com.google.protobuf.ByteString;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Requirement;
import io.tributary.common.model.BaseModel;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.FileDigests;
import io.tributary.common.stated.TableMethod;
import io.tributary.common.stated.UpdateLimits;
import io.tributary.common.wire.v1.DatasetLimits;
import io.tributary.common.wire.v1.SiteLimits;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Holds a job against the limits that a site has last told. */
record KnownLimits(Facts.Site site) {
  static final String NO_EXACT_SUMS =
      "its policy.analyses or policy.statistics allows no exact sums of a table";

  /** A site may also allow a job by its name, which it does not tell. */
  Optional<String> objection(JobSpec job) {
    if (givesNoExactSums(job)) {
      return Optional.of(NO_EXACT_SUMS + ": set local.head: trained");
    } else if (of(job).anyMatch(limits -> lacks(limits.getJobsList(), FileDigests.naming(job)))) {
      return Optional.of("its policy.jobs lacks this job's digest");
    }
    List<String> model =
        Stream.concat(
                Stream.of(FileDigests.ofModel(job)),
                Stream.ofNullable(job.model().base()).map(BaseModel::digest))
            .toList();
    return of(job).anyMatch(limits -> lacks(limits.getModelsList(), model))
        ? Optional.of("its policy.models lacks this model's digest")
        : objectionToUpdates(job, job.rounds());
  }

  Optional<String> objectionToUpdates(JobSpec job, int rounds) {
    return of(job)
        .map(limits ->
            new UpdateLimits(
                limits.hasMaxRounds() ? limits.getMaxRounds() : null,
                limits.hasMaxBytes() ? limits.getMaxBytes() : null))
        .flatMap(limits -> limits.objection(job, rounds).stream())
        .findFirst();
  }

  boolean requires(JobSpec job, Requirement what) {
    return of(job).anyMatch(limits -> limits.getRequires().equals(what.toString()));
  }

  boolean givesNoExactSums(JobSpec job) {
    return Trait.EXACT_TABLE_MODEL.holdsFor(job)
        && of(job)
            .anyMatch(
                limits -> limits.getUnsolvedMethodsList().contains(TableMethod.of(job).toString()));
  }

  /** A data set that the site does not list may be any of those without a name. */
  private Stream<DatasetLimits> of(JobSpec job) {
    List<DatasetLimits> all = site.limits().map(SiteLimits::getDatasetsList).orElse(List.of());
    String name = Objects.requireNonNullElse(job.dataset(), "");
    List<DatasetLimits> own =
        all.stream().filter(limits -> limits.hasName() && limits.getName().equals(name)).toList();
    return own.isEmpty() && job.dataset() != null
        ? all.stream().filter(limits -> !limits.hasName())
        : own.stream();
  }

  private static boolean lacks(List<ByteString> pinned, List<String> digests) {
    return !pinned.isEmpty()
        && pinned.stream()
            .noneMatch(pin -> digests.contains(HexFormat.of().formatHex(pin.toByteArray())));
  }
}
