package io.tributary.client.analysis;

import io.tributary.client.home.Outbox;
import io.tributary.client.home.SiteHome;
import io.tributary.client.home.SumTerms;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * What a site's sums in one analysis are of. It is on disk before the first of them leaves.
 *
 * @param rows their fingerprint
 * @param sites how many are in each sum
 * @param names of those, where the site can know them in round 1; else null
 */
public record FrozenRows(long rows, boolean masked, int sites, List<String> names) {
  private static final int MAX_BYTES = 1 << 17;

  /**
   * Refuses a task on other rows than those of round 1, and one that repeats a masked sum with
   * other sites.
   *
   * @param guarded the runs that may not be repeated so
   */
  public static void require(Path directory, TaskOrder order, long rows, Predicate<String> guarded)
      throws IOException {
    Path file = directory.resolve(order.id().runId());
    if (Files.exists(file)) {
      if (read(file).rows != rows) {
        throw new TaskRefusedException(
            "this site's rows have changed since round 1: put the earlier table back");
      }
      return;
    }
    if (order.id().round() > 1) {
      throw new TaskRefusedException(
          "this site has no record of its rows in round 1: restore analyses/ in its home");
    }
    JobSpec job = order.terms().job();
    List<String> members = SumTerms.of(order).sites();
    FrozenRows these =
        new FrozenRows(
            rows,
            job.masksUpdates(),
            job.round().cohort(),
            members == null && !job.namedSites().isEmpty() ? job.namedSites() : members);
    DurableFiles.createOwnerOnlyDirectories(directory);
    for (Path other : SiteHome.newestFirst(directory, "*")) {
      String run = other.getFileName().toString();
      if (!run.endsWith(DurableFiles.TEMPORARY_SUFFIX)
          && guarded.test(run)
          && these.wouldExpose(read(other))) {
        throw new TaskRefusedException(
            "these columns are in a masked sum of run %s with other sites, and the difference would expose a site: this site allows that only with policy.repeat-masked: true"
                .formatted(run),
            Outlook.LASTING.cause(null));
      }
    }
    if (order.id().round() == 1) {
      SiteHome.requireRoom(directory, "fingerprints", "*");
      DurableFiles.syncDirectory(directory.getParent());
      DurableFiles.writeOwnerOnly(file, Outbox.sealed(ConfigReader.toCanonicalJson(these)));
    }
  }

  private boolean wouldExpose(FrozenRows earlier) {
    return earlier.masked
        && earlier.rows == rows
        && (earlier.sites != sites
            || (names != null
                && earlier.names != null
                && !Set.copyOf(names).equals(Set.copyOf(earlier.names))));
  }

  private static FrozenRows read(Path file) throws IOException {
    try {
      return ConfigReader.readJson(
          Outbox.unsealed(BoundedFile.read(file, MAX_BYTES)), FrozenRows.class, file.toString());
    } catch (Outbox.DamagedException | UserErrorException e) {
      throw new TaskRefusedException(
          "analyses/" + file.getFileName() + " in this site's home is damaged: restore it", e);
    }
  }
}
