package io.tributary.client.home;

import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.wire.ChunkSpool;
import io.tributary.common.wire.Manifest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The base models that a site has received, kept across jobs: {@code DIGEST.base} once a file has
 * its digest, {@code DIGEST.part} before. A cut transfer goes on, and a damaged file lacks only its
 * damaged chunks.
 */
public final class BaseCache {
  /** Beyond so many the oldest is deleted; a finished model keeps its own link to it. */
  static final int MAX_BASES = 4;

  private final Path directory;

  public BaseCache(Path directory) {
    this.directory = directory;
  }

  /** Whether a base model is here and undamaged; this process's engines find it from then on. */
  public boolean has(BaseModel base) {
    boolean here = BaseFiles.holds(base.in(directory), base);
    if (here) {
      BaseFiles.offer(base.in(directory));
    }
    return here;
  }

  private Path part(BaseModel base) {
    return directory.resolve(base.digest() + ".part");
  }

  /**
   * Starts to receive one, or goes on; {@code whole} is called when chunks have made it complete.
   * No file that the same job needs makes room for it.
   */
  public ModelDownload receive(
      BaseModel base, List<BaseModel> needed, Manifest manifest, Runnable whole)
      throws IOException {
    DurableFiles.createOwnerOnlyDirectories(directory);
    DurableFiles.syncDirectory(directory.toAbsolutePath().getParent());
    if (Files.exists(base.in(directory))) {
      // A copy, because finished models may link to the file: no chunk of a stranger must reach
      // them.
      DurableFiles.writeOwnerOnly(part(base), out -> Files.copy(base.in(directory), out));
      Files.delete(base.in(directory));
    }
    for (Path old :
        SiteHome.newestFirst(directory, "*").stream()
            .filter(file -> !file.equals(part(base)))
            .filter(file -> needed.stream().noneMatch(each -> file.equals(each.in(directory))))
            .skip(MAX_BASES - 1)
            .toList()) {
      Files.delete(old);
    }
    return new ModelCache.Download(ChunkSpool.open(part(base), manifest), whole);
  }

  /**
   * Keeps what has arrived, if it is what the job names: the manifest was only the coordinator's
   * word.
   */
  public void keep(BaseModel base) throws IOException {
    if (!BaseFiles.publish(part(base), base)) {
      Files.deleteIfExists(part(base));
      throw new TaskRefusedException(
          "the base model that came does not have the job's model.base.digest");
    }
  }
}
