package io.tributary.client.analysis;

import io.tributary.client.home.Outbox;
import io.tributary.client.home.SiteHome;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.analysis.StateCodec;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The {@link UsedRows} of every exact release, in {@code used-rows/} of a site's home. An analysis
 * has the file {@code RUN}. Other rows are in {@code RUN+HASH}, so a run that meets a changed table
 * keeps both.
 */
@NullMarked
record ReleaseFiles(Path directory) {
  private static final int MAX_BYTES = 8 << 20;
  private static final StateCodec<UsedRows> CODEC = StateCodec.json(UsedRows.class);

  /** Says which earlier release, the newest first, differs from these rows by a few persons. */
  Optional<String> similar(UsedRows rows, int leastCell) {
    if (Files.notExists(directory)) {
      return Optional.empty();
    }
    try {
      for (Path file : SiteHome.newestFirst(directory, "*")) {
        String name = file.getFileName().toString();
        if (name.endsWith(DurableFiles.TEMPORARY_SUFFIX)) {
          continue;
        }
        UsedRows earlier = read(file);
        Optional<String> difference = rows.smallDifference(earlier, leastCell);
        if (difference.isPresent()) {
          return Optional.of(
              "%s of the %s %s, which this site has answered. The two results together can expose those patients"
                  .formatted(
                      difference.get(),
                      earlier.isOfAnalysis() ? "analysis" : "job",
                      name.replaceFirst("\\+.*", "")));
        }
      }
      return Optional.empty();
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  boolean hasAnalysis(String run) {
    return Files.exists(directory.resolve(run));
  }

  /**
   * Whether a run has released these rows already. {@link FrozenRows} holds an analysis to its own.
   */
  boolean has(String run, UsedRows rows) {
    try {
      return Files.exists(fileOf(run, rows));
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  /** The same for a check, which does not know the sites of a solve. */
  boolean hasBegun(String run, UsedRows rows) {
    return has(run, rows) || has(run, rows.ofOneSite());
  }

  void keep(String run, UsedRows rows) throws IOException {
    DurableFiles.createOwnerOnlyDirectories(directory);
    SiteHome.requireRoom(directory, "sketches", "*");
    DurableFiles.syncDirectory(directory.getParent());
    DurableFiles.writeOwnerOnly(fileOf(run, rows), Outbox.sealed(CODEC.encode(rows)));
  }

  private Path fileOf(String run, UsedRows rows) throws IOException {
    return directory.resolve(
        rows.isOfAnalysis() ? run : run + "+" + Sha256.hex(CODEC.encode(rows)).substring(0, 16));
  }

  private static UsedRows read(Path file) throws IOException {
    try {
      return CODEC.decode(Outbox.unsealed(BoundedFile.read(file, MAX_BYTES)));
    } catch (Outbox.DamagedException e) {
      throw new TaskRefusedException(
          "used-rows/" + file.getFileName() + " in this site's home is damaged: restore it", e);
    }
  }

  private static TaskRefusedException unreadable(IOException cause) {
    return new TaskRefusedException(
        "used-rows/ in this site's home cannot be read: check its permissions", cause);
  }
}
