package io.tributary.common.stated;

import io.tributary.common.job.JobSpec;
import io.tributary.common.masks.Members;
import io.tributary.common.program.Release;
import io.tributary.common.program.RoundProgram;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A site's {@code policy.max-rounds} and {@code policy.max-bytes}, each null without a limit. */
public record UpdateLimits(@Nullable Integer maxRounds, @Nullable Long maxBytes) {

  /** Why the site will not make so many updates for one job, if so. */
  public Optional<String> objection(JobSpec job, long updates) {
    if (maxRounds != null && updates > maxRounds) {
      return Optional.of(
          "the job asks for %d updates but this site's policy.max-rounds is %d"
              .formatted(updates, maxRounds));
    }
    if (maxBytes == null) {
      return Optional.empty();
    }
    long trailer = Members.mostTrailerBytes(job);
    long bytes = 0;
    long withSums = 0;
    for (Release release : RoundProgram.of(job).releases()) {
      boolean extra = release.payload().isExchange();
      long total = (extra ? release.maxCount() : updates) * (release.maxBytes() + trailer);
      bytes += extra ? 0 : total;
      withSums += total;
    }
    if (bytes > maxBytes) {
      return Optional.of(
          "%d updates have %d bytes but this site's policy.max-bytes is %d"
              .formatted(updates, bytes, maxBytes));
    }
    return withSums <= maxBytes
        ? Optional.empty()
        : Optional.of(
            "with the sums that fit its head, the job may take %d bytes but this site's policy.max-bytes is %d: set local.head: trained"
                .formatted(withSums, maxBytes));
  }
}
