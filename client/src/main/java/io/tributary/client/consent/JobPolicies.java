package io.tributary.client.consent;

import io.tributary.client.config.DatasetNames;
import io.tributary.client.config.SiteDatasets;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.home.SiteHome;
import io.tributary.client.terms.RecentKeys;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.wire.Digest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds a job's policy by its digest, which is all that an update of an earlier process names. A
 * job on a named data set leaves that name in {@code jobs/DIGEST.dataset}.
 */
public final class JobPolicies {
  private final SiteDatasets datasets;
  private final @Nullable Path home;
  private final Map<Digest, String> datasetByJob = RecentKeys.map();

  /** The home is null in a simulation. */
  JobPolicies(SiteDatasets datasets, @Nullable Path home) {
    this.datasets = datasets;
    this.home = home;
  }

  void note(Digest digest, JobSpec job) {
    datasetByJob.put(digest, SiteDatasets.nameIn(job));
  }

  /** Notes a job durably, before its first update is made. */
  public void keep(Digest digest, JobSpec job) throws IOException {
    note(digest, job);
    Path file = file(digest).orElse(null);
    if (job.dataset() != null && file != null && Files.notExists(file)) {
      DurableFiles.createOwnerOnlyDirectories(file.getParent());
      SiteHome.requireRoom(file.getParent(), "names of data sets", "*.dataset");
      DurableFiles.writeOwnerOnly(file, job.dataset().getBytes(StandardCharsets.UTF_8));
    }
  }

  public SitePolicy of(Digest job) {
    return datasets.policyOf(datasetByJob.computeIfAbsent(job, this::keptName));
  }

  private String keptName(Digest job) {
    Path file = file(job).orElse(null);
    try {
      return file == null || Files.notExists(file) ? DatasetNames.DEFAULT : Files.readString(file);
    } catch (IOException e) {
      throw UserErrorException.failed(
          "%s cannot be read (%s): check the disk".formatted(file, OneLine.of(e)), e);
    }
  }

  private Optional<Path> file(Digest job) {
    return Optional.ofNullable(home).map(root -> root.resolve("jobs/" + job.hex() + ".dataset"));
  }
}
