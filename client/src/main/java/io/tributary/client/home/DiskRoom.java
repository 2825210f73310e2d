package io.tributary.client.home;

import io.tributary.common.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Tests whether a site's disk can take a task. */
public final class DiskRoom {
  private DiskRoom() {}

  /** Whether so many bytes are free. It writes too, since free space tells nothing of a quota. */
  public static boolean has(SiteHome home, long bytes) {
    try {
      for (Path directory : List.of(home.models(), home.outbox())) {
        if (Files.getFileStore(directory).getUsableSpace() < bytes) {
          return false;
        }
        Path probe = directory.resolve("probe" + DurableFiles.TEMPORARY_SUFFIX);
        DurableFiles.writeOwnerOnly(probe, new byte[4096]);
        Files.delete(probe);
      }
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
