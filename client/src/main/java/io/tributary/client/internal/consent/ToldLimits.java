package io.tributary.client.internal.consent;

import com.google.protobuf.ByteString;
import io.tributary.client.Approvals;
import io.tributary.client.SitePolicy;
import io.tributary.client.internal.analysis.ReleasePolicy;
import io.tributary.client.internal.terms.DatasetNames;
import io.tributary.client.internal.terms.SiteDatasets;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.v1.DatasetLimits;
import io.tributary.common.wire.v1.SiteLimits;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Collects the limits by which a coordinator plans while this site is away. They hold no name that
 * the site does not list, and nothing of its data.
 *
 * @param home null in a simulation
 */
public record ToldLimits(SiteDatasets datasets, @Nullable Path home)
    implements Supplier<SiteLimits> {
  /** Bounds approvals, pinned jobs and pinned models each, so that the message fits one frame. */
  private static final int MAX_DIGESTS = 192;

  @Override
  public SiteLimits get() {
    SiteLimits.Builder all =
        SiteLimits.newBuilder().addAllApprovedJobs(digests(approved(), MAX_DIGESTS));
    datasets
        .byName()
        .forEach(
            (name, entry) -> {
              DatasetLimits.Builder limits = of(entry.policy());
              if (limits.build().equals(DatasetLimits.getDefaultInstance())) {
                return;
              }
              if (name.equals(DatasetNames.DEFAULT) || datasets.listed().containsKey(name)) {
                limits.setName(name);
              }
              all.addDatasets(limits);
            });
    return all.build();
  }

  private DatasetLimits.Builder of(SitePolicy policy) {
    int share = MAX_DIGESTS / datasets.byName().size();
    DatasetLimits.Builder limits =
        DatasetLimits.newBuilder()
            .addAllJobs(digests(policy.jobs(), share))
            .addAllModels(digests(policy.models(), share));
    Optional.ofNullable(policy.maxRounds()).ifPresent(limits::setMaxRounds);
    Optional.ofNullable(policy.maxBytes()).ifPresent(limits::setMaxBytes);
    ReleasePolicy.unsolved(policy, PolicyChecks.givesStatistics(policy))
        .forEach(method -> limits.addUnsolvedMethods(method.toString()));
    return limits;
  }

  private List<String> approved() {
    try {
      return home == null || !datasets.hasSteward()
          ? List.of()
          : new ApprovalFiles(home, Audit.NONE)
              .list().stream()
                  .filter(job -> job.state().equals("approved"))
                  .map(Approvals.Entry::digest)
                  .toList();
    } catch (UserErrorException e) {
      LoggerFactory.getLogger(ToldLimits.class).warn("{}", e.getMessage());
      return List.of();
    }
  }

  private static List<ByteString> digests(@Nullable List<String> entries, int max) {
    return entries == null
        ? List.of()
        : entries.stream()
            .filter(entry -> entry.matches("[0-9a-f]{64}"))
            .limit(max)
            .map(hex -> Digest.fromHex(hex).toProto())
            .toList();
  }
}
