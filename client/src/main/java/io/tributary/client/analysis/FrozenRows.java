package io.tributary.client.analysis;

import io.tributary.client.home.Outbox;
import io.tributary.client.home.SiteHome;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The fingerprint of the rows behind a site's sums in one analysis. It is on disk before the first
 * of them leaves. Only the files of earlier versions have the other fields.
 */
public record FrozenRows(long rows, Boolean masked, Integer sites, List<String> names) {
  private static final int MAX_BYTES = 1 << 17;

  /** Refuses a task on other rows than those of round 1. */
  public static void require(Path directory, TaskOrder order, long rows) throws IOException {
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
          "this site has no record of its rows in round 1: restore analyses/ in its state directory");
    }
    if (order.id().round() == 1) {
      DurableFiles.createOwnerOnlyDirectories(directory);
      SiteHome.requireRoom(directory, "fingerprints", "*");
      DurableFiles.syncDirectory(directory.getParent());
      DurableFiles.writeOwnerOnly(
          file,
          Outbox.sealed(ConfigReader.toCanonicalJson(new FrozenRows(rows, null, null, null))));
    }
  }

  private static FrozenRows read(Path file) throws IOException {
    try {
      return ConfigReader.readJson(
          Outbox.unsealed(BoundedFile.read(file, MAX_BYTES)), FrozenRows.class, file.toString());
    } catch (Outbox.DamagedException | UserErrorException e) {
      throw new TaskRefusedException(
          "analyses/"
              + file.getFileName()
              + " in this site's state directory is damaged: restore it",
          e);
    }
  }
}
