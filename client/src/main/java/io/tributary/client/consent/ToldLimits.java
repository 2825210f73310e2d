package io.tributary.client.consent;

import com.google.protobuf.ByteString;
import io.tributary.client.analysis.ReleasePolicy;
import io.tributary.client.config.DatasetNames;
import io.tributary.client.config.SiteDatasets;
import io.tributary.client.config.SitePolicy;
import io.tributary.common.job.JobSpec;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.v1.DatasetLimits;
import io.tributary.common.wire.v1.SiteLimits;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Collects the limits by which a plan says what would let this site in, also while it is away. They
 * hold no name that the site does not list, and nothing of its data.
 */
public record ToldLimits(SiteDatasets datasets) implements Supplier<SiteLimits> {
  /** Bounds pinned jobs and pinned models each, so that the message fits one frame. */
  private static final int MAX_DIGESTS = 192;

  @Override
  public SiteLimits get() {
    SiteLimits.Builder all = SiteLimits.newBuilder();
    datasets
        .byName()
        .forEach((name, entry) -> {
          DatasetLimits.Builder limits = of(entry.policy(), MAX_DIGESTS / datasets.byName().size());
          if (name.equals(DatasetNames.DEFAULT) || datasets.listed().containsKey(name)) {
            limits.setName(name);
          }
          all.addDatasets(limits);
        });
    return all.build();
  }

  /** Returns the limits of a simulated site, whose one data set has the job's name for it. */
  public static SiteLimits simulated(SitePolicy policy, JobSpec job) {
    String name = Objects.requireNonNullElse(job.dataset(), DatasetNames.DEFAULT);
    return SiteLimits.newBuilder().addDatasets(of(policy, MAX_DIGESTS).setName(name)).build();
  }

  private static DatasetLimits.Builder of(SitePolicy policy, int share) {
    DatasetLimits.Builder limits =
        DatasetLimits.newBuilder()
            .setRequires(policy.require().toString())
            .addAllJobs(digests(policy.jobs(), share))
            .addAllModels(digests(policy.models(), share));
    Optional.ofNullable(policy.maxRounds()).ifPresent(limits::setMaxRounds);
    Optional.ofNullable(policy.maxBytes()).ifPresent(limits::setMaxBytes);
    ReleasePolicy.unsolved(policy).forEach(method -> limits.addUnsolvedMethods(method.toString()));
    return limits;
  }

  /** Tells a list whole or not at all, since a plan takes what it lacks for refused. */
  private static List<ByteString> digests(@Nullable List<String> entries, int max) {
    return entries == null
            || entries.size() > max
            || !entries.stream().allMatch(entry -> entry.matches("[0-9a-f]{64}"))
        ? List.of()
        : entries.stream().map(hex -> Digest.fromHex(hex).toProto()).toList();
  }
}
