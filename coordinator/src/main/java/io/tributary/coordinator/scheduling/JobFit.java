package io.tributary.coordinator.scheduling;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.masks.Members;
import io.tributary.common.program.Release;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.tensor.Layout;
import io.tributary.common.wire.WireLimits;
import io.tributary.coordinator.job.RemoteSum;
import java.util.Optional;

/**
 * Whether this machine can hold a job at all, asked before anything starts. (That its sums cannot
 * overflow is checked by {@link JobSpec} itself.)
 */
final class JobFit {
  /** Published models on disk: head, the one before, and the next. */
  private static final int MODELS_ON_DISK = 3;

  /** States of the server's optimizer on disk: the head's, and the next. In memory are tiles. */
  private static final int STATES_ON_DISK = 2;

  private JobFit() {}

  /**
   * Checks wire, log and disk; memory does not depend on the job.
   *
   * @throws UserErrorException naming what does not fit, and what to do
   */
  static void require(
      JobSpec job, WireLimits limits, long usableDiskBytes, Optional<RemoteSum> remote) {
    if (job.algorithm() != null && job.algorithm().lacksSites()) {
      throw UserErrorException.usage(
          "algorithm.sites is missing: %s needs the number of all sites that will ever train for this job; set it"
              .formatted(job.algorithmUsed().name()));
    }
    Layout layout = job.modelConfig().layout();
    long modelBytes = (long) layout.parameterCount() * Float.BYTES;
    long updateBytes =
        remote.isPresent()
            ? RemoteSum.TICKET_BYTES
            : job.sizes().updateBytes() + Members.mostTrailerBytes(job);
    int unusedChunkBytes =
        limits.chunkBytesFor(
            Math.max(
                modelBytes + job.sizes().sentVectorBytes(),
                updateBytes)); // throws when it cannot be sent
    int sites = job.round().selectedSites();
    // Half of what an entry of the log can name: the rest is for sites that are replaced.
    int most =
        Math.min(LogEntry.MAX_SITES, limits.maxControlFrameBytes() / LogEntry.SITE_BYTES) / 2;
    if (sites > most) {
      throw new UserErrorException(
          UserErrorException.Kind.USAGE,
          ("a round asks %s sites but its entry in the transparency log has room for %s: lower"
                  + " round.cohort or round.over-selection")
              .formatted(sites, most));
    }
    long stateBytes = RoundProgram.of(job).stateValues() * Float.BYTES;
    long sumBytes = RoundProgram.of(job).headSums().map(Release::maxBytes).orElse(0L);
    int states = STATES_ON_DISK + (sumBytes > 0 ? 1 : 0); // a solver's scratch file is as large
    double diskBytes =
        (double) Math.max(updateBytes, sumBytes) * sites
            + (double) modelBytes * MODELS_ON_DISK
            + (double) stateBytes * states;
    if (diskBytes > usableDiskBytes) {
      throw new UserErrorException(
          UserErrorException.Kind.FAILED,
          ("a round needs %s bytes of disk (%s updates of %s bytes and %s models%s) but the state directory's"
                  + " disk has %s: make room, lower round.cohort or choose another state directory")
              .formatted(
                  Math.round(diskBytes),
                  sites,
                  updateBytes,
                  MODELS_ON_DISK,
                  stateBytes == 0
                      ? ""
                      : " and " + states + " optimizer states of " + stateBytes + " bytes",
                  usableDiskBytes));
    }
  }
}
